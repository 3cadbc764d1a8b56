package bots_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// whileLongAtBybit runs a test with a long position of 750. Bybit takes no attached stop in an order that is reduce-only.
func whileLongAtBybit(t *testing.T, test func(*ordinaryBot)) {
	t.Parallel()
	withDistantBot(t, twinMarketNamed(t, "bybit-futures"), farAway, func(b *ordinaryBot) {
		b.turnTo(engine.Buy, 750)
		b.poll(2 * time.Minute)
		test(b)
	})
}

func (b *ordinaryBot) turnShortWithStop(dollars float64) botReply {
	params := maps.Clone(unmarked(b.MarketExit).Params.(map[string]any))
	params["stopLoss"] = "$stop"
	o := b.newOrder(engine.Sell, b.held(engine.Buy)+b.lots(dollars), b.price())
	o.stop = 1.03 * o.price
	_, reply := b.place(entering, &call{b.MarketExit.At, params}, o)
	return reply
}

//suite:slow
func TestPositionIsReversedWithAnAttachedStop(t *testing.T) {
	whileLongAtBybit(t, func(b *ordinaryBot) {
		b.turnShortWithStop(750)
		b.wantHeld(engine.Sell, 750)
		if open := b.open(); len(open) != 1 || open[0].Side != engine.Buy {
			b.t.Errorf("the open orders are %+v, want the stop", open)
		}
		b.wantNoRoom(engine.Sell, 400)
		b.wantMessagesWith(0, "refused-exit")
	})
}

//suite:slow
func TestOwnerHearsOfARefusedReversalWithAnAttachedStop(t *testing.T) {
	whileLongAtBybit(t, func(b *ordinaryBot) {
		if reply := b.turnShortWithStop(1050); !strings.Contains(reply.body, "close the position first") {
			b.t.Errorf("the order got %+v", reply)
		}
		b.wantHeld(engine.Buy, 750)
		b.poll(time.Minute)
		b.wantMessages([]string{"refused-exit", "close the position first"})
	})
}

//suite:slow
func TestReversalWithAnAttachedStopWaitsForPositions(t *testing.T) {
	whileLongAtBybit(t, func(b *ordinaryBot) {
		end := b.disturbPositions(stubexchange.Fault{Failure: stubexchange.Busy})
		if reply := b.turnShortWithStop(750); !reply.isTemporary() || strings.Contains(reply.body, "only closes") {
			b.t.Errorf("the order got %+v", reply)
		}
		end()
		b.poll(2 * time.Second)
		b.turnShortWithStop(750)
		b.wantHeld(engine.Sell, 750)
	})
}
