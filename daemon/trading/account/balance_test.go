package account_test

import (
	"fmt"
	"slices"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

func TestPositions(t *testing.T) {
	c, e := newClient(t, answers{
		"/read/positions": {`[{"symbol":"BTC-USDT-SWAP","qty":"-1.000000001"},{"symbol":"BTC-USDT-SWAP","side":"Buy","qty":3},
			{"symbol":"BTC-USDT-SWAP","side":"None","qty":"0"},{"symbol":"ETH-USDT-SWAP","qty":"?"}]`},
		"/read/config": {`{"mode":"cash"}`, `{"mode":"margin"}`}, "/read/margin?symbol=XBT-USDT": {`[{"side":"sell","qty":2}]`},
	})
	want := []string{"BTC-USDT-SWAP sell 100000001 futures false", "BTC-USDT-SWAP buy 300000000 futures false", "XBT-USDT sell 200000000 margin true"}
	for _, want := range [][]string{want[:2], want} { // before and after the account gets its mode for margin
		positions, err := c.Positions(t.Context(), account.Filter{Symbols: []string{"BTC/USDT"}})
		var got []string
		for _, p := range positions {
			got = append(got, fmt.Sprintf("%s %s %d %s %t", p.Symbol, p.Side, p.Qty.Units(), p.Kind, p.QtyInCoins))
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	futures := account.Filter{Kinds: []trade.MarketKind{trade.Futures}}
	for _, answer := range []string{`[{"symbol":"A"}]`, `[{"symbol":"A","side":"buy","qty":-1}]`, `[{"symbol":"A","side":"long","qty":1}]`, `[{"qty":1}]`} {
		e.answers["/read/positions"] = []string{answer}
		if got, err := c.Positions(t.Context(), futures); err == nil {
			t.Errorf("%s: got %+v, want an error", answer, got)
		}
	}
}

func TestEquity(t *testing.T) {
	for _, test := range []struct{ wallets, total, want string }{
		{`[{"usd":"100.000000019"},{"usd":-1}]`, `[{"usd":1},{"usd":"2"},{}]`, "{102.00000001 true [swap][margin] map[]}"},
		{`[{"usd":"-0.000000001"}]`, noAccess, "{-0.00000001 false [swap] map[]}"},
		{`[{"usd":""}]`, `[]`, "error"},
		{`[]`, `[{"usd":1}]`, "error"},
		{`[{"usd":1}]`, `[{"usd":"much"}]`, "error"},
		{`[{"usd":1}]`, `200 {"code":0}`, "error"},
		{`[{"usd":9e10}]`, `[{"usd":9e10}]`, "{180000000000 true [swap][margin] map[]}"},
	} {
		c, _ := newClient(t, answers{"/read/wallets": {test.wallets}, "/read/total": {test.total}})
		equity, err := c.Equity(t.Context(), account.Filter{})
		if got := fmt.Sprintf("{%s %t %s %v}", equity.Value, equity.IncludesSpot, equity.Markets, equity.Coins); (err != nil) != (test.want == "error") || err == nil && got != test.want {
			t.Errorf("%s and %s: got %s, %v; want %s", test.wallets, test.total, got, err, test.want)
		}
	}
}

func TestFlowsAreRoundedSoThatLossesDoNotLookSmaller(t *testing.T) {
	c, _ := newClient(t, answers{
		`/read/ledger {"since":1800000000}`:            {`[{"coin":"USDT","amount":"1.000000001"},{"type":"trade"}]`},
		`/read/ledger {"since":1800000000,"page":"2"}`: {`[{"coin":"BTC","amount":"-2.000000009"}]`},
	})
	got, err := c.Flows(t.Context(), account.Filter{}, now())
	if want := []trade.Flow{{Asset: "USDT", Amount: money.FromUnits(1e8 + 1)}, {Asset: "BTC", Amount: money.Int(-2)}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func TestCheckKey(t *testing.T) {
	for answer, want := range map[string]account.KeyRights{
		`{"rights":["read","Withdraw"]}`: {MayWithdraw: true, IsKnown: true},
		`{"rights":["read"]}`:            {IsKnown: true},
		noAccess:                         {}, // the second request succeeds
	} {
		c, _ := newClient(t, answers{"/read/rights": {answer}})
		if got, err := c.CheckKey(t.Context()); err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", answer, got, err, want)
		}
	}
	c, _ := newClient(t, answers{"/read/rights": {"401 {\"code\":1,\n\"text\":\"invalid key\"}"}})
	_, err := c.CheckKey(t.Context())
	wantError(t, err, `api.example.com/read/rights: the exchange has rejected the key (status 401): {"code":1, "text":"invalid key"}`)
}

func TestRequestsAndPricesStayInTheEnvironment(t *testing.T) {
	for name, test := range map[string]struct{ hosts, keyRequest, swapPrice string }{
		"production": {"[api.example.com futures.example.com]", "/read/rights", "https://futures.example.com/price?symbol={symbol}"},
		"demo":       {"[api.example.com1]", "/read/rights", ""},
		"test":       {"[test.example.com]", "/read/time", "https://test.example.com/price?symbol={symbol}"},
	} {
		c, e := newClient(t, answers{"/read/rights": {`{}`}, "/read/open": {orders("A-B", "1")}})
		var err error
		if c.Environment, err = c.Profile.Environment(name); err != nil {
			t.Fatal(err)
		}
		if _, err := c.CheckKey(t.Context()); err != nil || e.requests[0] != test.keyRequest {
			t.Errorf("%s: checked the key with %q, %v; want %s", name, e.requests, err, test.keyRequest)
		}
		if open, err := c.OpenOrders(t.Context(), account.Filter{}); err != nil || open[0].Market != c.Market("spot") {
			t.Errorf("%s: got %+v, %v; want an order in the environment's market", name, open, err)
		}
		if hosts := fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(e.hosts)))); hosts != test.hosts {
			t.Errorf("%s: requests went to %s, want %s", name, hosts, test.hosts)
		}
		if swap := c.Market("swap"); (swap == nil) != (test.swapPrice == "") || swap != nil && swap.Ticker.URL != test.swapPrice {
			t.Errorf("%s: the market swap is %+v, want prices from %q", name, swap, test.swapPrice)
		}
	}
}
