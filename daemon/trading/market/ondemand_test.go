package market_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Some brokers allow 30 reads in a minute, which polling alone would use up.
func TestPricesOnDemand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, m := &publicAPI{body: keyedPrices}, keyedMarket()
		m.Ticker.OnDemand, m.Ticker.Refresh = true, 5*time.Second
		prices := runPrices(t, api)
		check := func(name string, want float64) {
			t.Helper()
			price, err := prices.Price(t.Context(), m, "COIN")
			checkResult(t, name, price, err, want)
		}
		check("first order", 100)
		time.Sleep(4 * time.Second)
		check("while the price is fresh", 100)
		time.Sleep(time.Minute)
		if requests := api.answer(strings.Replace(keyedPrices, "100", "120", 1)); len(requests) != 1 {
			t.Errorf("got %d requests, want 1", len(requests))
		}
		check("after a minute", 120)
	})
}
