package bots_test

import (
	"math"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/virtualtime"
)

func TestCloseBinanceMargin(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		list           string
		coins, dollars float64
		isDedicated    bool
		stays          string // why
	}{
		"cross-short":         {list: "cross", coins: -0.5, dollars: 100_000},
		"cross-long":          {list: "cross", coins: 0.5, dollars: -10_000, isDedicated: true},
		"cross-shared":        {list: "cross", coins: 0.5, dollars: -10_000, stays: "may be your collateral"},
		"isolated-short":      {list: "isolated", coins: -0.5, dollars: 100_000},
		"isolated-long":       {list: "isolated", coins: 0.5, dollars: -10_000},
		"isolated-collateral": {list: "isolated", coins: 0.5, stays: "may be your collateral"},
	} {
		t.Run(name, func(t *testing.T) {
			virtualtime.Test(t, func(t *testing.T) {
				stub, operator := startClosingNode(t, "binance")
				books, scope := stub.Account("binance"), &warderv1.HaltScope{Namespace: namespace, Credential: "binance"}
				i := books.Instruments("margin")[0]
				books.SetStrict()
				books.Set("isolated", map[string]string{"isolated": i.Symbol}[c.list])
				books.SetBalance(i.Wallet, i.Base, c.coins)
				books.SetBalance(i.Wallet, i.Quote, c.dollars)
				books.SetBalance("spot", i.Base, 0)
				stop := engine.Order{Instrument: i, List: c.list, Side: engine.Sell, Qty: 0.5, Trigger: 45000, LocksFunds: true, Extra: map[string]string{"type": "STOP_LOSS"}}
				if c.coins < 0 {
					stop.Side, stop.Trigger = engine.Buy, 55000
				}
				stop = books.Rest(stop)
				expect := func(step string, coins float64, stops int) {
					t.Helper()
					open := books.Open(engine.Filter{})
					if held := books.Holding(i); math.Abs(held-coins) > 0.0002 || len(open) != stops ||
						stops > 0 && (open[0].Trigger != stop.Trigger || open[0].When != stop.When || open[0].Qty != stop.Qty || open[0].List != c.list) {
						t.Errorf("%s: the wallet has %g coins, want %g; the open orders are %+v", step, held, coins, open)
					}
				}
				setLimit := func(markets ...string) {
					limit := &warderv1.TradingLimit{Namespace: namespace, Name: "binance", Symbols: []string{"BTC/USDT"}, Markets: markets, DedicatedAccount: c.isDedicated}
					_, err := operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: limit})
					must(t, err)
				}

				setLimit()
				operator.close(scope, false, "whose positions Warder cannot read")
				expect("with a limit that does not name margin", c.coins, 1)

				setLimit("margin")
				if c.stays != "" {
					operator.close(scope, false, c.stays)
					expect("in a shared account", c.coins, 1)
					return
				}
				refusal := stubexchange.PublishedError{Response: stubexchange.Response{Status: 400, Body: map[string]any{"code": -2010, "msg": "Market is closed."}}}
				stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: &refusal, Count: 1})
				operator.close(scope, false, "FAILED", "is back")
				expect("after a refusal", c.coins, 1)

				stub.SetRules("binance", i, engine.Rules{MaxMarketQty: 0.2})
				stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
				for range 2 {
					operator.close(scope, true)
					expect("after a lost answer", 0, 0)
				}
				if other := books.Holding(books.Instruments("margin")[1]); other != 10 || len(stub.UnknownRequests()) > 0 {
					t.Errorf("%g of 10 coins outside the limit are left; the unknown requests are %v", other, stub.UnknownRequests())
				}
			})
		})
	}
}
