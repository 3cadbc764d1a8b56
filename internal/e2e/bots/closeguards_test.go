package bots_test

import (
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

//suite:slow
func TestRootClosesWithAWrongClock(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.clockError.Store(int64(3 * time.Hour))
		root := w.node.rootOperator()
		root.close(scopeOfBot(), true)
		c.check("with a wrong clock", 0, ownersCoins, 0)
	})
}

//suite:slow
func TestCloseOfANamespaceObeysThePoliciesOfItsCredentials(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		c, all := enterWithStop(t, w, 1, false), &warderv1.HaltScope{Namespace: namespace}
		c.expect(&warderv1.ClosePositionsRequest{Scope: all, DryRun: true}, true, "PLANNED")
		w.node.putPolicy(namespace, "keep-out", `forbid (principal is Operator, action, resource == Credential::"trading/bot");`)
		time.Sleep(time.Second)
		for _, scope := range []*warderv1.HaltScope{scopeOfBot(), all} {
			if _, err := c.call(&warderv1.ClosePositionsRequest{Scope: scope}); connect.CodeOf(err) != connect.CodePermissionDenied {
				t.Errorf("%v: got %v", scope, err)
			}
		}
		c.check("after refusals", c.stop.Qty, 0, 2)
	})
}

// Only the balance says how many coins a dedicated account has.
func TestCloseKeepsTheStopOfCoinsThatItCannotCount(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c, second := enterWithStop(t, w, 1, true), w.secondInstrument()
		price := w.account.Price(second)
		w.account.SetBalance(second.Wallet, second.Base, 0.1)
		stop := w.account.Rest(engine.Order{Instrument: second, Side: engine.Sell, Qty: 0.1, Trigger: 0.9 * price, Price: 0.8 * price})
		noBalances := stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "/api/v3/account", Failure: stubexchange.Busy}
		end := w.stub.AddFault(noBalances)
		c.close(scopeOfBot(), false, "cannot read the balance")
		if o, _ := w.account.Find(engine.Filter{ID: stop.ID}); !o.IsOpen() {
			t.Fatalf("%g coins have lost their stop", w.account.Holding(second))
		}
		end()

		afterCancellation(w, noBalances)
		c.close(scopeOfBot(), true)
		if left := w.account.Holding(second); left != 0 {
			t.Errorf("%g coins are left without a stop", left)
		}
	})
}

// afterCancellation starts a fault with the next cancellation.
func afterCancellation(w *twin, fault stubexchange.Fault) {
	var hasBegun atomic.Bool
	w.stub.Intercept = func(r *stubexchange.Request) bool {
		if r.Endpoint() == stubexchange.Cancellations && !hasBegun.Swap(true) {
			w.stub.AddFault(fault)
		}
		return true
	}
}

//suite:slow
func TestClosePutsAStopBackWhoseCancellationItCouldNotConfirm(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		for _, bid := range w.account.Open(engine.Filter{Match: func(o engine.Order) bool { return o.Side == engine.Buy }}) {
			w.cancel(w.Cancel, bid.ID)
		}
		afterCancellation(w, stubexchange.Fault{Endpoints: stubexchange.Reads | stubexchange.Orders, Failure: stubexchange.Busy, For: 30 * time.Second})
		c.close(scopeOfBot(), false)
		time.Sleep(4 * time.Minute)
		c.checkStopIsOpen("after the exchange's outage")
	})
}

//suite:slow
func TestCloseKeepsTheStopOfAnUnconfirmedPurchase(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		c.close(scopeOfBot(), true)
		_, err := c.risk().ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: scopeOfBot()})
		must(t, err)
		time.Sleep(time.Minute)
		w.amount, w.stopID = 0, 0
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		for _, path := range []string{"/api/v3/order", "/api/v3/allOrders"} {
			w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: path, Failure: stubexchange.Busy})
		}
		w.trade(enter)
		w.trade(hold)
		if c.stop, _ = w.account.Find(engine.Filter{ID: w.stopID}); w.stopID == 0 {
			t.Fatalf("the bot has no stop: %q", w.failures)
		}
		c.close(scopeOfBot(), false)
		c.checkStopIsOpen("while the purchase is in doubt")
	})
}

func TestCloseOfACredentialKeepsToTheLimitsOfItsBots(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "binance")
		books := stub.Account("binance")
		for _, name := range []string{"BTCUSDT", "ETHUSDT"} {
			i, err := books.Instrument("um", name)
			must(t, err)
			_, err = books.Place(engine.Order{Instrument: i, Side: engine.Buy, Qty: 1})
			must(t, err)
			books.Rest(engine.Order{Instrument: i, Side: engine.Buy, Qty: 1, Price: books.Price(i) / 2})
		}
		closeWith := func(symbol, market string, left int) {
			t.Helper()
			limit := &warderv1.TradingLimit{Namespace: namespace, Name: "binance", Identity: botIdentity(), Symbols: []string{symbol}, Markets: []string{market}}
			_, err := operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: limit})
			must(t, err)
			operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: "binance"}, true)
			if positions, open := books.Positions(), books.Open(engine.Filter{}); len(positions) != left || len(open) != left || open[left-1].Symbol != "ETHUSDT" {
				t.Errorf("with a limit for %s, %+v and %+v are left", market, positions, open)
			}
		}
		closeWith("ETHUSDT", "spot", 2)
		closeWith("BTCUSDT", "futures", 1)
	})
}
