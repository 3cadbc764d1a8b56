package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// collaredNode has a limit with a collar of 5 %, at an exchange whose price is 100.
type collaredNode struct {
	*testNode
	tickerDelay atomic.Int64 // a time.Duration; negative while the ticker fails
}

func withCollar(t *testing.T, limit risk.Limit, test func(*testing.T, *collaredNode)) {
	memnet.Test(t, func(t *testing.T) {
		n, logger := &collaredNode{testNode: newTestNode(t, "binance")}, slog.New(slog.DiscardHandler)
		prices := market.New(market.Config{Logger: logger, Fetch: func(ctx context.Context, _ string) ([]byte, time.Time, error) {
			asked, delay := time.Now(), time.Duration(n.tickerDelay.Load())
			if time.Sleep(delay); delay < 0 {
				return nil, asked, errors.New("the ticker is down")
			}
			return []byte(`[{"symbol":"BTCUSDT","price":"100"}]`), asked, ctx.Err()
		}})
		var running sync.WaitGroup
		running.Go(func() { _ = prices.Run(t.Context()) })
		t.Cleanup(running.Wait)
		n.cfg.Risk = risk.New(risk.Config{
			DB: n.access.DB, Current: n.access.CheckNodeHealthy, ClockOffset: func() time.Duration { return 0 }, Node: "one", Logger: logger,
			Market: prices, IsLeader: func() bool { return true }, Clock: time.Now, OpenAccount: n.openAccount,
		})
		limit.Credential, limit.MaxPriceDeviation = n.credential, money.Int(5)
		must(n.cfg.Risk.Limits.Set(t.Context(), limit, nil))
		test(t, n)
	})
}

// The results of an order.
const passes, refused, tryAgain = "passes", "is refused", "may be tried again"

// expectSale sends a sale of futures. It also checks that one that passes has not waited for two seconds.
func (n *collaredNode) expectSale(want, params string) {
	n.t.Helper()
	began := time.Now()
	got := n.send(answering(http.StatusOK, "{}"), n.signed(wire.Request{
		Method: "POST", URL: "https://fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&side=SELL&quantity=1&timeInForce=GTC&" + params,
	}))
	result := map[protocol.Outcome]string{protocol.Answered: passes, protocol.Refused: refused}[got.Outcome]
	if got.Outcome == protocol.Unsent && got.OnAllNodes && got.RetryAfter > 0 {
		result = tryAgain
	}
	if waited := time.Since(began); result != want || want == passes && waited >= 2*time.Second {
		n.t.Errorf("%s %s after %s (%s); want: it %s", params, result, waited, got.Message, want)
	}
}

const (
	limitEntry = "type=LIMIT&price="
	limitExit  = "reduceOnly=true&type=LIMIT&price="
	stopLimit  = "reduceOnly=true&type=STOP&stopPrice=90&price="
)

func TestExitNeedsNoFreshPrice(t *testing.T) {
	for name, delay := range map[string]time.Duration{"slow": 2500 * time.Millisecond, "silent": time.Minute, "down": -1} {
		t.Run(name, func(t *testing.T) {
			withCollar(t, risk.Limit{}, func(t *testing.T, n *collaredNode) {
				n.expectSale(refused, limitExit+"94")
				n.tickerDelay.Store(int64(delay))
				time.Sleep(8 * time.Second)
				n.expectSale(passes, limitExit+"94")
				n.expectSale(passes, stopLimit+"89")
				n.expectSale(tryAgain, limitExit+"50")
				n.expectSale(refused, limitEntry+"100")
			})
			withCollar(t, risk.Limit{}, func(t *testing.T, n *collaredNode) { // the node has never seen a price
				n.tickerDelay.Store(int64(delay))
				n.expectSale(passes, stopLimit+"89")
			})
		})
	}
}

func TestCollarWidensWithTheAgeOfThePrice(t *testing.T) {
	withCollar(t, risk.Limit{}, func(t *testing.T, n *collaredNode) {
		n.expectSale(passes, limitExit+"100")
		n.tickerDelay.Store(-1)
		time.Sleep(20 * time.Second)
		n.expectSale(passes, limitExit+"80")
		n.expectSale(tryAgain, limitExit+"70")
		n.tickerDelay.Store(0)
		time.Sleep(20 * time.Second)
		n.expectSale(refused, limitExit+"80")
	})
}

// Where a market exit is forbidden, the collar is what keeps a stolen key from selling at any price.
func TestExitNeedsAFreshPriceWhereAMarketExitIsForbidden(t *testing.T) {
	check := func(n *collaredNode) {
		n.tickerDelay.Store(-1)
		n.expectSale(tryAgain, limitExit+"100")
		n.tickerDelay.Store(0)
		time.Sleep(20 * time.Second)
		n.expectSale(passes, limitExit+"100")
		n.tickerDelay.Store(-1)
		time.Sleep(20 * time.Second)
		n.expectSale(tryAgain, limitExit+"100")
	}
	withCollar(t, risk.Limit{NoMarketOrders: true}, func(_ *testing.T, n *collaredNode) { check(n) })
	withCollar(t, risk.Limit{}, func(t *testing.T, n *collaredNode) {
		n.access.PutPolicy(t, "default", `permit (principal, action == Action::"credential.use", resource) when { context has price };`)
		check(n)
	})
}

func TestTooManyExitsMayBeTriedAgain(t *testing.T) {
	withCollar(t, risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: money.Int(1)}}, func(t *testing.T, n *collaredNode) {
		for range 20 {
			n.expectSale(passes, limitExit+"100")
		}
		n.expectSale(tryAgain, limitExit+"100")
	})
}
