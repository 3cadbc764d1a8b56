package loss

import (
	"fmt"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/money"
)

// Limits are a credential's limits on losses.
type Limits struct {
	MaxLoss, MaxDrawdown money.Amount // 0 for no limit
	ObservesLoss         bool         // reaching them halts nothing
}

// CountsLoss reports whether the limits need the loss.
func (r *Limits) CountsLoss() bool { return !r.MaxLoss.IsZero() || !r.MaxDrawdown.IsZero() }

// ErrFalseHalt means that the exchange has taken back the loss for which trading is halted.
var ErrFalseHalt = problem.Internal("that loss was not real: the exchange had shown only half of a transfer, or an empty account")

// Error means that the daily loss or the drawdown has reached its limit.
type Error struct {
	Loss, Max  money.Amount
	IsDrawdown bool
	// IsConfirmed means that trading explains the loss, or that it has lasted. Only then may Warder sell.
	IsConfirmed bool
}

func (e *Error) Error() string {
	if e.IsDrawdown {
		return fmt.Sprintf("the drawdown of %s has reached the limit of %s", e.Loss, e.Max)
	}
	return fmt.Sprintf("the day's loss of %s has reached the limit of %s", e.Loss, e.Max)
}

// Breach returns the loss that has reached its limit, or nil.
func (c *Counter) Breach(r *Limits) *Error { return c.BreachAfter(r, zero) }

// BreachAfter is Breach with a further loss.
func (c *Counter) BreachAfter(r *Limits, further money.Amount) *Error {
	for _, e := range []Error{{c.Total.Peak.Sub(c.Total.Result).Add(further), r.MaxDrawdown, true, false}, {c.Day.Loss.Add(further), r.MaxLoss, false, false}} {
		if !e.Max.IsZero() && !e.Loss.Less(e.Max) {
			return new(e)
		}
	}
	return nil
}

// AwaitsConfirmation reports whether the next readings decide if Warder sells.
func (c *Counter) AwaitsConfirmation(r *Limits) bool {
	return c.Day.IsUnconfirmed && c.Breach(r) != nil
}

// Decide returns what the credential's halt must say now: an [*Error] when a breach begins or is confirmed, [ErrFalseHalt], or nil.
func (c *Counter) Decide(r *Limits, now time.Time) error {
	isFalse, estimate := c.isHaltFalse, c.estimate
	c.isHaltFalse, c.estimate = false, zero
	switch d, breach := &c.Day, c.BreachAfter(r, estimate); {
	case isFalse && d.IsHalted:
		d.IsUnconfirmed = true
		return ErrFalseHalt
	case breach != nil && !r.ObservesLoss && IsSameDay(d.Last.At, now):
		unexplained := d.Jumps.Sum(func(j Jump) bool { return j.Loss.Sign() > 0 && d.isRecent(j) })
		breach.IsConfirmed = c.BreachAfter(r, estimate.Sub(unexplained)) != nil
		if !d.IsHalted || d.IsUnconfirmed && breach.IsConfirmed {
			d.IsHalted, d.IsUnconfirmed = true, !breach.IsConfirmed
			return breach
		}
	}
	return nil
}
