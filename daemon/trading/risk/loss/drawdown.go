package loss

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
)

// peakMinutes is for how many minutes before midnight the readings must confirm a new peak. So neither a wrong price nor a transfer that
// the exchange lists late can raise it.
const peakMinutes = 3

// Total is the running result of the bots. Transfers do not change it, and neither midnight nor a changed limit nor a resume resets it.
type Total struct {
	Result money.Amount `json:"result,omitzero"`
	// Peak is the highest result at a midnight in UTC, or at an operator's reset.
	Peak   money.Amount   `json:"peak,omitzero"`
	Recent []money.Amount `json:"recent,omitempty"` // the lowest result of each of the last minutes with a reading; never changed in place
}

// Drawdown returns by how much the result is below its peak.
func (t *Total) Drawdown() money.Amount { return money.Max(zero, t.Peak.Sub(t.Result)) }

// ResetPeak makes the present result the peak.
func (c *Counter) ResetPeak() {
	c.Total.Peak, c.Day.Jumps = c.Total.Result, c.Day.Jumps.with(func(j *Jump) { j.IsInPeak = true })
}

// add notes the gain between two readings.
func (t *Total) add(gain money.Amount, last, now time.Time) {
	t.Result = t.Result.Add(gain)
	lowest, earlier := t.Result, t.Recent
	if n := len(earlier) - 1; n >= 0 && last.Truncate(time.Minute).Equal(now.Truncate(time.Minute)) {
		lowest, earlier = money.Min(lowest, earlier[n]), earlier[:n]
	}
	t.Recent = append(slices.Clone(earlier[max(0, len(earlier)-peakMinutes):]), lowest)
	if !last.IsZero() && !IsSameDay(last, now) {
		t.Peak = money.Max(t.Peak, slices.MinFunc(t.Recent, money.Amount.Cmp))
	}
}

// countOutage adds what has happened during an outage that was too long for the daily loss. An equity also changes by transfers, which
// exchanges list only for a day at once.
func (c *Counter) countOutage(now Valuation, e *Reading) {
	switch last := c.Day.Last; {
	case c.Day.Scope != e.Scope:
	case !e.IsRead:
		c.Total.Result = c.Total.Result.Add(now.Worth.Sub(last.Worth))
	case !e.Limits.MaxDrawdown.IsZero() && now.Worth != last.Worth:
		e.Notify("the equity was not read after %s, and has changed by %s; the drawdown lacks that, because transfers can explain it",
			last.At.UTC().Format(time.RFC3339), now.Worth.Sub(last.Worth))
	}
}
