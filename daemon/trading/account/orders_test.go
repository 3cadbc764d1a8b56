package account_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
)

func TestOpenOrderHasAllFacts(t *testing.T) {
	c, _ := newClient(t, answers{"/read/open": {
		`[{"id":12345678901234567890,"client":"c","symbol":"BTC-USDT","side":"SELL","qty":"2","price":"10.5","stop":11,"when":"falls","filled":"0.5","cost":"5.25","time":1800000000000}]`,
	}})
	got, err := c.OpenOrders(t.Context(), account.Filter{})
	want := []trade.ListedOrder{{ID: "12345678901234567890", Created: now(), Filled: money.FromUnits(0.5e8), Cost: money.FromUnits(5.25e8),
		FeesUnknown: true,
		Symbol:      "BTC-USDT", Side: "sell", Qty: money.Int(2), Price: money.FromUnits(10.5e8), Notional: money.Int(21),
		Effect: trade.Increases, Kind: trade.Spot, ClientID: "c", List: "spot",
		QtyInCoins: true, Trigger: "11", TriggerWhen: trade.WhenFalls, Market: c.Market("spot"),
	}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}

func TestNumbersAreRoundedSoThatOrdersDoNotLookSmaller(t *testing.T) {
	for fields, want := range map[string][3]int64{ // quantity, filled part and value
		`"qty":"1.000000001","filled":"0.000000019","price":"1"`: {1e8 + 1, 1, 1e8 + 1},
		`"qty":1e-9,"filled":"0E-8","price":"1"`:                 {1, 0, 1},
		`"qty":"2E+10","price":6e-10`:                            {2e18, 0, 12e8},
		`"qty":1e12,"price":"0.000001"`:                          {math.MaxInt64, 0, 1e14},
		`"qty":"","money":"100"`:                                 {0, 0, 100e8},
	} {
		c, _ := newClient(t, answers{"/read/open": {`[{"id":1,"symbol":"A-B","side":"buy",` + fields + `}]`}})
		got, err := c.OpenOrders(t.Context(), account.Filter{})
		if err != nil || len(got) != 1 || [3]int64{got[0].Qty.Units(), got[0].Filled.Units(), got[0].Notional.Units()} != want {
			t.Errorf("%s: got %+v, %v; want %v", fields, got, err, want)
		}
	}
}

func TestTimesInEveryUnit(t *testing.T) {
	for _, text := range []string{`1800000000.25`, `"1800000000250"`, `1800000000250000`, `1800000000250000000`, `1.80000000025e12`, `"2027-01-15T09:00:00.25+01:00"`} {
		c, _ := newClient(t, answers{"/read/open": {`[{"id":1,"symbol":"A-B","side":"buy","qty":1,"time":` + text + `}]`}})
		got, err := c.OpenOrders(t.Context(), account.Filter{})
		if want := now().Add(250 * time.Millisecond); err != nil || !got[0].Created.Equal(want) {
			t.Errorf("%s: got %+v, %v; want %s", text, got, err, want)
		}
	}
}

// unclearAnswers are answers that must never count as a list of orders.
func unclearAnswers() []string {
	order := func(fields string) string { return `[{"id":1,"symbol":"A-B","side":"buy","qty":1,` + fields + `}]` }
	return []string{
		lostAnswer, `200 `, `200 <html>`, `200 null`, `200 {"code":0}`, `200 {"code":0,"data":[]} {}`, `200 {"code":7,"data":[]}`, `400 {"code":0,"data":[]}`,
		`503 {"code":"no-access"}`, `429 {"code":"no-access"}`, `"text"`, `7`, `[7]`, `[null]`, `["A-B"]`, `{"error":"busy"}`, `[{}]`,
		order(`"id":null`), order(`"symbol":""`), order(`"side":"long"`), order(`"side":null`), order(`"qty":null`), order(`"qty":{}`), order(`"qty":-1`),
		order(`"qty":"1/2"`), order(`"qty":1e999`), order(`"price":"NaN"`), order(`"filled":1e999`), order(`"state":"done"`), order(`"time":"today"`), order(`"time":17`),
	}
}

func TestUnclearAnswerIsAnError(t *testing.T) {
	for _, answer := range unclearAnswers() {
		c, _ := newClient(t, answers{"/read/open": {answer}})
		if got, err := c.OpenOrders(t.Context(), account.Filter{}); err == nil || got != nil || errors.Is(err, account.ErrNoAccess) {
			t.Errorf("%s: got %v, %v; want an error", answer, got, err)
		}
	}
}

func TestWhichOrdersAreListed(t *testing.T) {
	all := func() answers {
		return answers{
			"/read/open":         {orders("BTC-USDT", "1", "2", "3")},
			"/read/open?after=3": {`[{"id":3,"symbol":"BTC-USDT"},{"state":"hidden"}]`}, // the list has moved by one order
			"/read/symbols":      {`["BTC-USDT-SWAP","ETH-USDT-SWAP"]`}, "/read/grids": {`{"9":{"symbol":"BTC-USDT"}}`},
			"/read/swaps?symbol=BTC-USDT-SWAP": {`[{"orders":` + orders("", "4") + `},{"orders":null},{"orders":[{"id":5,"reduce":true}]}]`},
			"/read/swaps?symbol=ETH-USDT-SWAP": {`[{"orders":` + orders("", "6") + `}]`},
		}
	}
	for _, test := range []struct {
		filter   account.Filter
		ids      string
		requests int
	}{
		{account.Filter{}, "1 2 3 4 5 6", 5},
		{account.Filter{Symbols: []string{"xbt/usdt:usdt"}}, "1 2 3 4 5", 4},
		{account.Filter{Symbols: []string{"BTC"}, HasSymbol: func(name string) bool { return strings.HasPrefix(name, "BTC") }}, "1 2 3 4 5", 4},
		{account.Filter{Kinds: []trade.MarketKind{trade.Futures}}, "4 5 6", 3},
		{account.Filter{Lists: []string{"spot"}}, "1 2 3", 2},
		{account.Filter{Kinds: []trade.MarketKind{trade.Options}}, "", 0},
	} {
		c, e := newClient(t, all())
		got, err := c.OpenOrders(t.Context(), test.filter)
		if err != nil || idsOf(got) != test.ids || len(e.requests) != test.requests {
			t.Errorf("%+v: got %q, %v, with %q; want %q with %d requests", test.filter, idsOf(got), err, e.requests, test.ids, test.requests)
		}
	}
}

func TestListThatCannotBeReadToItsEnd(t *testing.T) {
	endless := answers{"/read/open": {orders("A-B", "x", "y", "0")}}
	for page := range 100 {
		endless[fmt.Sprint("/read/open?after=", page)] = []string{orders("A-B", "x", "y", strconv.Itoa(page+1))}
	}
	for name, prepared := range map[string]answers{
		"endless":              endless,
		"the cursor repeats":   {"/read/open": {orders("A-B", "1", "2", "3")}, "/read/open?after=3": {orders("A-B", "1", "2", "3")}},
		"the cursor is unsafe": {"/read/open": {orders("A-B", "1", "2", "3&symbol=C")}},
		"access ends":          {"/read/open": {orders("A-B", "1", "2", "3")}, "/read/open?after=3": {noAccess}},
		"there are no pages":   {"/read/symbols": {`["A"]`}, "/read/swaps?symbol=A": {`[{"orders":` + orders("A", "1", "2", "3") + `}]`}},
	} {
		c, e := newClient(t, prepared)
		if got, err := c.OpenOrders(t.Context(), account.Filter{}); err == nil || len(e.requests) > 60 {
			t.Errorf("%s: got %d orders and %v after %d requests; want an error", name, len(got), err, len(e.requests))
		}
	}
}

func TestMarketWithoutAccessIsEmptyUnlessAllAre(t *testing.T) {
	c, e := newClient(t, answers{"/read/open": {orders("A-B", "1")}, "/read/symbols": {noAccess}})
	if got, err := c.OpenOrders(t.Context(), account.Filter{}); err != nil || idsOf(got) != "1" {
		t.Errorf("got %v, %v; want the spot order", got, err)
	}
	e.answers["/read/open"] = []string{noAccess}
	if _, err := c.OpenOrders(t.Context(), account.Filter{}); !errors.Is(err, account.ErrNoAccess) {
		t.Errorf("got %v, want %v", err, account.ErrNoAccess)
	}
}

func TestListsAreReadAtTheSameTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, e := newClient(t, nil)
		var arrived sync.WaitGroup
		arrived.Add(2)
		c.Send = func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
			arrived.Done()
			arrived.Wait() // a deadlock fails the test
			return e.send(ctx, call)
		}
		if _, err := c.OpenOrders(t.Context(), account.Filter{}); err != nil {
			t.Error(err)
		}
	})
}

