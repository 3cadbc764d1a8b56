package bots_test

import (
	"math"
	"slices"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func TestCloseBinanceMargin(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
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
	}
	for name, c := range quick(t, cases, "cross-shared", "isolated-short") {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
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

// Binance has no margin order that can only reduce, so a second one would reverse the position. In futures, a second one is safe.
//
//suite:slow
func TestCloseRepeatsNoMarginOrderThatMayHaveFilled(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "binance")
		books, scope := stub.Account("binance"), &warderv1.HaltScope{Namespace: namespace, Credential: "binance"}
		i := books.Instruments("margin")[0]
		books.SetFeeAsset(i.Quote) // a fee in the coin would need a further order
		books.SetBalance("spot", i.Base, 0)
		_, err := operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: namespace, Name: "binance", Symbols: []string{"BTC/USDT"}, Markets: []string{"margin", "futures"}, DedicatedAccount: true,
		}})
		must(t, err)
		closeWith := func(fault stubexchange.Fault, orders int, outcome string) {
			t.Helper()
			before := len(stub.Requests())
			fault.Endpoints, fault.Count = stubexchange.Orders, 1
			stub.AddFault(fault)
			operator.close(scope, outcome == "CLOSED", outcome)
			sent := slices.DeleteFunc(stub.Requests()[before:], func(r stubexchange.Request) bool { return r.Endpoint() != stubexchange.Orders })
			if len(sent) != orders {
				t.Errorf("the exchange has got %d orders, want %d", len(sent), orders)
			}
		}
		refusal := &stubexchange.PublishedError{Response: stubexchange.Response{Status: 400, Body: map[string]any{"code": -2010, "msg": "Market is closed."}}}
		timeout := &stubexchange.PublishedError{Response: stubexchange.Response{Status: 504, Body: map[string]any{"code": -1007, "msg": "Timeout."}}}
		lost, unsent := stubexchange.Fault{Failure: stubexchange.AnswerLost}, stubexchange.Fault{Failure: stubexchange.Disconnected}
		for _, c := range []struct {
			name, isolated string
			coins, left    float64
			lag            time.Duration // of the wallet
			fault          stubexchange.Fault
			orders         int
			outcome        string
		}{
			{"a lost answer", "", -0.5, 0, 3 * time.Second, lost, 1, "CLOSED"},
			{"a long position", "", 0.5, 0, 3 * time.Second, lost, 1, "CLOSED"},
			{"an isolated account", i.Symbol, -0.5, 0, 3 * time.Second, lost, 1, "CLOSED"},
			{"an unclear error", "", -0.5, 0, 3 * time.Second, stubexchange.Fault{Error: timeout, Executes: true}, 1, "CLOSED"},
			{"an answer", "", -0.5, 0, 3 * time.Second, stubexchange.Fault{}, 1, "CLOSED"},
			{"a wallet that stays behind", "", -0.5, 0, time.Minute, lost, 1, "IN_DOUBT"},
			{"a lost order", "", -0.5, -0.5, 0, unsent, 1, "IN_DOUBT"},
			{"a clear refusal", "", -0.5, 0, 0, stubexchange.Fault{Error: refusal}, 2, "CLOSED"},
		} {
			step(t, c.name, func() {
				books.Set("isolated", c.isolated)
				books.SetBalance(i.Wallet, i.Base, c.coins)
				books.SetBalance(i.Wallet, i.Quote, 40_000-100_000*c.coins)
				books.FreezeWallet(i.Wallet, c.lag)
				closeWith(c.fault, c.orders, c.outcome)
				if held := books.Holding(i); math.Abs(held-c.left) > 0.0002 {
					t.Errorf("the wallet has %g coins, want %g", held, c.left)
				}
			})
		}
		books.SetBalance(i.Wallet, i.Base, 0)
		placeByHand(t, stub, "um", engine.Order{Side: engine.Buy, Qty: 0.5})
		closeWith(unsent, 2, "CLOSED")
	})
}
