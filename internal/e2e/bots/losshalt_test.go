package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

//suite:slow
func TestLossHaltCancelsAPlainStopWhenItsPositionEnds(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.limitLoss(false)
		b.bid(400, 1.001)
		b.submit(stopping, unmarked(b.Stop), engine.Sell, b.held(engine.Buy), 0.7)
		b.movePrice(0.9)
		time.Sleep(4 * time.Minute)
		kept := len(b.open())
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		time.Sleep(time.Minute + roundTime)
		if kept != 1 || len(b.open()) != 0 {
			b.t.Fatalf("the position had %d stops, and has left %+v", kept, b.open())
		}
	})
}
