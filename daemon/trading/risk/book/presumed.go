package book

import (
	"slices"
	"time"

	"warder/daemon/exchange/trade"
)

func (o *Order) isPresumed() bool { return o.isUnshown() && !o.IsStated }

// PresumedFills returns the orders in a futures order's symbol that count although the exchange has not stated their fills, the oldest
// first. If orders may have ended at a time after the last reading, these include the open orders of that reading.
func (b *Book) PresumedFills(f *trade.OrderFacts, changed time.Time) (all []*Order) {
	for _, e := range b.Reading.Entries {
		if changed.After(b.Reading.Began) && SizeKey(e.Symbol, e.Kind) == SizeKey(f.Symbol, f.Kind) {
			all = append(all, e.order())
		}
	}
	return append(all, where(b.ordersIn(f), (*Order).isPresumed)...)
}

func (e *ListedEntry) order() *Order {
	return &Order{Place: Place{Slot: e.Slot}, names: names{ID: e.ID}, Qty: e.Qty}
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
