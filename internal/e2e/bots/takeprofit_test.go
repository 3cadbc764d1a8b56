package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// restTakeProfit buys for 750, and rests a sale that is not reduce-only until a reading has listed it.
func (b *ordinaryBot) restTakeProfit(dollars float64) {
	b.enterPatiently(engine.Buy, 750)
	b.poll(time.Second)
	b.submit(entering, b.Entry, engine.Sell, b.lots(dollars), 1.004)
	b.poll(10*time.Second + time.Duration(b.random.Int64N(int64(5*time.Second))))
}

func (b *ordinaryBot) fillTakeProfit() {
	b.movePrice(1.005)
	b.poll(300 * time.Millisecond)
}

//suite:slow
func TestEntryFollowsAPlainTakeProfit(t *testing.T) {
	for name, c := range map[string]struct {
		side       string
		lag, delay time.Duration // of the positions
	}{
		"other side, slow": {side: engine.Sell, delay: 2 * time.Second},
		"other side, late": {side: engine.Sell, lag: latePositions},
		"same side, slow":  {side: engine.Buy, delay: 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			whileFlat(t, func(b *ordinaryBot) {
				b.account.SetPositionLag(c.lag)
				b.disturbPositions(stubexchange.Fault{Delay: c.delay})
				for range seedtest.Size(2, 10) {
					b.restTakeProfit(750)
					qty := b.held(engine.Buy)
					b.fillTakeProfit()
					b.wantHeld(engine.Buy, 0)
					b.enterPatiently(c.side, b.instrument.Value(qty, b.usualPrice))
					b.leave(c.side)
					b.poll(30 * time.Second)
				}
				b.wantMessagesWith(0, "can only close")
			})
		})
	}
}

//suite:slow
func TestExitBesideAnOpenTakeProfitIsNeitherDelayedNorReported(t *testing.T) {
	whileFlat(t, func(b *ordinaryBot) {
		b.disturbPositions(stubexchange.Fault{Delay: 2 * time.Second})
		b.restTakeProfit(750)
		b.closeBy(unmarked(b.MarketExit), engine.Sell, b.held(engine.Buy))
		b.wantHeld(engine.Buy, 0)
		b.poll(time.Minute)
		b.wantMessagesWith(0, "can only close")
	})
}

// Bybit's answer does not say that it has trimmed an order.
//
//suite:slow
func TestOwnerHearsOfACutAfterAnUnseenTakeProfit(t *testing.T) {
	whileFlat(t, func(b *ordinaryBot) {
		b.restTakeProfit(400)
		qty := b.held(engine.Buy)
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Delay: time.Minute, For: 10 * time.Second})
		b.fillTakeProfit()
		b.wantHeld(engine.Buy, b.instrument.Value(qty-b.lots(400), b.usualPrice))
		b.place(entering, unmarked(b.MarketExit), b.newOrder(engine.Sell, qty, b.price()))
		b.wantHeld(engine.Sell, 0)
		b.poll(time.Minute)
		b.wantMessagesWith(1, "can only close")
	})
}
