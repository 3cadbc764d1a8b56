package book

import (
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// LateEntries returns the entries in futures and margin that the positions may still lack. Filled is set if an entry counts as filled until
// the exchange denies it. The others may have been cancelled, or stand for what a node has not published yet.
func (b *Book) LateEntries(t Times, now time.Time) (all []trade.ListedOrder) {
	add := func(o *Order, isFilled bool) {
		facts := trade.OrderFacts{Symbol: o.Symbol, Kind: o.Kind, Side: o.Side, Qty: o.Qty}
		all = append(all, trade.ListedOrder{OrderFacts: facts, ID: o.ID, Created: o.Sent})
		if isFilled {
			all[len(all)-1].Filled = o.Unshown
		}
	}
	for _, o := range where(b.Orders, func(o *Order) bool { return o.Value.Sign() > 0 }) {
		if o.ID == "" && now.Before(o.shownBy(t)) || o.isUnshown() && now.Sub(o.Seen) < t.Lag {
			add(o, o.ID == "" || o.isFilled())
		}
	}
	for _, a := range where(b.dead, func(a *deadAllowance) bool { return !a.isOver(t, now) }) {
		add(a.worstCase(), false)
	}
	for _, a := range b.allowances() {
		add(&Order{Place: a.Place, Sent: now}, false)
	}
	return where(all, func(o trade.ListedOrder) bool { return o.Kind != trade.Spot })
}

// roundTrip has the entries that fills of the other side have cancelled. Late positions can still show the time between these fills.
type roundTrip struct {
	Exposure
	Qty money.Amount `json:"qty"`
	At  time.Time    `json:"at"`
	// Unbooked is the part of these fills that only the history has stated. An exit that is published later must not cancel a second entry with it.
	Unbooked money.Amount `json:"unbooked,omitzero"`
	// Change is what the position has done since then without an order in the book, last at the time Changed.
	Change  money.Amount `json:"change,omitzero"`
	Changed time.Time    `json:"changed,omitzero"`
}

// newRoundTrip compares orders before and after they have cancelled each other.
func newRoundTrip(before, after []*Order, now time.Time) (r roundTrip) {
	for i, o := range before {
		if qty := o.Unshown.Sub(after[i].Unshown); !o.IsExit && qty.Sign() > 0 {
			r.Symbol, r.Kind, r.At, r.Qty, r.Value = o.Symbol, o.Kind, now, r.Qty.Add(qty), r.Value.Add(Scale(o.Value, qty, o.Unshown))
		}
	}
	return r
}

// next returns the round trip after a snapshot. explained is the part of the last snapshot's change whose orders were published since.
func (r roundTrip) next(cancelled roundTrip, change, explained money.Amount, s *Snapshot) roundTrip {
	canShow := s.Began.Sub(r.At) < s.Lag
	if r.Change = r.Change.Sub(explained); s.Began.Sub(r.Changed) >= s.Lag {
		r.Change = zero
	}
	if canShow && !change.IsZero() || change.Sign()*r.Change.Sign() < 0 {
		r.Change, r.Changed = r.Change.Add(change), s.Began
	}
	if !canShow && r.Change.IsZero() {
		return cancelled
	}
	r.At, r.Unbooked = later(r.At, cancelled.At), r.Unbooked.Add(cancelled.Unbooked)
	if r.Qty = r.Qty.Add(cancelled.Qty); !cancelled.Qty.IsZero() {
		r.Value = Scale(cancelled.Value, r.Qty, cancelled.Qty) // at the latest price
	}
	return r
}

// hidden returns what the position gains if it goes back by the change since a round trip.
func (s size) hidden() Exposure {
	r := s.RoundTrip
	if r.Side = Buy; r.Change.Sign() > 0 {
		r.Side = Sell
	}
	gain := rest(r.Change.Abs(), rest(zero, signed(s.Net, r.Side)))
	return Exposure{r.Slot, Scale(r.Value, money.Min(gain, r.Qty), r.Qty)}
}
