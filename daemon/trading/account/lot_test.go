package account_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// ruledMarket is a market in which Warder places orders itself.
type ruledMarket struct {
	exchange, market, stubMarket, symbol string
	qty                                  float64 // of a usual order
	// order is the URL of a new order, and after a space its body. [a|b] is a for a market order and b for a limit order; <a|b> is a for a
	// purchase and b for a sale. Round brackets stand for those of JSON. A sale of futures only reduces.
	order string
}

func ruledMarkets() []ruledMarket {
	const (
		alpaca = `https://api.alpaca.markets/v2/orders {"symbol":"$symbol","side":"<buy|sell>","qty":"$qty","time_in_force":"gtc",` +
			`"type":["market"|"limit","limit_price":"$price"]}`
		binance = `?symbol=$symbol&side=<BUY|SELL>&quantity=$qty&type=[MARKET|LIMIT&timeInForce=GTC&price=$price]`
		plain   = `?symbol=$symbol&side=<BUY|SELL>&quantity=$qty&type=[MARKET|LIMIT&price=$price]`
		bitget  = `"symbol":"$symbol","side":"<buy|sell>","size":"$qty","force":"gtc","orderType":["market"|"limit","price":"$price"]}`
		mix     = `https://api.bitget.com/api/v2/mix/order/place-order {"marginMode":"crossed","reduceOnly":"<NO|YES>","productType":"$market",`
		bybit   = `https://api.bybit.com/v5/order/create {"category":"$market","symbol":"$symbol","side":"<Buy|Sell>","qty":"$qty",` +
			`"orderType":["Market"|"Limit","price":"$price"]`
		hyper = `https://api.hyperliquid.xyz/exchange {"nonce":$nonce,"action":{"type":"order","grouping":"na","orders":(` +
			`{"b":<true|false>,"p":"$price","s":"$qty","t":{"limit":{"tif":"Gtc"}},`
		kraken = `https://api.kraken.com/0/private/AddOrder nonce=$nonce&pair=$symbol&type=<buy|sell>&volume=$qty&ordertype=[market|limit&price=$price]`
		kucoin = `"clientOid":"$nonce","symbol":"$symbol","side":"<buy|sell>","size":"$qty","type":["market"|"limit","price":"$price"]}`
		okx    = `https://www.okx.com/api/v5/trade/order {"instId":"$symbol","side":"<buy|sell>","sz":"$qty","ordType":["market"|"limit","px":"$price"],`

		reduces       = `"reduceOnly":<false|true>`
		kucoinFutures = `https://api-futures.kucoin.com/api/v1/orders {"leverage":1,` + reduces + "," + kucoin
		krakenFutures = `https://futures.kraken.com/derivatives/api/v3/sendorder?symbol=$symbol&side=<buy|sell>&size=$qty&reduceOnly=<false|true>` +
			`&orderType=[mkt|lmt&limitPrice=$price]`
	)
	return []ruledMarket{
		{"alpaca", "crypto", "crypto", "BTC/USD", 0.02, alpaca},
		{"alpaca", "shares", "shares", "AAPL", 10, alpaca},
		{"binance", "spot", "spot", "ETHUSDT", 0.4, "https://api.binance.com/api/v3/order" + binance},
		{"binance", "margin", "margin", "ETHUSDT", 0.4, "https://api.binance.com/sapi/v1/margin/order" + binance},
		{"binance", "um", "um", "ETHUSDT", 0.4, "https://fapi.binance.com/fapi/v1/order" + binance + "&reduceOnly=<false|true>"},
		{"binance", "cm", "cm", "BTCUSD_PERP", 20, "https://dapi.binance.com/dapi/v1/order" + binance + "&reduceOnly=<false|true>"},
		{"bitget", "spot", "SPOT", "ETHUSDT", 0.4, "https://api.bitget.com/api/v2/spot/trade/place-order {" + bitget},
		{"bitget", "USDT-FUTURES", "USDT-FUTURES", "ETHUSDT", 0.4, mix + `"marginCoin":"USDT",` + bitget},
		{"bitget", "USDC-FUTURES", "USDC-FUTURES", "BTCPERP", 0.02, mix + `"marginCoin":"USDC",` + bitget},
		{"bitget", "COIN-FUTURES", "COIN-FUTURES", "BTCUSD", 0.02, mix + `"marginCoin":"BTC",` + bitget},
		{"bitvavo", "spot", "spot", "ETH-USDC", 0.4, `https://api.bitvavo.com/v2/order {"market":"$symbol","side":"<buy|sell>",` +
			`"amount":"$qty","operatorId":7,"orderType":["market"|"limit","price":"$price"]}`},
		{"bybit", "spot", "spot", "ETHUSDT", 0.4, bybit + "}"},
		{"bybit", "linear", "linear", "ETHUSDT", 0.4, bybit + "," + reduces + "}"},
		{"bybit", "inverse", "inverse", "BTCUSD", 20, bybit + "," + reduces + "}"},
		{"coinbase", "spot", "spot", "ETH-USDT", 0.4, `https://api.coinbase.com/api/v3/brokerage/orders {"client_order_id":"$nonce",` +
			`"product_id":"$symbol","side":"<BUY|SELL>","order_configuration":{` +
			`["market_market_ioc":{|"limit_limit_gtc":{"limit_price":"$price",]"base_size":"$qty"}}}`},
		{"cryptocom", "all", "spot", "ETH_USDT", 0.4, `https://api.crypto.com/exchange/v1/private/create-order {"id":1,` +
			`"method":"private/create-order","params":{"instrument_name":"$symbol","side":"<BUY|SELL>","quantity":"$qty",` +
			`"type":["MARKET"|"LIMIT","price":"$price"]}}`},
		{"gate", "spot", "spot", "ETH_USDT", 0.4, `https://api.gateio.ws/api/v4/spot/orders {"currency_pair":"$symbol","side":"<buy|sell>",` +
			`"amount":"$qty","type":["market","time_in_force":"ioc"|"limit","price":"$price"]}`},
		{"gate", "usdt", "usdt", "ETH_USDT", 20, `https://api.gateio.ws/api/v4/futures/usdt/orders {"contract":"$symbol","size":"<|->$qty",` +
			`"price":"$price","tif":"[ioc|gtc]","reduce_only":<false|true>}`},
		{"hyperliquid", "perpetuals", "perpetuals", "ETH/USDC:USDC", 0.4, hyper + `"a":1,"r":<false|true>})}}`},
		{"hyperliquid", "spot", "spot", "UETH/USDC", 0.4, hyper + `"a":10002,"r":false})}}`},
		{"htx", "spot", "spot", "ethusdt", 0.4, `https://api.huobi.pro/v1/order/orders/place {"account-id":"100009","symbol":"$symbol",` +
			`"amount":"$qty","type":"<buy|sell>-[market"|limit","price":"$price"]}`},
		{"mexc", "spot", "spot", "ETHUSDT", 0.4, "https://api.mexc.com/api/v3/order" + plain},
		{"bingx", "spot", "spot", "ETH-USDT", 0.4, "https://open-api.bingx.com/openApi/spot/v1/trade/order" + plain},
		{"kraken", "spot", "spot", "XBTUSD", 0.02, kraken},
		{"kraken", "margin", "margin", "XBTUSD", 0.02, kraken + "&leverage=2&reduce_only=<false|true>"},
		{"kraken-futures", "futures", "futures", "PF_ETHUSD", 0.4, krakenFutures},
		{"kucoin", "spot", "spot", "ETH-USDT", 0.4, "https://api.kucoin.com/api/v1/hf/orders {" + kucoin},
		{"kucoin", "futures", "futures", "ETHUSDTM", 20, kucoinFutures},
		{"kucoin", "inverse", "futures", "XBTUSDM", 20, kucoinFutures},
		{"okx", "spot", "SPOT", "ETH-USDT", 0.4, okx + `"tdMode":"cash"}`},
		{"okx", "swap", "SWAP", "ETH-USDT-SWAP", 20, okx + `"tdMode":"cross",` + reduces + "}"},
		{"okx", "futures", "FUTURES", "BTC-USDT-361226", 20, okx + `"tdMode":"cross",` + reduces + "}"},
	}
}

