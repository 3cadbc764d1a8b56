package bots_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The bot closes its position with one order, and at once opens the other side with a second one.
//
//suite:slow
func TestPositionIsFlippedInTwoOrders(t *testing.T) {
	away := map[string]float64{engine.Buy: 1.02, engine.Sell: 0.98}
	for name, c := range map[string]struct {
		lag, delay time.Duration // of the positions
		isPlain    bool          // the closing order is not reduce-only
	}{
		"late positions": {lag: 1500 * time.Millisecond},
		"slow positions": {delay: 2 * time.Second},
		"a plain exit":   {lag: 1900 * time.Millisecond, isPlain: true},
	} {
		t.Run(name, func(t *testing.T) {
			whileLong(t, func(b *ordinaryBot) {
				b.account.SetPositionLag(c.lag)
				b.disturbPositions(stubexchange.Fault{Delay: c.delay})
				exit := b.MarketExit
				if c.isPlain {
					exit = unmarked(exit)
				}
				for range seedtest.Size(6, 30) {
					side := b.otherSide()
					stop := b.submit(stopping, b.Stop, side, b.held(engine.Opposite(side)), away[side])
					b.poll(pick(b.random, 2500*time.Millisecond, 2500*time.Millisecond, 5*time.Second, 20*time.Second))
					b.submit(exiting, exit, side, b.held(engine.Opposite(side)), away[side])
					b.cancel(cmp.Or(b.CancelStop, b.Cancel), stop.ID) // the exchange may have done that
					b.turnPatiently(side, 740, time.Second)
					b.wantHeld(side, 740)
				}
			})
		})
	}
}

//suite:slow
func TestFlipIsPostponedForAtMostTenSeconds(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.inSecondSymbol(func() { b.turnTo(engine.Sell, 800) })
		b.disturbPositions(stubexchange.Fault{Delay: time.Minute})
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.98)
		if placed, mustRepeat := b.tryToTurn(engine.Sell, 500); !mustRepeat {
			b.t.Fatalf("without positions, the exchange got %+v", placed)
		}
		b.poll(7 * time.Second)
		_, reply := b.place(entering, unmarked(b.MarketExit), b.newOrder(engine.Sell, b.lots(500), b.price()))
		if strings.Contains(reply.body, "cannot confirm") || b.account.Holding(b.instrument) != 0 {
			b.t.Fatalf("the position is %v after %+v", b.account.Holding(b.instrument), reply)
		}
	})
}

// Bybit and OKX do not say in their answers how much of an order they have filled.
//
//suite:slow
func TestRestOfAPartlyFilledExitDoesNotWaitLikeAFlip(t *testing.T) {
	whileLong(t, func(b *ordinaryBot) {
		b.inSecondSymbol(func() { b.turnTo(engine.Sell, 900) })
		b.disturbPositions(stubexchange.Fault{Delay: time.Minute})
		b.account.SetDepth(b.lots(200))
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.98)
		b.wantHeld(engine.Buy, 300)
		b.account.SetDepth(0)
		took := timeOf(func() { b.tryToTurn(engine.Sell, 0) })
		if took > 1600*time.Millisecond+3*farAway || b.account.Holding(b.instrument) != 0 { // it may need a new connection
			b.t.Fatalf("after %s, the position is %v", took, b.account.Holding(b.instrument))
		}
	})
}