func TestListsOfStopOrdersAreReadFirst(t *testing.T) {
	c, e := newClient(t, answers{"/read/symbols": {`["A"]`}})
	var err error
	if c.Profile, err = broker.Load([]byte(strings.Replace(exampleProfile, "name: swap\n", "name: swap\n      read_first: true\n", 1))); err != nil {
		t.Fatal(err)
	}
	if _, err := c.OpenOrders(t.Context(), account.Filter{}); err != nil || fmt.Sprint(e.requests) != "[/read/symbols /read/swaps?symbol=A /read/open]" {
		t.Errorf("got the requests %q and %v", e.requests, err)
	}
}

func TestLookUp(t *testing.T) {
	const (
		first, second, fills = "/read/order?id=7", "/read/archive?symbol=BTC-USDT", "/read/fills?id=7"
		done                 = `{"id":7,"symbol":"BTC-USDT","side":"buy","qty":2,"filled":2,"state":"done"}`
		fill                 = `{"qty":1,"coin":"BTC","fee":"0.000000004"}`
	)
	for name, test := range map[string]struct {
		answers answers
		want    string
	}{
		"fees are added, then rounded": {answers{first: {done}, fills: {"[" + fill + "," + fill + "]"}}, "fee 1"},
		"fees in another coin":         {answers{first: {done}, fills: {`[{"qty":2,"coin":"BNB","fee":1}]`}}, "fee 0"},
		"a fill is missing":            {answers{first: {done}, fills: {"[" + fill + "]"}}, "fees unknown"},
		"the fills cannot be read":     {answers{first: {done}, fills: {lostAnswer}}, "error"},
		"in the second list":           {answers{first: {`404 {}`}, second: {`[{"id":8},` + done + `]`}}, "fees unknown"},
		"in no list":                   {answers{first: {`null`}, second: {`[{"id":8}]`}}, "not found"},
		"a proxy's error page":         {answers{first: {`404 <html>`}}, "error"},
		"one list cannot be read":      {answers{first: {`500 {}`}}, "error"},
		"another order":                {answers{first: {`{"id":8}`}}, "error"},
		"no access":                    {answers{first: {noAccess}, second: {noAccess}}, "error"},
	} {
		c, _ := newClient(t, test.answers)
		order, err := c.LookUp(t.Context(), "spot", "BTC-USDT", "7")
		got := fmt.Sprint("fee ", order.Fee.Units())
		switch {
		case errors.Is(err, account.ErrNotFound):
			got = "not found"
		case err != nil:
			got = "error"
		case order.FeesUnknown:
			got = "fees unknown"
		}
		if got != test.want || err == nil && (!order.Ended || order.Filled != money.Int(2)) {
			t.Errorf("%s: got %s (%+v, %v), want %s", name, got, order, err, test.want)
		}
	}
	c, e := newClient(t, nil)
	if _, err := c.LookUp(t.Context(), "swap", "A", "7"); !errors.Is(err, account.ErrUnsupported) {
		t.Errorf("a list without lookup: got %v, want %v", err, account.ErrUnsupported)
	}
	_, err := c.LookUp(t.Context(), "spot", `A"`, "7&id=8")
	wantError(t, err, "unusual characters")
	e.wantRequests("")
}

