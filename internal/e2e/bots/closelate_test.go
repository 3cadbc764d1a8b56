package bots_test

import (
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/trading/closing"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

//suite:slow
func TestCloseWithLatePositions(t *testing.T) {
	t.Parallel()
	const lag = 8 * time.Second
	cases := map[string]closingHistory{
		"plain":        {lag: lag},
		"longest-lag":  {lag: 119 * time.Second, exits: []string{"stop"}, pause: 15 * time.Second},
		"lost-answer":  {lag: 3 * lag, losesAnswer: true},
		"another-node": {lag: 3 * lag, hasCluster: true, usesAnotherNode: true},
		"shown-less":   {lag: 3 * lag, entersTwice: true},
		"only-loss":    {lag: 3 * lag, hasOnlyLossLimit: true},
		"for-loss":     {lag: 3 * lag, isForLoss: true},
	}
	for name, h := range quick(t, cases, "plain") {
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-futures", "bybit-futures"), func(t *testing.T, m *twinMarket) { h.run(t, m) })
		})
	}
}

func TestCloseKeepsThePlainTakeProfitOfALatePosition(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	for name, h := range map[string]closingHistory{
		"only-loss":                   {hasOnlyLossLimit: true},
		"only-loss-slow-history":      {hasOnlyLossLimit: true, historyFault: stubexchange.Fault{Delay: 700 * time.Millisecond}},
		"position-limit":              {},
		"position-limit-slow-history": {historyFault: stubexchange.Fault{Delay: 2 * time.Second}},
		"position-limit-no-history":   {historyFault: stubexchange.Fault{Failure: stubexchange.Busy}},
	} {
		h.lag, h.exits = 119*time.Second, []string{"limit-profit"}
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-futures", "bybit-futures"), func(t *testing.T, m *twinMarket) {
				h.run(t, m.as(hummingbot))
			})
		})
	}
}

func TestCloseKeepsTheStopOfALatePositionWhileTheHistoryFails(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	for name, hasOnlyLossLimit := range map[string]bool{"only-loss": true, "position-limit": false} {
		h := closingHistory{lag: time.Minute, hasOnlyLossLimit: hasOnlyLossLimit, exits: []string{"stop"}, pause: time.Second}
		h.historyFault.Failure = stubexchange.Busy
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-futures", "bybit-futures", "okx-futures"), func(t *testing.T, m *twinMarket) { h.run(t, m) })
		})
	}
}

// The leader takes over while Bitget still shows the closed position. A part of its second reading of the positions fails.
func TestCloseRaisesNoAlertForAPositionThatItHasClosed(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	inClosingMarkets(t, titled("bitget-futures"), func(t *testing.T, m *twinMarket) {
		closingHistory{lag: 30 * time.Second, pause: 15 * time.Second, exits: []string{"limit-profit"}}.run(t, m.as(hummingbot))
	})
}

// In the latest fills, a plain exit looks like a short position, and the next entry like its take-profit.
func TestCloseCancelsTheEntryAfterAPlainExit(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	for _, age := range []time.Duration{time.Second, 107 * time.Second} { // the second exit leaves the latest fills during the run
		t.Run(age.String(), func(t *testing.T) {
			inClosingMarkets(t, titled("binance-futures"), func(t *testing.T, m *twinMarket) {
				b := closingHistory{hasOnlyLossLimit: true, pause: 200 * time.Second}.enter(t, m)
				b.exit(unmarked(m.Exit))
				b.mustPlace(entering, m.Entry, b.newOrder(engine.Buy, b.size, 0.97*b.account.Price(b.instrument)))
				time.Sleep(age)
				b.disturbHistory(stubexchange.Fault{Delay: 700 * time.Millisecond})
				_, err := b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
				must(t, err)
				b.awaitClosed(t, 0)
			})
		})
	}
}

// awaitClosed waits until the position and all orders are gone.
func (b *protectedBot) awaitClosed(t *testing.T, limit time.Duration) {
	t.Helper()
	for began := time.Now(); !b.isDust(b.held()) || len(b.account.Open(engine.Filter{})) > 0; time.Sleep(time.Second) {
		if time.Since(began) > limit {
			t.Fatalf("%g are left%s", b.held(), b.describeOrders())
		}
	}
}

