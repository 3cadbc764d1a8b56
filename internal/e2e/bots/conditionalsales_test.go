package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// BingX's OCO sales have an endpoint and a list of their own. The bot moves one, and it fills beside the owner's coins.
//
//suite:slow
func TestPairsAtBingXAreCounted(t *testing.T) {
	t.Parallel()
	cancelPair := &call{"POST /openApi/spot/v1/oco/cancel", map[string]any{"orderId": "$id"}}
	for _, c := range sample(t, []struct {
		name string
		move float64
	}{{"stop", 0.935}, {"profit", 1.04}}) {
		t.Run(c.name, func(t *testing.T) {
			inMarkets(t, at("bingx"), func(t *testing.T, w *twin) {
				w.giveCoins(20 * budget)
				request, before := exitKinds(t, w.twinMarket)["pair"], w.account.Holding(w.instrument)
				place := func() engine.Order {
					time.Sleep(3 * time.Second)
					o := w.sale(1)
					o.stop, o.stopLimit, o.profit = 0.94*o.market, 0.93*o.market, 1.03*o.market // the stop is beyond the price collar
					return w.mustPlace(stopping, request, o)
				}
				first := place()
				time.Sleep(time.Minute)
				w.mustRefuse("a second sale of the coins", w.Exit, w.sale(1))
				if !w.cancel(cancelPair, first.ID) {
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
