package market_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"warder/daemon/core/ratelimit"
	"warder/daemon/trading/market"
	"warder/internal/virtualtime"
)

func TestExitGetsAPriceFromTheExitsShare(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		e := &exchanges{Prices: market.New(market.Config{Logger: slog.New(slog.DiscardHandler), Fetch: func(ctx context.Context, _ string) ([]byte, time.Time, error) {
			if !market.IsForExit(ctx) {
				return nil, time.Time{}, fmt.Errorf("nearly used up: %w", &ratelimit.LimitedError{RetryAfter: time.Minute})
			}
			return []byte(keyedPrices), time.Now(), nil
		}})}
		e.run(t)
		m := keyedMarket()
		for range 2 {
			if price, err := e.Price(t.Context(), m, "COIN"); err == nil {
				t.Fatalf("an entry has got the price %s", price)
			}
			price, err := e.Price(market.ForExit(t.Context()), m, "COIN")
			checkResult(t, "exit", price, err, 100)
			time.Sleep(10 * time.Second)
		}
	})
}
