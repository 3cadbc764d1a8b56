package risk_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

const day = 24 * time.Hour

var spotDrawdown = risk.Limit{MaxDrawdown: money.Int(300), Markets: []trade.MarketKind{trade.Spot}}

// openWithTenCoins returns a node whose bot has bought ten coins for 100 each, at noon.
func openWithTenCoins(t *testing.T) (*exchange, *risk.Controls) {
	e, n := openWithLeeway(t, spotDrawdown)
	e.trade(n, spot("buy", 100))
	e.readFor(n, time.Minute)
	return e, n
}

// wantDrawdown reads the account.
func (e *exchange) wantDrawdown(n *risk.Controls, want int64) {
	e.t.Helper()
	if got := e.status(n).Drawdown; got != money.Int(want) {
		e.t.Fatalf("at %s, the drawdown is %s, want %d", e.now(), got, want)
	}
}

func TestSpotDrawdownCountsWhatHappensInAnOutage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, outage := range []time.Duration{time.Hour, day - time.Second, day, 30 * day} {
			e, n := openWithTenCoins(t)
			e.price = 90
			e.readFor(n, time.Minute)
			for _, step := range []struct{ price, drawdown int64 }{{71, 290}, {95, 50}, {70, 300}} {
				if halts := n.Halts.All(); len(halts) > 0 {
					t.Fatalf("below the limit, the halts are %+v", halts)
				}
				e.price = step.price
				e.wait(outage)
				n = e.node()
				e.wantDrawdown(n, step.drawdown)
			}
			e.refuse(n, spot("buy", 1), "drawdown")
			e.trade(n, spot("sell", 100))
		}
	})
}

// Exchanges list transfers for only a day. After a longer outage, a withdrawal looks like a loss.
func TestEquityCountsForTheDrawdownAfterAnOutageOfLessThanADay(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			outage         time.Duration
			lost, drawdown int64
			isReported     bool
		}{{day - time.Second, 50, 150, false}, {day, 50, 100, true}, {day, 0, 100, false}} {
			e, n := openWithLeeway(t, risk.Limit{MaxDrawdown: money.Int(300)})
			e.status(n)
			e.equity -= 100e8
			e.readFor(n, time.Minute)
			e.equity -= c.lost * 1e8
			e.wait(c.outage)
			e.wantDrawdown(n, c.drawdown)
			notices := e.status(n).Notices
			if slices.ContainsFunc(notices, func(text string) bool { return strings.Contains(text, "the drawdown lacks") }) != c.isReported {
				t.Errorf("after %+v, the notices are %q", c, notices)
			}
		}
	})
}

func TestPeakRisesOnlyToAResultThatLastsUntilMidnight(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			prices [5]int64 // one for each minute from 23:56 on
			peak   int64
		}{
			{[5]int64{100, 110, 110, 110, 110}, 100},
			{[5]int64{110, 102, 110, 110, 110}, 20},
			{[5]int64{110, 110, 110, 110, 103}, 30},
			{[5]int64{95, 95, 95, 95, 95}, 0},
		} {
			e, n := openWithTenCoins(t)
			e.setTime(start.Add(day - 5*time.Minute))
			for _, e.price = range c.prices {
				e.wait(time.Minute)
				e.status(n)
			}
			e.price = 120 // no midnight follows
			e.readFor(n, 5*time.Minute)
			e.price = 90
			e.wait(time.Minute)
			e.wantDrawdown(n, c.peak+100)
		}
	})
}

func TestOnlyAResetOfThePeakEndsADrawdown(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithTenCoins(t)
		e.price = 70
		e.readFor(n, time.Minute)
		wider := spotDrawdown
		wider.MaxDrawdown, wider.Symbols = money.Int(400), []string{"BTCUSDT"}
		e.limit(n, wider)
		if err := n.Halts.Resume(t.Context(), risk.Scope{Namespace: binance.Namespace, Credential: binance.Name}); err != nil {
			t.Fatal(err)
		}
		e.readFor(n, time.Minute)
		e.wantDrawdown(n, 300)
		if err := n.Accounts.Ledger().ResetPeak(t.Context(), binance); err != nil {
			t.Fatal(err)
		}
		e.price = 69
		e.wait(time.Minute)
		e.wantDrawdown(n, 10)
	})
}
