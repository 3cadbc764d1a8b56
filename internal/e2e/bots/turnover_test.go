package bots_test

import (
	"math"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

func (b *ordinaryBot) limitTurnover(dollars float64) {
	b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.Rates = valuePerDay(dollars) })
}

// wantTurnoverLeft checks what is left of the day's turnover, to about one contract. The position limit must have room for that.
func (b *ordinaryBot) wantTurnoverLeft(dollars float64) {
	b.t.Helper()
	time.Sleep(15 * time.Second) // a used turnover causes a read only now and then
	placed, reply := b.place(entering, b.Entry, b.newOrder(engine.Buy, b.lots(dollars+120), 0.99*b.price()))
	if placed.ID != 0 || !strings.Contains(reply.body, "value per day") {
		b.t.Fatalf("an entry beyond the turnover got %s", reply.body)
	}
	b.bid(0.9*dollars, 0.99)
	b.wantAllPassed()
}

// amendBid changes the only open order, and fails if that does not pass.
func (b *ordinaryBot) amendBid(qty, share float64) {
	b.t.Helper()
	o := b.newOrder(engine.Buy, qty, share*b.price())
	o.existing = b.open()[0]
	if reply := b.send(unmarked(b.Amend), o); math.Abs(b.open()[0].Price/o.price-1) > 1e-4 {
		b.t.Fatalf("the amendment to %v times the price got %s", share, reply.body)
	}
}

//suite:slow
func TestCancelledStopEntryReturnsItsTurnoverOnce(t *testing.T) {
	inLimitedMarkets(t, "binance|futures", func(b *ordinaryBot) {
		b.limitTurnover(1100)
		side := b.breakoutSides()[0]
		share := map[string]float64{engine.Buy: 1.01, engine.Sell: 0.99}[side]
		for candle := range 6 {
			stop := b.submit(entering, b.stopEntry(), side, b.lots(600), share)
			b.wantAllPassed()
			time.Sleep(time.Minute)
			if candle%2 == 0 {
				b.cancelOrder(stop)
			} else { // no response names the stop, as after "cancel all"
				b.account.Cancel(engine.Filter{})
			}
			b.cancelOrder(stop)
		}
		stop := b.submit(entering, b.stopEntry(), side, b.lots(600), share)
		b.movePrice(share * math.Sqrt(share))
		b.cancelOrder(stop) // too late
		b.wantHeld(side, 600)
		b.submit(exiting, b.MarketExit, engine.Opposite(side), b.held(side), 1/(share*share))
		time.Sleep(5 * time.Minute)
		b.wantTurnoverLeft(490)
	})
}

//suite:slow
func TestAmendmentUsesOnlyItsIncreaseOfTheTurnover(t *testing.T) {
	inLimitedMarkets(t, "(binance|bybit|okx|gate)-futures", func(b *ordinaryBot) {
		b.limitTurnover(1000)
		b.bid(600, 0.97)
		for i := range 40 {
			time.Sleep(2 * time.Second)
			b.amendBid(b.lots(600+200*float64(i%2)), 0.971+0.0005*float64(i))
		}
		b.cancelAll()
		time.Sleep(5 * time.Minute)

		b.bid(300, 0.97)
		b.amendBid(b.lots(600), 0.999)
		b.movePrice(0.998)
		b.wantHeld(engine.Buy, 600)
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		time.Sleep(5 * time.Minute)
		b.wantTurnoverLeft(400)
	})
}

// This exchange cancels the old order, and places a new one.
func TestReplacedBidReturnsItsTurnover(t *testing.T) {
	inLimitedMarkets(t, "hyperliquid-futures", func(b *ordinaryBot) {
		b.limitTurnover(850)
		b.bid(400, 0.97)
		for i := range 6 {
			time.Sleep(time.Minute)
			b.amendBid(b.lots(400), 0.971+0.001*float64(i))
		}
		time.Sleep(5 * time.Minute)
		b.wantTurnoverLeft(460)
	})
}
