package bots_test

import (
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// haltForLoss lets the bot place some orders, and then close a trade with more than its limit of loss. The price falls by 9 %.
func (b *ordinaryBot) haltForLoss(place func()) {
	b.limitLoss(false)
	b.bid(400, 1.001)
	place()
	time.Sleep(3 * time.Minute)
	b.movePrice(0.91)
	b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
}

func TestEntryThatFillsDuringALossHaltKeepsItsStop(t *testing.T) {
	stopEntry := func(b *ordinaryBot) { b.submit(entering, b.stopEntry(), engine.Buy, b.lots(400), 1.02) }
	for name, c := range map[string]struct {
		markets string
		enter   func(*ordinaryBot)
		move    float64 // fills the entry
		isMoved bool    // the entry is newer than its stop
	}{
		"bid":              {"futures", func(b *ordinaryBot) { b.bid(400, 0.88) }, 0.96, false},
		"stop entry":       {"binance-futures", stopEntry, 1.125, false},
		"moved stop entry": {"binance-futures", stopEntry, 1.125, true},
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, c.markets, func(b *ordinaryBot) {
				var stop engine.Order
				b.haltForLoss(func() {
					c.enter(b)
					stop = b.submit(stopping, unmarked(b.Stop), engine.Sell, b.lots(400), 0.75)
					if c.isMoved {
						time.Sleep(2 * time.Second)
						b.cancelOrder(b.open()[0])
						c.enter(b)
					}
				})
				fill := sync.OnceFunc(func() { b.movePrice(c.move) })
				b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
					if r.Endpoint() == stubexchange.Cancellations {
						fill()
					}
					return nil
				}
				time.Sleep(4 * time.Minute)
				b.wantHeld(engine.Buy, 400)
				if open := b.open(); len(open) != 1 || open[0].ID != stop.ID {
					b.t.Fatalf("want only the stop, got %+v", open)
				}
			})
		})
	}
}

func TestLossHaltCancelsAStopOnceItsEntryIsGone(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			for range 3 {
				b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.8)
				b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.1)
			}
			b.bid(100, 0.88)
		})
		b.awaitReading()
		time.Sleep(time.Minute)
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
	})
}

func TestLossHaltCancelsTheFartherStopSoonAfterTheNearerOne(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.8)
			b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.1)
		})
		for i := 0; i < 60 && len(b.open()) == 2; i++ {
			time.Sleep(time.Second)
		}
		if open := b.open(); len(open) != 1 || open[0].Side != engine.Buy {
			b.t.Fatalf("want the stop that is nearer to the price cancelled first, got %+v", open)
		}
		time.Sleep(12 * time.Second)
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
	})
}

func TestLossHaltCancelsStopsWhileThePriceCrossesTheirMiddle(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.haltForLoss(func() {
			b.submit(entering, b.stopEntry(), engine.Sell, b.lots(100), 0.81)
			b.submit(entering, b.stopEntry(), engine.Buy, b.lots(100), 1.01)
		})
		b.movePrice(1.005)
		for i := range 12 {
			time.Sleep(5 * time.Second)
			b.movePrice([]float64{0.99, 1 / 0.99}[i%2])
		}
		if open := b.open(); len(open) > 0 {
			b.t.Fatalf("these orders can still open a position: %+v", open)
		}
	})
}