func TestRecentStopsAtOlderOrders(t *testing.T) {
	page := func(ids ...int64) string {
		return fmt.Sprintf(`[{"id":%d,"side":"buy","qty":1,"time":%d},{"id":%d,"side":"buy","qty":1,"time":%d}]`, ids[0], now().Unix()-ids[0], ids[1], now().Unix()-ids[1])
	}
	c, e := newClient(t, answers{"/read/recent symbol=A-B": {page(1, 2)}, "/read/recent symbol=A-B&skip=2": {page(3, 9)}})
	if got, err := c.Recent(t.Context(), "spot", "A-B", now().Add(-5*time.Second)); err != nil || idsOf(got) != "1 2 3 9" || len(e.requests) != 2 {
		t.Errorf("got %q, %v, with %q", idsOf(got), err, e.requests)
	}
	if _, err := c.Recent(t.Context(), "swap", "A-B", now()); !errors.Is(err, account.ErrUnsupported) {
		t.Errorf("a list without ended orders: got %v, want %v", err, account.ErrUnsupported)
	}
}

func parseOrder(t testing.TB, profile *broker.Profile) *broker.Call {
	t.Helper()
	call, err := profile.Parse(wire.Request{Method: http.MethodPost, URL: "https://api.example.com/order?symbol=BTC-USDT&side=buy&qty=2"})
	if err != nil {
		t.Fatal(err)
	}
	return call
}