// ruledAccount is an account in one market of a simulated exchange.
type ruledAccount struct {
	stubAccount
	ruledMarket
	t          *testing.T
	closing    account.ClosingClient
	instrument engine.Instrument
	last       float64
	nonce      int64
}

func forRuledMarkets(t *testing.T, test func(*ruledAccount)) {
	for _, m := range ruledMarkets() {
		t.Run(m.exchange+"/"+m.market, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) { test(openRuled(t, m)) })
		})
	}
}

func openRuled(t *testing.T, m ruledMarket) *ruledAccount {
	x := &ruledAccount{stubAccount: openStub(t, m.exchange, cmp.Or(map[string]string{"alpaca": "live"}[m.exchange], "production")), ruledMarket: m, t: t}
	var err error
	if x.instrument, err = x.books.Instrument(m.stubMarket, m.symbol); err != nil {
		t.Fatal(err)
	}
	x.last = x.books.Price(x.instrument)
	x.closing = x.ForClosing(t.Context(), func(ctx context.Context, r wire.Request) (int, []byte, error) {
		response, err := x.stub.RoundTrip(httptest.NewRequestWithContext(ctx, r.Method, r.URL, strings.NewReader(string(r.Body))))
		if err != nil {
			return 0, nil, err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return response.StatusCode, body, err
	})
	return x
}

func (x *ruledAccount) profileMarket() *trade.Market {
	return x.Profile.MarketIn(x.Environment, x.market)
}

func (x *ruledAccount) lot() (accountspec.Lot, error) {
	return x.closing.Lot(x.t.Context(), x.closing.Coins(x.t.Context(), x.profileMarket(), x.symbol))
}

func amountOf(number float64) money.Amount {
	n, _ := money.Parse(engine.Format(number))
	return n
}

// choose keeps the first or the second text of each choice between two brackets.
func choose(text, opening, closing string, isFirst bool) string {
	for strings.Contains(text, opening) {
		before, rest, _ := strings.Cut(text, opening)
		choice, after, _ := strings.Cut(rest, closing)
		first, second, _ := strings.Cut(choice, "|")
		text = before + map[bool]string{true: first, false: second}[isFirst] + after
	}
	return text
}

// send sends a plain order. It reports whether the exchange's books have it, and whether the profile reads a clear refusal.
func (x *ruledAccount) send(o accountspec.Candidate) (isPlaced, isRejected bool, answer string) {
	x.t.Helper()
	x.nonce = max(x.nonce+1, time.Now().UnixMilli())
	text := strings.NewReplacer("$symbol", x.symbol, "$market", x.market, "$qty", o.Qty.String(), "$price", o.Price.String(), "(", "[", ")", "]",
		"$nonce", strconv.FormatInt(x.nonce, 10)).Replace(choose(choose(x.order, "[", "]", o.Price.IsZero()), "<", ">", o.Side == "buy"))
	address, body, _ := strings.Cut(text, " ")
	request := wire.Request{Method: http.MethodPost, URL: address, Header: http.Header{}, Body: []byte(body)}
	if body != "" {
		request.Header.Set("Content-Type", map[bool]string{true: "application/json", false: "application/x-www-form-urlencoded"}[body[0] == '{'])
	}
	call, err := x.Profile.Parse(request)
	if err == nil && call.LacksSymbols() {
		call, err = call.WithSymbols(x.Symbols(x.t.Context(), x.Profile, x.Environment))
	}
	if err != nil {
		x.t.Fatalf("%s: %v", text, err)
	}
	before := len(x.books.Orders(engine.Filter{}))
	status, reply, err := x.Send(x.t.Context(), broker.LeasedCall{Call: call})
	if err != nil {
		x.t.Fatal(err)
	}
	return len(x.books.Orders(engine.Filter{})) > before, x.Profile.PlacementOf(call, status, reply).Rejected, fmt.Sprintf("%d %s", status, reply)
}

// candidates returns orders on both sides of each of the rules.
func (x *ruledAccount) candidates(r engine.Rules) (all []accountspec.Candidate) {
	add := func(side string, qty, price float64) {
		isUnusual := price == 0 && (x.exchange == "hyperliquid" || side == "buy" && x.instrument.Kind == engine.Spot) // none, or an amount of money
		if qty > 0 && !isUnusual {
			all = append(all, accountspec.Candidate{Side: side, Qty: amountOf(qty), Price: amountOf(price), IsExit: side == "sell"})
		}
	}
	unit := x.instrument.Value(1, x.last)
	for _, side := range []string{"buy", "sell"} {
		for _, price := range []float64{0, x.last} {
			add(side, x.qty, price)
			for _, bound := range []float64{cmp.Or(r.MinQty, r.MaxMarketQty), cmp.Or(r.MinValue, r.MaxMarketValue, r.MaxLimitValue) / unit} {
				add(side, bound/2, price)
				add(side, bound*2, price)
			}
		}
		for _, share := range []float64{-1.1, -0.9, 0.9, 1.1} {
			if r.Band > 0 {
				add(side, x.qty, x.last*(1+share*r.Band))
			}
		}
	}
	return all
}

// The profile and the simulated exchange share no code. They must agree on every order, and each refusal must be a clear one.
func TestProfilesKnowWhichOrdersAreAccepted(t *testing.T) {
	forRuledMarkets(t, func(x *ruledAccount) {
		size, value := x.qty*2, x.instrument.Value(x.qty*2, x.last)
		seen, refusals := map[engine.Rules]bool{}, 0
		for _, wanted := range []engine.Rules{
			{}, {Status: engine.OnlyReduce}, {Status: engine.OnlyLimit}, {Status: engine.OnlyPost}, {Status: engine.OnlyCancel}, {Status: engine.Halted},
			{Band: 0.03}, {MinQty: size}, {MinValue: value}, {MaxMarketQty: size}, {MaxLimitQty: size}, {MaxMarketValue: value}, {MaxLimitValue: value},
		} {
			if r := x.stub.SetRules(x.exchange, x.instrument, wanted); !seen[r] {
				seen[r] = true
				refusals += x.compare(r)
			}
		}
		if refusals == 0 {
			x.t.Error("the exchange has refused nothing")
		}
		if unknown := x.stub.UnknownRequests(); len(unknown) > 0 {
			x.t.Errorf("the exchange does not know %v", unknown)
		}
	})
}

// compare returns how many orders the exchange has refused.
func (x *ruledAccount) compare(r engine.Rules) (refusals int) {
	lot, unread := x.lot()
	if isHidden := x.exchange == "bybit" && x.market == "spot" && r.Status == engine.Halted; isHidden != (unread != nil) {
		x.t.Fatalf("%+v: reading the rules: %v", r, unread)
	}
	agree := func(o accountspec.Candidate, isPlaced bool, answer any) {
		objection := unread
		if objection == nil {
			objection = lot.Check(o, amountOf(x.last))
		}
		if isPlaced != (objection == nil) && !r.IsUnlisted {
			x.t.Errorf("%+v, %+v: the profile says %v, and the exchange %v", r, o, objection, answer)
		}
	}
	for _, o := range x.candidates(r) {
		isPlaced, isRejected, answer := x.send(o)
		agree(o, isPlaced, answer)
		if isOffline := x.exchange == "kraken" && r.Status == engine.Halted; isRejected != (!isPlaced && !isOffline) {
			x.t.Errorf("%+v, %+v: placed: %t, a clear refusal: %t: %s", r, o, isPlaced, isRejected, answer)
		}
		if !isPlaced {
			refusals++
		}
	}
	for _, o := range []engine.Order{{Trigger: x.last * 0.9}, {Price: x.last * 1.01, TimeInForce: engine.PostOnly}} {
		o.Instrument, o.Side, o.Qty, o.ReduceOnly = x.instrument, engine.Sell, x.qty*4, true
		exit := accountspec.Candidate{Side: "sell", Qty: amountOf(o.Qty), Price: amountOf(o.Price), IsStop: o.Trigger > 0, IsPostOnly: o.Price > 0, IsExit: true}
		if r.CountsCoins {
			o.Qty *= x.last
		}
		_, err := x.books.Place(o)
		agree(exit, err == nil, err)
	}
	return refusals
}

func TestLargestOrdersAndPricesInTheBandAreAccepted(t *testing.T) {
	forRuledMarkets(t, func(x *ruledAccount) {
		last, value := amountOf(x.last), x.instrument.Value(x.qty, x.last)
		r := x.stub.SetRules(x.exchange, x.instrument, engine.Rules{Band: 0.02, MaxMarketQty: x.qty * 2, MaxLimitQty: x.qty * 3, MaxMarketValue: value, MaxLimitValue: value * 2})
		lot, err := x.lot()
		if err != nil {
			x.t.Fatal(err)
		}
		for _, o := range []accountspec.Candidate{
			{Side: "sell"}, {Side: "sell", Price: lot.InBand("sell", amountOf(x.last*0.1), last)}, {Side: "buy", Price: lot.InBand("buy", amountOf(x.last*2), last)},
		} {
			if o.Price.IsZero() && x.exchange == "hyperliquid" {
				continue
			}
			o.Qty = lot.Largest(o.Price.IsZero(), cmp.Or(o.Price, last))
			if hasBound := r.MaxLimitQty+r.MaxLimitValue > 0; hasBound == o.Qty.IsZero() {
				x.t.Errorf("%+v: the largest order is %+v", r, o)
			}
			o.Qty = cmp.Or(o.Qty, amountOf(x.qty*10))
			if isPlaced, _, answer := x.send(o); !isPlaced {
				x.t.Errorf("%+v, %+v: %s", r, o, answer)
			}
		}
	})
}

func TestOnlyClearErrorsCountAsRefusals(t *testing.T) {
	forRuledMarkets(t, func(x *ruledAccount) {
		for _, e := range stubexchange.PublishedErrors(x.exchange, x.instrument) {
			x.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Count: 1, Error: &e, Executes: !e.IsClear})
			isPlaced, isRejected, answer := x.send(accountspec.Candidate{Side: "sell", Qty: amountOf(x.qty), Price: amountOf(x.last)})
			if isRejected != e.IsClear || isPlaced == e.IsClear {
				x.t.Errorf("placed: %t, a clear refusal: %t: %s", isPlaced, isRejected, answer)
			}
		}
	})
}

