package risk_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func rates(rates ...risk.Rate) risk.Limit {
	l := risk.Limit{Rates: map[risk.Rate]money.Amount{}}
	for _, rate := range rates {
		l.Rates[rate] = money.Int(1000)
	}
	return l
}

// A node whose clock is too wrong for a limit refuses entries, but not exits.
func TestToleratedClockError(t *testing.T) {
	const halfSecond = 500 * time.Millisecond
	for name, c := range map[string]struct {
		limit     risk.Limit
		tolerated time.Duration
	}{
		"orders per second":      {rates(risk.OrdersPerSecond), 250 * time.Millisecond},
		"orders per minute":      {rates(risk.OrdersPerMinute), 15 * time.Second},
		"same order per minute":  {rates(risk.SameOrderPerMinute), 15 * time.Second},
		"value per minute":       {rates(risk.ValuePerMinute), 15 * time.Second},
		"value per hour":         {rates(risk.ValuePerHour), 15 * time.Minute},
		"value per day":          {rates(risk.ValuePerDay), 6 * time.Hour},
		"open exposure":          {rates(risk.OpenExposure), halfSecond},
		"the strictest of three": {rates(risk.ValuePerDay, risk.OpenExposure, risk.OrdersPerMinute), halfSecond},
		"position":               {risk.Limit{MaxPosition: money.Int(1000)}, halfSecond},
		"position in one symbol": {risk.Limit{BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPosition: money.Int(1000)}}}, halfSecond},
		"daily loss":             {risk.Limit{MaxDailyLoss: money.Int(1000)}, halfSecond},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, c.limit)
				for offset, want := range map[time.Duration]error{c.tolerated: nil, -c.tolerated: nil, c.tolerated + 1: risk.ErrClock, -c.tolerated - 1: risk.ErrClock} {
					e.clockSkew = offset
					if _, err := n.Admission.Reserve(t.Context(), request(futures("buy", 1))); !errors.Is(err, want) {
						t.Errorf("an entry with a clock error of %s: got %v, want %v", offset, err, want)
					}
					e.refuse(n, reducing(futures("sell", 1)), "")
				}
			})
		})
	}
}
