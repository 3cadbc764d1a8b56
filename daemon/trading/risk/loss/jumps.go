package loss

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
)

// maxJumps bounds the record of an account whose positions Warder does not read.
const maxJumps = 32

// Jump is a step of the loss that the positions do not explain. A gain is negative.
type Jump struct {
	At   time.Time    `json:"at"`
	Loss money.Amount `json:"loss"`
	// IsSuspect means that only the list of transfers has moved, or that the account was shown as empty.
	IsSuspect bool `json:"suspect,omitempty"`
	// IsInPeak means that an operator has reset the peak of the drawdown since.
	IsInPeak bool `json:"in_peak,omitempty"`
}

// Jumps are those that a later reading can still take back, the oldest first.
type Jumps []Jump

// Step is what one reading has changed.
type Step struct {
	At        time.Time
	Loss      money.Amount
	Transfers []money.Amount // if their list has changed: each of them, and the whole change
	IsEmpty   bool           // the equity is 0
	Explained Range
}

// Add adds the unexplained part of a step. If that takes back one earlier jump, or all of them, these are used up. It returns them as unreal
// if a transfer or an empty answer has caused them. Otherwise the equity and the prices have only shown a result at different times.
func (all Jumps) Add(s Step) (next, unreal Jumps) {
	loss := s.Loss.Sub(money.Max(s.Explained.Least, money.Min(s.Explained.Most, s.Loss)))
	if !s.Explained.Tolerance.Less(loss.Abs()) {
		return all, nil
	}
	isTransfer := slices.ContainsFunc(s.Transfers, func(value money.Amount) bool { return IsAbout(loss, value) })
	jump := Jump{At: s.At, Loss: loss, IsSuspect: s.IsEmpty && loss.Sign() > 0 || isTransfer}
	from, to := 0, len(all)
	for i, earlier := range all {
		if IsAbout(loss.Neg(), earlier.Loss) {
			from, to = i, i+1
		}
	}
	undone := all[from:to]
	total := undone.Sum(func(Jump) bool { return true })
	if !IsAbout(loss.Neg(), total) {
		return append(slices.Clone(all[max(0, len(all)+1-maxJumps):]), jump), nil
	}
	next = slices.Concat(all[:from], all[to:])
	if rest := loss.Add(total); s.Explained.Tolerance.Less(rest.Abs()) {
		next = append(next, Jump{At: s.At, Loss: rest})
	}
	if jump.IsSuspect || undone.HasSuspect() {
		return next, undone
	}
	return next, nil
}

// HasSuspect reports whether the exchange seems to misstate the result.
func (all Jumps) HasSuspect() bool {
	return slices.ContainsFunc(all, func(j Jump) bool { return j.IsSuspect })
}

// Sum returns the loss of the jumps that keep selects.
func (all Jumps) Sum(keep func(Jump) bool) (loss money.Amount) {
	for _, j := range all {
		if keep(j) {
			loss = loss.Add(j.Loss)
		}
	}
	return loss
}

// After returns the jumps after a time.
func (all Jumps) After(t time.Time) Jumps {
	return slices.DeleteFunc(slices.Clone(all), func(j Jump) bool { return !j.At.After(t) })
}

// InPeak returns the jumps after a reset of the peak.
func (all Jumps) InPeak() Jumps {
	all = slices.Clone(all)
	for i := range all {
		all[i].IsInPeak = true
	}
	return all
}

// IsAbout reports whether two amounts differ by less than a tenth of the second.
func IsAbout(a, b money.Amount) bool { return a.Sub(b).Abs().Mul(money.Int(10)).Less(b.Abs()) }
