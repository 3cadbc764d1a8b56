package book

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
func (t *Total) Drawdown() money.Amount { return rest(t.Peak, t.Result) }

// ResetPeak makes the present result the peak.
func (t *Total) ResetPeak() { t.Peak = t.Result }

// add notes the gain between two readings.
func (t *Total) add(gain money.Amount, last, now time.Time) {
	t.Result = t.Result.Add(gain)
	lowest, earlier := t.Result, t.Recent
	if n := len(earlier) - 1; n >= 0 && last.Truncate(time.Minute).Equal(now.Truncate(time.Minute)) {
		lowest, earlier = money.Min(lowest, earlier[n]), earlier[:n]
	}
	t.Recent = append(slices.Clone(earlier[max(0, len(earlier)-peakMinutes):]), lowest)
	if !last.IsZero() && !isSameDay(last, now) {
		t.Peak = money.Max(t.Peak, slices.MinFunc(t.Recent, money.Amount.Cmp))
	}
}

// countOutage adds what has happened during an outage that was too long for the daily loss. An equity also changes by transfers, which
// exchanges list only for a day at once.
func (b *Book) countOutage(now Valuation, e *Equity, rules *Rules) {
	switch last := b.Day.Last; {
	case b.Day.Scope != e.Scope:
	case !e.IsRead:
		b.Total.Result = b.Total.Result.Add(now.Worth.Sub(last.Worth))
	case !rules.MaxDrawdown.IsZero() && now.Worth != last.Worth:
		b.notify(now.At, "the equity was not read after %s, and has changed by %s; the drawdown lacks that, because transfers can explain it",
			last.At.UTC().Format(time.RFC3339), now.Worth.Sub(last.Worth))
	}
}
