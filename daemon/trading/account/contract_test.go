package account_test

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The tests in this file are the contract of every profile that reads positions or an equity, or follows spot orders.

// emptyAnswers says how an exchange shows an empty account. Unless forms says otherwise, a list is [], and an equity or a mode is never empty.
type emptyAnswers struct {
	success string            // the members of each successful answer
	forms   map[string]string // by a pattern for the reading's kind, URL and body
}

// exchangesWithPositions also permits a form where it is unknown whether the exchange uses it.
func exchangesWithPositions() map[string]emptyAnswers {
	return map[string]emptyAnswers{
		"alpaca": {}, "binance": {}, "ig": {}, "oanda": {}, "tradestation": {},
		"bitget":         {`"code":"00000",`, map[string]string{"^orders|^transfers|^(positions|balances).*/v3/": "[] null", "^equity.*USDC": "[]", "^mode": "null"}},
		"bingx":          {`"code":0,`, map[string]string{"^orders.*/trade/": "[] null", "/oco/": "[] {}"}},
		"htx":            {success: `"status":"ok",`},
		"mexc":           {},
		"bitvavo":        {},
		"coinbase":       {},
		"cryptocom":      {success: `"code":0,`},
		"bybit":          {`"retCode":0,`, map[string]string{"/strategy/": "[] null"}},
		"gate":           {"", map[string]string{"/autoorder/": "[] null"}},
		"hyperliquid":    {"", map[string]string{"^equity.*spotClearinghouseState": "[]"}},
		"kraken":         {`"error":[],`, map[string]string{"^[^e]": "[] {}"}},
		"kraken-futures": {success: `"result":"success",`},
		"kucoin":         {`"code":"200000",`, map[string]string{"^orders|^transfers|^(positions|balances).*/ua/": "[] null", "getPositionMode": "null"}},
		"okx":            {success: `"code":"0",`},
		"schwab":         {"", map[string]string{"^positions": ""}},
	}
}

func profilesWithPositions(t *testing.T) map[string]*broker.Profile {
	t.Helper()
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	names := registry.Names()
	if testing.Short() { // loading all profiles takes long
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { _, isListed := exchangesWithPositions()[name]; return !isListed })
	}
	profiles := map[string]*broker.Profile{}
	for _, name := range names {
		p, err := registry.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Account.Positions)+len(p.Account.Equity) > 0 || p.Account.FollowsSpot() {
			profiles[name] = p
		}
	}
	return profiles
}

// reading is one request of a profile. read can be nil.
type reading struct {
	kind  string
	query *accountspec.Query
	read  func([]expr.Row) error
}

func readingsOf(a *accountspec.Spec) (all []reading) {
	flows := slices.Clone(a.Withdrawals)
	for _, s := range a.Equity {
		flows = append(flows, s.Flows...)
		all = append(all, reading{"equity", &s.Request, func(rows []expr.Row) error { _, err := s.Read(rows); return err }})
	}
	for _, s := range flows {
		all = append(all, reading{"transfers", &s.Request, nil})
	}
	for _, s := range a.Positions {
		all = append(all, reading{"positions", &s.Request, nil})
	}
	for _, s := range a.Balances {
		all = append(all, reading{"balances", &s.Request, nil})
	}
	for _, s := range a.Modes {
		if s.Request.Rows != nil || s.Request.Row != nil {
			all = append(all, reading{"mode", &s.Request, nil})
		}
	}
	for _, l := range a.Orders {
		all = append(all, reading{"orders", &l.Open, nil}, reading{"orders", l.OpenInSymbol, nil}, reading{"orders", l.Symbols, nil})
	}
	return slices.DeleteFunc(all, func(r reading) bool { return r.query == nil })
}

// answerWith returns a successful answer that has a value in the place of a query's rows. The value "absent" leaves that place out.
func answerWith(q *accountspec.Query, success, value string) string {
	pointer := ""
	for _, stated := range []*string{q.Rows, q.Row} {
		if stated != nil {
			pointer, _, _ = strings.Cut(*stated, "/*")
		}
	}
	for i, name := range slices.Backward(strings.Split(pointer, "/")[1:]) {
		if value == "absent" {
			name, value = "other", "1"
		}
		switch {
		case name == "0":
			value = "[" + value + "]"
		case i == 0:
			value = fmt.Sprintf("{%s%q:%s}", success, name, value)
		default:
			value = fmt.Sprintf("{%q:%s}", name, value)
		}
	}
	return value
}

