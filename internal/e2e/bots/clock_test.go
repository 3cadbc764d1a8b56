package bots_test

import (
	"testing"
	"time"
)

func TestBotTradesThroughANodeWhoseClockIsBehind(t *testing.T) {
	forClosingMarkets(t, func(*twinMarket) bool { return true }, func(t *testing.T, w *twin) {
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		w.node.stop()
		w.node.clockError.Store(int64(-10 * time.Second))
		w.node.start()
		time.Sleep(roundTime)
		if w.trade(enter); w.amount == 0 {
			t.Fatalf("the bot could not enter: %q", w.failures)
		}
		if w.trade(exitAtMarket); w.amount > 0 {
			t.Errorf("the bot could not get out: %q", w.failures)
		}
	})
}

// The node has a quorum, but no two clocks agree.
//
//suite:slow
func TestBotSellsAtANodeWithoutAConfirmedTime(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.stop()
		w.node.clockError.Store(int64(25 * time.Hour))
		w.node.startFirst(2)
		if w.trade(exitAtMarket); w.amount > 0 {
			t.Errorf("the bot could not get out: %q", w.failures)
		}
		if left := w.account.Holding(w.instrument) - ownersCoins; left > c.stop.Qty/100 {
			t.Errorf("%g coins are left", left)
		}
	})
}