func TestTestOrderBidsWithinTheBand(t *testing.T) {
	forRuledMarkets(t, func(x *ruledAccount) {
		if !x.Profile.Account.HasTestOrder(x.market) {
			return
		}
		build := func() (account.TestOrder, error) {
			return x.closing.TestOrder(x.t.Context(), x.profileMarket(), x.symbol, amountOf(x.last), amountOf(x.instrument.Value(1, x.last)))
		}
		x.stub.SetRules(x.exchange, x.instrument, engine.Rules{Band: 0.03, MinValue: 25})
		order, err := build()
		if err != nil {
			x.t.Fatal(err)
		}
		_, answer, err := x.Send(x.t.Context(), order.Call)
		if open := x.books.Open(engine.Filter{}); err != nil || len(open) != 1 || open[0].Price > x.last*0.98 {
			x.t.Errorf("the bid at %s has the answer %s, %v", order.Price, answer, err)
		}
		if r := x.stub.SetRules(x.exchange, x.instrument, engine.Rules{Status: engine.OnlyCancel}); r.Status != engine.Trading {
			if _, err := build(); err == nil {
				x.t.Errorf("got a bid in the status %s", r.Status)
			}
		}
	})
}

// Bitget lists the sizes of its coin futures in coins, and a unified account counts dollars.
func TestSizesInAnotherUnitAreLeftOut(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openRuled(t, ruledMarket{exchange: "bitget", market: "COIN-FUTURES", stubMarket: "COIN-FUTURES", symbol: "BTCUSD"})
		x.books.Set("account", "unified")
		x.stub.SetRules(x.exchange, x.instrument, engine.Rules{Status: engine.OnlyReduce, MaxMarketQty: 5})
		if lot, err := x.lot(); err != nil || lot.Status != accountspec.ReduceOnly || !lot.MaxQty.IsZero() {
			t.Errorf("got %+v, %v", lot, err)
		}
	})
}

// Kraken states the status of the whole exchange apart from that of its pairs.
func TestStatusOfTheWholeExchange(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openRuled(t, ruledMarket{exchange: "kraken", market: "spot", stubMarket: "spot", symbol: "XBTUSD"})
		x.stub.SetRules(x.exchange, x.instrument, engine.Rules{Status: engine.OnlyLimit})
		x.symbol = "XXBTZUSD" // as positions name it
		for status, want := range map[string]accountspec.MarketStatus{
			"online": accountspec.LimitOnly, "cancel_only": accountspec.CancelOnly, "maintenance": accountspec.Halted, "": accountspec.LimitOnly,
		} {
			x.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
				switch {
				case r.Path != "/0/public/SystemStatus":
					return nil
				case status == "":
					return &stubexchange.Response{Status: http.StatusBadGateway}
				}
				return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"result": map[string]any{"status": status}}}
			}
			if lot, err := x.lot(); err != nil || lot.Status != want {
				t.Errorf("%q: got %q, %v; want %q", status, lot.Status, err, want)
			}
		}
	})
}
