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
	// IsInStart means that a new count has begun since, and IsInPeak that an operator has reset the peak of the drawdown.
	IsInStart bool `json:"in_start,omitempty"`
	IsInPeak  bool `json:"in_peak,omitempty"`
}

// Jumps are those that a later reading can still take back, the oldest first.
type Jumps []Jump

// Step is what one reading has changed.
type Step struct {
	At        time.Time
	Loss      money.Amount
	Inflow    money.Amount   // the change of the list of transfers
	Transfers []money.Amount // all that the list has
	IsEmpty   bool           // the equity is 0
	Explained Range
}

// listed returns the part of an unexplained loss that only the list of transfers has shown.
func (s *Step) listed(loss money.Amount) money.Amount {
	for _, value := range s.newTransfers() {
		if IsAbout(loss, value) {
			return value
		}
	}
	if loss.Sub(s.Inflow).Abs().Less(money.Min(loss.Abs(), s.Loss.Abs())) { // that fits better than a whole transfer, with or without the new prices
		return s.Inflow
	}
	return zero
}

// newTransfers returns the transfers that the list may have for the first time: neighbours that add up to Inflow, or else all.
func (s *Step) newTransfers() []money.Amount {
	if s.Inflow.IsZero() {
		return nil
	}
	for first := range slices.Backward(s.Transfers) {
		total := zero
		for i, value := range s.Transfers[first:] {
			if total = total.Add(value); total == s.Inflow {
				return s.Transfers[first : first+i+1]
			}
		}
	}
	return s.Transfers
}

// isBelowTransfers reports whether a loss is too small to be any listed transfer.
func (s *Step) isBelowTransfers(loss money.Amount) bool {
	return len(s.Transfers) > 0 && !slices.ContainsFunc(s.Transfers, func(value money.Amount) bool { return value.Abs().Less(loss.Add(loss).Abs()) })
}

// Add adds the unexplained part of a step. What that takes back of earlier jumps is used up. Add returns it as unreal if a transfer or an
// empty answer has caused it. Otherwise the equity and the prices have only shown a result at different times.
func (all Jumps) Add(s Step) (next, unreal Jumps) {
	next = slices.Clone(all)
	loss := s.Loss.Sub(money.Max(s.Explained.Least, money.Min(s.Explained.Most, s.Loss)))
	isJump := func(loss money.Amount) bool { return s.Explained.Tolerance.Less(loss.Abs()) }
	if !isJump(loss) {
		if at := next.opposing(s.Inflow); at >= 0 { // the list may have this jump's transfer, and the equity an equal new one
			next[at].At = s.At
			slices.SortStableFunc(next, func(a, b Jump) int { return a.At.Compare(b.At) })
		}
		return next, nil
	}
	listed := s.listed(loss)
	unreal = next.takeBack(listed, func(Jump) bool { return true })
	if IsAbout(listed.Neg(), unreal.total()) { // the difference is a result of trading
		listed = zero
	} else {
		listed = listed.Add(unreal.total())
	}
	if rest := loss.Add(unreal.total()); isJump(rest) && !s.isBelowTransfers(rest) && !next.fitsTradingBetter(rest) {
		unreal = append(unreal, next.takeBack(rest, func(j Jump) bool { return j.IsSuspect })...)
	}
	loss = loss.Add(unreal.total())
	if at := next.opposing(loss); at >= 0 {
		loss, next[at].Loss = loss.Add(next[at].Loss), zero
	}
	if isJump(loss) {
		isListed := loss.Sign() == listed.Sign() && loss.Abs().Less(listed.Add(listed).Abs())
		next = append(next, Jump{At: s.At, Loss: loss, IsSuspect: isListed || s.IsEmpty && loss.Sign() > 0})
	}
	next = slices.DeleteFunc(next, func(j Jump) bool { return j.Loss.IsZero() })
	return next[max(0, len(next)-maxJumps):], unreal
}

// opposing returns the index of the oldest jump that a loss would about take back, or -1.
func (all Jumps) opposing(loss money.Amount) int {
	return slices.IndexFunc(all, func(j Jump) bool { return IsAbout(loss.Neg(), j.Loss) })
}

// fitsTradingBetter reports whether a loss about takes back a jump that is not suspect, and fits every suspect one worse.
func (all Jumps) fitsTradingBetter(loss money.Amount) bool {
	return slices.ContainsFunc(all, func(j Jump) bool {
		fitsAsWell := func(other Jump) bool {
			return other.IsSuspect && !loss.Add(j.Loss).Abs().Less(loss.Add(other.Loss).Abs())
		}
		return IsAbout(loss.Neg(), j.Loss) && !slices.ContainsFunc(all, fitsAsWell)
	})
}

// takeBack lowers the selected jumps in place: the one of the loss's size, or else the oldest ones. It returns the parts that it has taken.
func (all Jumps) takeBack(loss money.Amount, selects func(Jump) bool) (taken Jumps) {
	if at := all.opposing(loss); at >= 0 && selects(all[at]) {
		all, loss = all[at:at+1], all[at].Loss.Neg()
	}
	for i, part := range all {
		if !selects(part) || part.Loss.Sign()*loss.Sign() >= 0 {
			continue
		}
		if loss.Abs().Less(part.Loss.Abs()) {
			part.Loss = loss.Neg()
		}
		all[i].Loss, loss, taken = all[i].Loss.Sub(part.Loss), loss.Add(part.Loss), append(taken, part)
	}
	return taken
}

func (all Jumps) total() money.Amount { return all.Sum(func(Jump) bool { return true }) }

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

// with returns the jumps after a change of each.
func (all Jumps) with(change func(*Jump)) Jumps {
	all = slices.Clone(all)
	for i := range all {
		change(&all[i])
	}
	return all
}

// IsAbout reports whether two amounts differ by less than a tenth of the second.
func IsAbout(a, b money.Amount) bool { return a.Sub(b).Abs().Mul(money.Int(10)).Less(b.Abs()) }
