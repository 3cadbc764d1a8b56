package book

import (
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

func (o *Order) isPresumed() bool { return o.isUnshown() && !o.IsStated }

// PresumedFills returns the orders in a futures order's symbol that count although the exchange has not stated their fills, the oldest
// first. If orders may have ended at a time after the last reading, these include the open orders of that reading. If the order may be
// an exit, they always include those that can have closed the position.
func (b *Book) PresumedFills(f *trade.OrderFacts, changed time.Time, mayBeExit bool) (all []*Order) {
	for _, e := range b.listedIn(f) {
		position := b.Reading.Sizes[SizeKey(e.Symbol, e.Kind)]
		reduces := signed(position.Net, e.Side).Sign() < 0 || signed(position.Unexplained, e.Side).Sign() > 0
		if changed.After(b.Reading.Began) || (mayBeExit && reduces) {
			all = append(all, e.order())
		}
	}
	return append(all, where(b.ordersIn(f), (*Order).isPresumed)...)
}

func (b *Book) listedIn(f *trade.OrderFacts) []ListedEntry {
	return where(b.Reading.Entries, func(e ListedEntry) bool { return SizeKey(e.Symbol, e.Kind) == SizeKey(f.Symbol, f.Kind) })
}

func (e *ListedEntry) order() *Order {
	return &Order{Slot: e.Slot, ID: e.ID, Qty: e.Qty, CanRest: true}
}

// StateFills replaces presumed fills by those of the orders that have ended. An open order of the last reading counts no more if it has
// ended without a further fill.
func (b *Book) StateFills(states []trade.ListedOrder, now time.Time) {
	for _, o := range where(b.Orders, (*Order).isPresumed) {
		if state := o.endIn(states); state != nil {
			o.HasStop = o.HasStop || o.CanRest // an exit can have come while it rested
			o.stateFill(state, now)
		}
	}
	r := &b.Reading
	for _, e := range r.Entries {
		if state := e.order().endIn(states); state != nil && state.Filled == e.Filled {
			r.Entries = where(r.Entries, func(other ListedEntry) bool { return other != e })
			r.Exposures = slices.Clone(r.Exposures) // copies of a book share them
			r.AddExposure(Exposure{e.Slot, e.Value.Neg()})
		}
	}
}

// AnticipateFills makes a stated fill of each open order of the last reading that has ended with one, as the next reading will. Never
// store the result: a reading that is under way can list the order again, and its fill would then count twice.
func (b *Book) AnticipateFills(ended []trade.ListedOrder, now time.Time) {
	r := &b.Reading
	for _, e := range r.Entries {
		state := e.order().endIn(ended)
		isCounted := func(o *Order) bool { return o.ID == e.ID && o.isUnshown() }
		if state == nil || !e.Filled.Less(state.Filled) || slices.ContainsFunc(b.Orders, isCounted) {
			continue
		}
		o := b.presumeFilled(e, now)
		o.stateFill(state, now)
		b.explainChange(o)
		b.Orders = append(b.Orders, o)
		r.Entries = where(r.Entries, func(other ListedEntry) bool { return other != e })
	}
}

// explainChange takes the last reading's unexplained change for an order's fill, because the positions can be newer than the list of open
// orders. That change is then no reason to count earlier entries again, as [Book.reopen] has done.
func (b *Book) explainChange(o *Order) {
	r, key := &b.Reading, SizeKey(o.Symbol, o.Kind)
	before := r.Sizes[key]
	left := takeChange([]*Order{o}, before.Unexplained)
	if left == before.Unexplained {
		return
	}
	r.Sizes = maps.Clone(r.Sizes) // copies of a book share them
	r.Sizes[key] = size{Net: before.Net, Unexplained: left}
	earlier := where(b.Orders, func(e *Order) bool {
		isFilledEntry := !e.IsExit && !e.certainFill().IsZero()
		return isFilledEntry && SizeKey(e.Symbol, e.Kind) == key && e.Seen.Before(r.Began)
	})
	takeChange(earlier, left.Sub(before.Unexplained))
}

// MayHaveFilled returns what the resting orders on a futures order's side can have filled unseen before it arrived. states are from a
// lookup since then.
func (b *Book) MayHaveFilled(f *trade.OrderFacts, arrived time.Time, states []trade.ListedOrder) (total money.Amount) {
	resting := where(b.ordersIn(f), func(o *Order) bool { return o.isUnshown() && !o.isFilled() })
	if b.Reading.Began.Before(arrived) {
		for _, e := range b.listedIn(f) {
			resting = append(resting, b.presumeFilled(e, arrived))
		}
	}
	for _, o := range where(resting, func(o *Order) bool { return o.Side == f.Side }) {
		filled := o.Unshown
		if state := o.findIn(states); state != nil {
			filled = rest(state.Filled, o.Filled)
		}
		total = total.Add(filled)
	}
	return total
}

// endIn returns the state in which the order has ended, or nil. A batch's answer can swap IDs, and an exchange can trim an exit.
func (o *Order) endIn(states []trade.ListedOrder) *trade.ListedOrder {
	state := o.findIn(states)
	if state == nil || !state.Ended || state.Side != o.Side {
		return nil
	}
	if state.Qty != o.Qty && !o.IsExit {
		return nil
	}
	return state
}
