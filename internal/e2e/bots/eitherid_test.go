package bots_test

import (
	"maps"
	"math"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/internal/testkit/stubexchange/engine"
)

// restNamedBid places a bid with a client ID, some per cent below the market.
func (w *twin) restNamedBid(id string, value, below float64) engine.Order {
	return w.mustPlace(bidding, w.withClientID(w.Entry, id), w.bid(value, below))
}

// withEitherID runs a test twice in some markets. named returns a request that names the order "mine" by one of its IDs.
func withEitherID(t *testing.T, markets func(*twinMarket) bool, test func(t *testing.T, w *twin, named func(*call) *call)) {
	t.Parallel()
	t.Run("exchange's ID", func(t *testing.T) {
		inMarkets(t, markets, func(t *testing.T, w *twin) { test(t, w, func(c *call) *call { return c }) })
	})
	t.Run("client ID", func(t *testing.T) {
		inMarkets(t, markets, func(t *testing.T, w *twin) { test(t, w, func(c *call) *call { return w.withClientID(c, "mine") }) })
	})
}

//suite:slow
func TestEntryIsAmendedByEitherID(t *testing.T) {
	withEitherID(t, titled("bybit-futures", "okx-futures", "binance-futures"), func(t *testing.T, w *twin, named func(*call) *call) {
		var bid engine.Order
		amend := func(value, below float64, passes bool) {
			t.Helper()
			change := w.bid(value, below)
			change.existing = bid
			reply := w.send(named(w.Amend), change)
			now, _ := w.account.Find(engine.Filter{ID: bid.ID})
			if hasMoved := math.Abs(now.Price/change.price-1) < 1e-4; hasMoved != passes || (reply.outcome == gateway.Answered) != passes {
				t.Fatalf("the change to %g has got %+v, and the order is %+v", value, reply, now)
			}
		}
		bid = w.restNamedBid("mine", 600, 0.02)
		amend(600, 0.025, true)
		w.cancel(w.Cancel, bid.ID)
		bid = w.restNamedBid("mine", 300, 0.02) // the client ID passes to a new order
		amend(300, 0.025, true)
		time.Sleep(20 * time.Second)
		amend(1600, 0.02, false)
		w.haltEntries()
		amend(300, 0.01, false)
		amend(300, 0.03, true)
	})
}

//suite:slow
func TestStopOfARestingEntryIsTightenedByEitherID(t *testing.T) {
	withEitherID(t, titled("bybit-futures"), func(t *testing.T, w *twin, named func(*call) *call) {
		entry := w.withClientID(w.Entry, "mine")
		entry.Params.(map[string]any)["stopLoss"] = "$stop"
		o := w.bid(700, 0.02)
		o.stop = 0.95 * o.price
		o.existing = w.mustPlace(bidding, entry, o)
		params := maps.Clone(w.Cancel.Params.(map[string]any))
		params["stopLoss"] = "$stop"
		for _, pause := range []time.Duration{0, time.Second, 20 * time.Second} {
			time.Sleep(pause)
			o.stop *= 1.01
			reply := w.send(named(&call{w.Amend.At, params}), o)
			if reply.outcome != gateway.Answered || !strings.Contains(reply.body, `"retCode":0`) {
				t.Fatalf("after %s, the change has got %+v", pause, reply)
			}
		}
		w.haltEntries()
		if reply := w.send(named(&call{w.Amend.At, params}), o); !strings.Contains(reply.body, "cancel the entry") {
			t.Errorf("under a halt, the change has got %+v", reply)
		}
	})
}

// Each amendment of an entry passes, or its refusal names another way.
//
//suite:slow
func TestRefusedAmendmentOfAnEntryNamesAnotherWay(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.isFutures() && m.Amend != nil }, func(t *testing.T, w *twin) {
		change := w.bid(300, 0.03)
		change.existing = w.mustPlace(bidding, w.Entry, w.bid(300, 0.02))
		for range 2 {
			reply := w.send(w.Amend, change)
			if reply.outcome != gateway.Answered && !strings.Contains(reply.body, "cancel the order and place a new one") {
				t.Errorf("got %+v", reply)
			}
			change.existing.ID += 1000 // no list shows that order
		}
	})
}
