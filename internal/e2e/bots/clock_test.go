package bots_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/config"
	"warder/internal/stubexchange/engine"
)

func TestBotTradesThroughANodeWhoseClockIsBehind(t *testing.T) {
	f := newFixture(t)
	f.prepare = func(_ *config.Config, p *daemon.Program) {
		p.Clock = func() time.Time { return time.Now().Add(-10 * time.Second) }
	}
	f.startNode(t)
	time.Sleep(2 * time.Second) // a new leader refuses a request to Hyperliquid that may be older than its election
	f.forEachExchange(t, func(t *testing.T, e *exchange) {
		s := f.newSession(t, e, rand.New(rand.NewPCG(1, 1)), environment{})
		s.setLimit(s.defaultLimit())
		instrument := s.allowedInstruments()[0]
		for _, side := range []string{engine.Buy, engine.Sell} {
			value := map[string]float64{engine.Buy: 600, engine.Sell: 300}[side]
			if a := s.send(s.plainRequest(instrument, side, value, -0.001)); !a.isAdmitted() || len(s.account.Fills(engine.Filter{})) == 0 {
				t.Fatalf("%s: got %+v", side, a)
			}
		}
	})
}

// The node has a quorum, but no two clocks agree.
func TestBotSellsAtANodeWithoutAConfirmedTime(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 3, false)
		w.node.stop()
		w.node.clockError.Store(int64(25 * time.Hour))
		w.node.members = 2
		w.node.start()
		if w.trade(exitAtMarket); w.amount > 0 {
			t.Errorf("the bot could not get out: %q", w.failures)
		}
		if left := w.account.Holding(w.instrument) - ownersCoins; left > c.stop.Qty/100 {
			t.Errorf("%g coins are left", left)
		}
	})
}
