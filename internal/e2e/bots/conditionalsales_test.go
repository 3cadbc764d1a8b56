package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// These exits have endpoints and lists of their own. The bot moves one, and it fills beside the owner's coins.
//
//suite:slow
func TestPairsAndConditionalSalesAreCounted(t *testing.T) {
	t.Parallel()
	cancelPair := &call{"POST /openApi/spot/v1/oco/cancel", map[string]any{"orderId": "$id"}}
	cancelConditional := &call{"POST /v2/algo-orders/cancellation", map[string]any{"clientOrderIds": []any{"$old_client_id"}}}
	for _, c := range sample(t, []struct {
		name, exchange, kind string
		cancellation         *call
		move                 float64
	}{
		{"stop of a pair", "bingx", "pair", cancelPair, 0.935},
		{"profit of a pair", "bingx", "pair", cancelPair, 1.04},
		{"conditional at the market", "htx", "market-stop", cancelConditional, 0.935},
		{"conditional with a limit", "htx", "conditional", cancelConditional, 0.935},
	}) {
		t.Run(c.name, func(t *testing.T) {
			inMarkets(t, at(c.exchange), func(t *testing.T, w *twin) {
				w.giveCoins(20 * budget)
				request, before := exitKinds(t, w.twinMarket)[c.kind], w.account.Holding(w.instrument)
				place := func() engine.Order {
					time.Sleep(3 * time.Second)
					o := w.sale(1)
					o.stop, o.stopLimit, o.profit = 0.94*o.market, 0.93*o.market, 1.03*o.market // the stop is beyond the price collar
					return w.mustPlace(stopping, request, o)
				}
				first := place()
				time.Sleep(time.Minute)
				w.mustRefuse("a second sale of the coins", w.Exit, w.sale(1))
				if !w.cancel(c.cancellation, first.ID) {
					t.Fatal(w.failures)
				}
				place()
				w.movePrice(c.move)
				time.Sleep(time.Minute)
				if sold := before - w.account.Holding(w.instrument); sold < 0.99*w.amount {
					t.Fatalf("the exit has sold only %v", sold)
				}
				w.mustRefuse("a sale after the fill", w.Exit, w.sale(1))
				w.mustTrade(engine.Buy, w.quantityFor(0.9*budget)) // no coins count any more
			})
		})
	}
}
