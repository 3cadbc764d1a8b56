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