func TestCloseKnowsALateFillWithoutTheHistory(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	inClosingMarkets(t, titled("binance-futures"), func(t *testing.T, m *twinMarket) {
		b := closingHistory{lag: 30 * time.Second, exits: []string{"stop"}}.enter(t, m)
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "allOrders", Failure: stubexchange.Busy})
		b.close(scopeOfBot(), false, "IN_DOUBT", "stay open", "goes on closing")
		b.awaitClosed(t, 3*time.Minute)
	})
}

func TestCloseWithALateLongAndShort(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	for name, hasOnlyLossLimit := range map[string]bool{"only-loss": true, "position-limit": false} {
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-futures"), func(t *testing.T, m *twinMarket) {
				b := closingHistory{lag: 30 * time.Second, hasOnlyLossLimit: hasOnlyLossLimit}.enter(t, m.as(passivbot))
				short := &call{b.MarketExit.At, mapLeaves(b.MarketExit.Params, nil, func(_ []string, value any) any {
					if value == "LONG" {
						return "SHORT"
					}
					return value
				})}
				b.mustPlace(entering, short, b.newOrder(engine.Sell, b.size, 0))
				b.close(scopeOfBot(), false, "IN_DOUBT")
				time.Sleep(90 * time.Second)
				if left := b.account.Positions(); len(left) > 0 {
					t.Errorf("%+v are left", left)
				}
			})
		})
	}
}

func TestCloseDoubtsAnEmptyAnswer(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	for _, exits := range [][]string{nil, {"stop"}} {
		inClosingMarkets(t, titled("binance-futures"), func(t *testing.T, m *twinMarket) {
			b := closingHistory{exits: exits, hasOnlyLossLimit: exits != nil, pause: 130 * time.Second}.enter(t, m)
			empty := &stubexchange.PublishedError{Response: stubexchange.Response{Status: 200, Body: []any{}}}
			b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "positionRisk", Error: empty, For: 5 * time.Second})
			b.close(scopeOfBot(), true)
			b.awaitClosed(t, 0)
		})
	}
}

func TestCloseWithALateBalance(t *testing.T) {
	longFormOf(t, TestCloseWithLatePositions)
	inClosingMarkets(t, titled("binance-spot", "okx-spot"), func(t *testing.T, m *twinMarket) {
		b := startProtectedBot(t, newTwin(t, m), 1, true)
		b.account.FreezeWallet(b.instrument.Wallet, 8*time.Second)
		b.enter()
		b.placeExits(t, "stop")
		b.close(scopeOfBot(), false, "IN_DOUBT", "stay open", "goes on closing")
		b.awaitClosed(t, time.Minute)
	})
}

//suite:slow
func TestCloseAfterARoundTrip(t *testing.T) {
	t.Parallel()
	cases := map[string]closingHistory{
		"unseen": {lag: 8 * time.Second}, "still-shown": {lag: 8 * time.Second, pause: 15 * time.Second},
		"only-loss": {hasOnlyLossLimit: true}, "plain-exit": {}, "plain-exit-later": {pause: 15 * time.Second},
	}
	for name, h := range quick(t, cases, "unseen") {
		t.Run(name, func(t *testing.T) {
			selects := (*twinMarket).isFutures
			if strings.HasPrefix(name, "plain") {
				selects = titled("binance-futures", "bybit-futures")
			}
			inClosingMarkets(t, selects, func(t *testing.T, m *twinMarket) {
				b, exit := h.enter(t, m), m.Exit
				if strings.HasPrefix(name, "plain") {
					exit = unmarked(exit)
				}
				b.exit(exit)
				b.awaitClosed(t, 0)
				b.close(scopeOfBot(), true)
			})
		})
	}
}