func TestContractAnswerWithoutRowsIsNoZero(t *testing.T) {
	for name, p := range profilesWithPositions(t) {
		exchange, isListed := exchangesWithPositions()[name]
		if !isListed {
			t.Errorf("exchangesWithPositions lacks %s", name)
		}
		for _, r := range readingsOf(&p.Account) {
			title, want := r.kind+" "+r.query.URL+r.query.Body, "[]"
			if r.kind == "equity" || r.kind == "mode" {
				want = ""
			}
			for pattern, forms := range exchange.forms {
				if regexp.MustCompile(pattern).MatchString(title) {
					want = forms
				}
			}
			accepted := slices.DeleteFunc([]string{"[]", "{}", "null", `""`, "absent"}, func(form string) bool {
				page, err := r.query.Parse(p.DefaultEnvironment(), accountspec.Arguments{}, http.StatusOK, []byte(answerWith(r.query, exchange.success, form)))
				if err == nil && r.read != nil {
					err = r.read(page.Rows)
				}
				return err != nil && !errors.Is(err, account.ErrNoAccess)
			})
			if got := strings.Join(accepted, " "); got != want {
				t.Errorf("%s: %s: these answers count as empty: %q; want %q", name, title, got, want)
			}
		}
	}
}

func TestContractRowWithoutItsAmountIsNoZero(t *testing.T) {
	const names = `"asset":"USDT","coin":"USDC","currency":"USD","symbol":"BTCUSDT","contract":"X","instId":"X","pair":"X","instrument":"X",` +
		`"Symbol":"X","AssetType":"FUTURE","market":{"epic":"X"}`
	row := (&expr.Answer{Root: wire.DecodeAnswer([]byte("{" + names + "}"))}).Whole()
	for name, p := range profilesWithPositions(t) {
		for _, s := range p.Account.Equity {
			if value, err := s.Read([]expr.Row{row}); err == nil {
				t.Errorf("%s: the equity is %s", name, value)
			}
		}
		for _, s := range p.Account.Positions {
			position, err := s.NameOf(row)
			if err == nil {
				_, err = s.Read(position)
			}
			if err == nil {
				t.Errorf("%s: the position counts as closed", name)
			}
		}
	}
}

// forEachAccount calls test for each kind of account whose requests differ. IG needs a login, and has no equity or cost.
func forEachAccount(t *testing.T, test func(title string, x stubAccount)) {
	modes := map[string][]string{
		"bitget": {"account=classic", "account=unified"}, "kucoin": {"", "accountMode=UNIFIED"}, "hyperliquid": {"", "abstraction=unifiedAccount"}, "ig": {},
	}
	for name, p := range profilesWithPositions(t) {
		settings, differs := modes[name]
		if !differs {
			settings = []string{""}
		}
		for _, setting := range settings {
			x := openStub(t, name, p.DefaultEnvironment().Name)
			key, value, _ := strings.Cut(setting, "=")
			x.books.Set(key, value)
			test(name+" "+setting, x)
		}
	}
}

func TestContractEmptyAccountIsReadable(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		forEachAccount(t, func(title string, x stubAccount) {
			for _, i := range x.books.Instruments() {
				for _, b := range x.books.Balances(i.Wallet) {
					x.books.SetBalance(i.Wallet, b.Asset, 0)
				}
			}
			check := func(_ any, err error) {
				if err != nil && !errors.Is(err, account.ErrUnsupported) {
					t.Errorf("%s: %v", title, err)
				}
			}
			check(x.Equity(t.Context(), account.Filter{}))
			check(x.Positions(t.Context(), account.Filter{}))
			check(x.OpenOrders(t.Context(), account.Filter{}))
			check(x.Balances(t.Context(), []string{"BTC"}))
			check(x.Flows(t.Context(), account.Filter{}, time.Now()))
		})
	})
}