func TestPlacement(t *testing.T) {
	c, _ := newClient(t, nil)
	const done = `"id":7,"side":"buy","qty":2,"filled":2,"state":"done"`
	for _, test := range []struct {
		status     int
		body, want string
	}{
		{200, `{"code":0,"data":{"id":7}}`, "7 false"},
		{200, `{"code":0,"data":{` + done + `,"fills":[{"coin":"BTC","fee":"0.002"}]}}`, "7 false 200000000 200000 false"},
		{200, `{"code":0,"data":{` + done + `}}`, "7 false 200000000 0 true"},
		{200, `{"code":"busy","data":{` + done + `}}`, "7 false"},
		{400, `{"code":"no-money"}`, " true"},
		{502, `{"code":"no-money"}`, " false"},
		{400, `{"code":"timeout"}`, " false"},
		{400, `no-money`, " false"},
	} {
		p := c.Profile.PlacementOf(parseOrder(t, c.Profile), test.status, []byte(test.body))
		got := fmt.Sprint(p.OrderID, " ", p.Rejected)
		if p.Order != nil {
			got += fmt.Sprint(" ", p.Order.Filled.Units(), p.Order.Fee.Units(), p.Order.FeesUnknown)
		}
		if got != test.want {
			t.Errorf("%d %s: got %q, want %q", test.status, test.body, got, test.want)
		}
	}
}

// FuzzAnswers gives one answer to every request. Whatever it is, nothing panics, and the results have valid values.
func FuzzAnswers(f *testing.F) {
	for _, answer := range append(unclearAnswers(), orders("A-B", "1"), `[{"usd":1,"coin":"A","amount":"-1e-9","symbol":"A","qty":-1}]`, `{"mode":"margin"}`) {
		f.Add(`{"code":0,"data":` + answer + `}`)
	}
	f.Fuzz(func(t *testing.T, body string) {
		c, _ := newClient(t, nil)
		c.Send = func(context.Context, broker.LeasedCall) (int, []byte, error) { return http.StatusOK, []byte(body), nil }
		listed, _ := c.OpenOrders(t.Context(), account.Filter{Lists: []string{"spot"}})
		if placed := c.Profile.PlacementOf(parseOrder(t, c.Profile), http.StatusOK, []byte(body)).Order; placed != nil {
			listed = append(listed, *placed)
		}
		if order, err := c.LookUp(t.Context(), "spot", "A-B", "1"); err == nil {
			listed = append(listed, order)
		}
		for _, o := range listed {
			if o.ID == "" || o.Symbol == "" || o.Side == "" && o.Effect != trade.Reduces || min(o.Qty.Sign(), o.QuoteQty.Sign(), o.Price.Sign(), o.Notional.Sign(), o.Filled.Sign(), o.Cost.Sign()) < 0 {
				t.Errorf("invalid order %+v", o)
			}
		}
		positions, _ := c.Positions(t.Context(), account.Filter{})
		if slices.ContainsFunc(positions, func(p trade.Position) bool { return p.Qty.Sign() <= 0 || p.Side != "buy" && p.Side != "sell" }) {
			t.Errorf("invalid positions %+v", positions)
		}
		flows, _ := c.Flows(t.Context(), account.Filter{}, now())
		if slices.ContainsFunc(flows, func(f trade.Flow) bool { return f.Asset == "" }) {
			t.Errorf("invalid flows %+v", flows)
		}
		if equity, err := c.Equity(t.Context(), account.Filter{}); err != nil && !reflect.DeepEqual(equity, trade.Equity{}) {
			t.Errorf("got %+v together with %v", equity, err)
		}
	})
}
