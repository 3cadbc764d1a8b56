package market_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/trading/market"
)

func TestExitGetsAPriceFromTheExitsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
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

func TestPricesReturnWithinASecondAfterTheRateLimit(t *testing.T) {
	for _, length := range []time.Duration{1500 * time.Millisecond, 20 * time.Second, 2 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			end := time.Now().Add(length)
			e := &exchanges{Prices: market.New(market.Config{Logger: slog.New(slog.DiscardHandler), Fetch: func(context.Context, string) ([]byte, time.Time, error) {
				if wait := time.Until(end); wait > time.Minute { // the longest case begins with failures of the exchange
					return nil, time.Time{}, errors.New("status 503")
				} else if wait > 0 {
					return nil, time.Time{}, &ratelimit.LimitedError{RetryAfter: wait}
				}
				return []byte(keyedPrices), time.Now(), nil
			}})}
			e.run(t)
			m := keyedMarket()
			if price, err := e.Price(t.Context(), m, "COIN"); err == nil {
				t.Fatalf("got the price %s without a request", price)
			}
			time.Sleep(length + time.Second)
			price, err := e.Price(t.Context(), m, "COIN")
			checkResult(t, "after "+length.String(), price, err, 100)
		})
	}
}

func TestAPriceIsRenewedAtMostOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, m := &publicAPI{body: keyedPrices}, keyedMarket()
		m.Ticker.Refresh = 5 * time.Second
		prices := runPrices(t, api)
		check := func(ctx context.Context, published string, want float64) {
			t.Helper()
			api.answer(strings.Replace(keyedPrices, "100", published, 1))
			price, err := prices.Price(ctx, m, "COIN")
			checkResult(t, "the market is at "+published, price, err, want)
		}
		check(t.Context(), "100", 100)
		check(t.Context(), "90", 100)
		check(market.WithNewPrice(t.Context()), "90", 90)
		check(market.WithNewPrice(t.Context()), "80", 90)
		time.Sleep(time.Second)
		check(market.WithNewPrice(t.Context()), "80", 80)
	})
}