func TestContractHistoryHasTheCost(t *testing.T) {
	statesNoMoney := []string{"gate", "kraken-futures", "okx"} // for contracts
	memnet.Test(t, func(t *testing.T) {
		forEachAccount(t, func(title string, x stubAccount) {
			costs, symbols := map[string]float64{}, []string{}
			for _, i := range x.books.Instruments() {
				if i.Base != "BTC" && i.Base != "AAPL" {
					continue
				}
				x.books.SetBalance(i.Wallet, i.Quote, 1e7)
				if o, err := x.books.Place(engine.Order{Instrument: i, Side: engine.Buy, Qty: 2, Price: x.books.Price(i)}); err == nil {
					costs[fmt.Sprint(i.Symbol, i.Kind == engine.Spot)], symbols = i.Value(o.Filled, o.AveragePrice), append(symbols, i.Symbol)
				}
			}
			listed, err := x.RecentOrders(t.Context(), symbols, time.Now().Add(-time.Minute))
			if !errors.Is(err, account.ErrUnsupported) && len(listed) == 0 {
				t.Errorf("%s lists no order: %v", title, err)
			}
			for _, o := range listed {
				isInverse := slices.ContainsFunc(x.books.Instruments(), func(i engine.Instrument) bool { return i.Symbol == o.Symbol && i.Kind == engine.Inverse })
				if o.Cost.IsZero() && (isInverse || o.Kind == trade.Futures && slices.Contains(statesNoMoney, x.Profile.Name)) {
					continue
				}
				if want := costs[fmt.Sprint(o.Symbol, o.Kind != trade.Futures)]; want == 0 || math.Abs(o.Cost.Float64()-want) > 0.01 {
					t.Errorf("%s: %s in %s has cost %s, want %g", title, o.Symbol, o.Kind, o.Cost, want)
				}
			}
		})
	})
}