//suite:slow
func TestCloseIsFinishedAfterACrash(t *testing.T) {
	t.Parallel()
	cases := map[string]closingHistory{"restart": {}, "another-node": {hasCluster: true}, "dedicated": {isDedicated: true}, "for-loss": {isForLoss: true}}
	for name, h := range quick(t, cases, "restart") {
		h.exits, h.crashIn, h.crashAt, h.isExecuted = []string{"stop"}, stubexchange.Cancellations, 1, true
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-spot"), func(t *testing.T, m *twinMarket) {
				if end := h.run(t, m); end != "closed despite a crash" {
					t.Errorf("the position is %s", end)
				}
			})
		})
	}
}

func TestAPlanWithoutItsHaltOnlyTells(t *testing.T) {
	t.Parallel()
	cases := map[string]func(*testing.T, *protectedBot){
		"resume": func(t *testing.T, b *protectedBot) { b.resumeAll(t) },
		"another-halt": func(t *testing.T, b *protectedBot) {
			b.resumeAll(t)
			_, err := b.risk().HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scopeOfBot(), Reason: "distrust"})
			must(t, err)
		},
		"restore": func(t *testing.T, b *protectedBot) {
			must(t, b.node.members[0].core.Load().DB.Update(t.Context(), closing.NoteRestore))
		},
	}
	for name, happen := range quick(t, cases, "another-halt") {
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-spot"), func(t *testing.T, m *twinMarket) {
				b := closingHistory{exits: []string{"stop"}}.enter(t, m)
				crashed := b.crashAtRequest(1, stubexchange.Cancellations, true)
				go func() { _, _ = b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}) }() // the node dies
				<-crashed
				b.replaceCrashedNode()
				happen(t, b)
				time.Sleep(20 * time.Second)
				b.expectLostStop("with the trigger", "does not try again")
				if b.held() != b.size {
					t.Errorf("%g of %g are left", b.held(), b.size)
				}
			})
		})
	}
}

func TestCloseNeedsNoStoredPlan(t *testing.T) {
	longFormOf(t, TestRootClosesWithoutQuorum)
	inClosingMarkets(t, titled("binance-futures"), func(t *testing.T, m *twinMarket) {
		b := closingHistory{exits: []string{"stop"}, pause: 10 * time.Second}.enter(t, m)
		_, err := b.risk().HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scopeOfBot(), Reason: "distrust"})
		must(t, err)
		b.node.members[0].storesNothing.Store(true)
		b.close(scopeOfBot(), true)
		b.awaitClosed(t, 0)
	})
}

// A second purchase would turn the debt into a long position.
func TestAPlanWaitsForItsEarlierOrderInMargin(t *testing.T) {
	longFormOf(t, TestCloseIsFinishedAfterACrash)
	for name, kind := range map[string]stubexchange.Endpoints{"before": stubexchange.Cancellations, "after": stubexchange.Orders} {
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("binance-spot"), func(t *testing.T, m *twinMarket) {
				b := startProtectedBot(t, newTwin(t, m), 1, false)
				b.changeLimit(func(l *warderv1.TradingLimit) {
					*l = warderv1.TradingLimit{Namespace: namespace, Name: "bot", Symbols: []string{"BTC/USDT"}, Markets: []string{"margin"}}
				})
				i := b.account.Instruments("margin")[0]
				b.account.SetBalance(i.Wallet, i.Base, -0.5)
				b.account.Rest(engine.Order{Instrument: i, List: "cross", Side: engine.Buy, Qty: 0.5, Trigger: 55000, Extra: map[string]string{"type": "STOP_LOSS"}})
				b.account.FreezeWallet(i.Wallet, time.Minute)
				crashed := b.crashAtRequest(1, kind, true)
				go func() { _, _ = b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}) }() // the node dies
				<-crashed
				b.replaceCrashedNode()
				time.Sleep(30 * time.Second)
				b.expectLostStop("with the trigger 55000", "keeps trying")
				time.Sleep(4 * time.Minute)
				if held := b.account.Holding(i); held < -0.001 || held > 0.001 {
					t.Errorf("the wallet has %g coins%s", held, b.describeOrders())
				}
			})
		})
	}
}