func TestContractAnswerHasTheCostAndTheSecondID(t *testing.T) {
	const (
		binanceOrder  = "?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=2"
		binanceFilled = `{"orderId":1,"symbol":"BTCUSDT","side":"BUY","type":"MARKET","status":"FILLED","origQty":"2","executedQty":"2",`
		execution     = `{"type":"EXECUTION","amount":1,"orderPriorExecution":{"symbol":"PF_XBTUSD","side":"buy","quantity":2},"price":`
		sale          = `{"AccountID":"1","Symbol":"AAPL","Quantity":"2","TradeAction":"SELL","TimeInForce":{"Duration":"DAY"},"OrderType":`
	)
	profiles, tested := profilesWithPositions(t), map[string]bool{}
	for _, c := range []struct{ exchange, url, body, answer, want string }{
		{"binance", "api.binance.com/api/v3/order" + binanceOrder, "", binanceFilled + `"cummulativeQuoteQty":"210"}`, "cost 210"},
		{"binance", "fapi.binance.com/fapi/v1/order" + binanceOrder, "", binanceFilled + `"cumQuote":"210"}`, "cost 210"},
		{"binance", "fapi.binance.com/fapi/v1/order" + binanceOrder, "", binanceFilled + `"avgPrice":"105"}`, "cost 210"},
		{"binance", "api.binance.com/api/v3/order/oco?symbol=BTCUSDT&side=SELL&quantity=2&price=110&stopPrice=90", "",
			`{"orderListId":7,"orders":[{"orderId":1},{"orderId":2}]}`, "second 2"},
		{"binance", "api.binance.com/api/v3/orderList/oco?symbol=BTCUSDT&side=SELL&quantity=2&aboveType=LIMIT_MAKER&abovePrice=110&belowType=STOP_LOSS&belowStopPrice=90",
			"", `{"orderListId":7,"orders":[{"orderId":1},{"orderId":2}]}`, "second 2"},
		{"bingx", "open-api.bingx.com/openApi/spot/v1/trade/order?symbol=BTC-USDT&side=BUY&type=MARKET&quantity=2", "",
			`{"code":0,"data":` + binanceFilled + `"cummulativeQuoteQty":"210"}}`, "cost 210"},
		{"bingx", "open-api.bingx.com/openApi/spot/v1/oco/order?symbol=BTC-USDT&side=SELL&quantity=2" +
			"&limitPrice=110&triggerPrice=90&orderPrice=89",
			"", `{"code":0,"data":[{"orderId":"1"},{"orderId":"2"}]}`, "second 2"},
		{"gate", "api.gateio.ws/api/v4/spot/orders", `{"currency_pair":"BTC_USDT","side":"buy","amount":"2","price":"110"}`,
			`{"id":"1","currency_pair":"BTC_USDT","side":"buy","amount":"2","filled_amount":"2","filled_total":"210","fee_currency":"BTC"}`, "cost 210"},
		{"bitvavo", "api.bitvavo.com/v2/order", `{"market":"BTC-EUR","side":"buy","orderType":"market","amount":"2"}`,
			`{"orderId":"1","market":"BTC-EUR","side":"buy","status":"filled","amount":"2","filledAmount":"2","filledAmountQuote":"210"}`,
			"cost 210"},
		{"alpaca", "api.alpaca.markets/v2/orders", `{"symbol":"AAPL","side":"buy","qty":"2","type":"market"}`,
			`{"id":"1","symbol":"AAPL","asset_class":"us_equity","side":"buy","qty":"2","filled_qty":"2","filled_avg_price":"105"}`, "cost 210"},
		{"hyperliquid", "api.hyperliquid.xyz/exchange",
			`{"action":{"type":"order","orders":[{"a":0,"b":true,"p":"110","s":"2","r":false,"t":{"limit":{"tif":"Ioc"}}}],"grouping":"na"},"nonce":1}`,
			`{"status":"ok","response":{"data":{"statuses":[{"filled":{"oid":1,"totalSz":"2","avgPx":"105"}}]}}}`, "cost 210"},
		{"kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder?orderType=mkt&symbol=PF_XBTUSD&side=buy&size=2", "",
			`{"result":"success","sendStatus":{"order_id":"1","status":"placed","orderEvents":[` + execution + `100},` + execution + `110}]}}`, "cost 210"},
		{"oanda", "api-fxtrade.oanda.com/v3/accounts/this_account/orders", `{"order":{"type":"MARKET","instrument":"XAG_USD","units":"2"}}`,
			`{"orderCreateTransaction":{"id":"1"},"orderFillTransaction":{"id":"2","orderID":"1","instrument":"XAG_USD","units":"2","fullVWAP":"105"}}`, "cost 210"},
		{"tradestation", "api.tradestation.com/v3/orderexecution/ordergroups",
			`{"Type":"OCO","Orders":[` + sale + `"Limit","LimitPrice":"110"},` + sale + `"StopMarket","StopPrice":"90"}]}`,
			`{"Orders":[{"OrderID":"1"},{"OrderID":"2"}]}`, "second 2"},
	} {
		request := wire.Request{Method: http.MethodPost, URL: "https://" + c.url, Header: http.Header{}, Body: []byte(c.body)}
		if c.body != "" {
			request.Header.Set("Content-Type", "application/json")
		}
		call, err := profiles[c.exchange].Parse(request)
		if err != nil {
			t.Errorf("%s: %v", c.url, err)
			continue
		}
		placed := profiles[c.exchange].PlacementOf(call, http.StatusOK, []byte(c.answer))
		got := "second " + placed.SecondOrderID
		if placed.Order != nil && placed.Order.ID == placed.OrderID {
			got = "cost " + placed.Order.Cost.String()
		}
		if got != c.want || placed.OrderID != "1" {
			t.Errorf("%s: got the ID %q and %q, want %q", c.url, placed.OrderID, got, c.want)
		}
		tested[c.exchange+" "+c.want] = true
	}
	for name, p := range profiles {
		for _, l := range p.Account.Orders {
			if l.Answer != nil && !tested[name+" cost 210"] || l.OCO != nil && l.OCO.SecondID != "" && !tested[name+" second 2"] {
				t.Errorf("no case has an answer for the list %s of %s", l.Name, name)
			}
		}
	}
}

func TestContractHistoryIsAskedInTheExchangesSpelling(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		forEachAccount(t, func(title string, x stubAccount) {
			x.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
				if text := fmt.Sprint(*r); strings.Contains(text, "SOL%2F") || strings.Contains(text, "SOL/") {
					t.Errorf("%s is asked for a symbol with a slash at %s", title, r.Path)
				}
				return nil
			}
			_, _ = x.RecentOrders(t.Context(), []string{"SOL/USDT", "SOL/USDT:USDT", "SOL/USDT:USDT-270326"}, time.Now()) // only the requests matter
		})
	})
}
