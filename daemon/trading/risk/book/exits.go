package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// maxUnstatedExits bounds [Book.Exits]. A further exit replaces the oldest.
const maxUnstatedExits = 50

// unstatedExit is an exit from futures or margin whose fill no answer states, because it rests or its answer is lost. Late positions that
// show this fill must not be taken to show a later entry of the same side.
type unstatedExit struct {
	Slot
	ID    string       `json:"id"`
	Sent  time.Time    `json:"sent"`
	Open  time.Time    `json:"open"`           // when it was last known to be open
	Shown money.Amount `json:"shown,omitzero"` // the most of its fill that the positions can have shown
}

func (e *unstatedExit) order() *Order {
	return &Order{Place: Place{Slot: e.Slot}, names: names{ID: e.ID}, Sent: e.Sent}
}

// canBe reports whether an order from the history can be the exit's fill. A triggered stop can become an order with another ID.
func (e *unstatedExit) canBe(o trade.ListedOrder) bool {
	isUnnamed := (o.Derived || e.ID == "" && o.Effect == trade.Reduces) && !o.Created.Before(e.Sent.Add(-timing.ClockError))
	return (o.ID == e.ID || isUnnamed) && o.Filled.Sign() > 0 && o.Side == e.Side && IsSamePair(o.Symbol, e.Symbol)
}

// filledBy returns what some exits can have filled in a history.
func filledBy(exits []*unstatedExit, history []trade.ListedOrder) money.Amount {
	fills := where(history, func(o trade.ListedOrder) bool {
		return first(exits, func(e *unstatedExit) bool { return e.canBe(o) }) != nil
	})
	return sum(fills, func(o trade.ListedOrder) money.Amount { return o.Filled })
}

// stateIn returns what a snapshot states about the exit, or nil.
func (e *unstatedExit) stateIn(s *Snapshot) *trade.ListedOrder {
	state := e.order().stateIn(s)
	if at := slices.IndexFunc(s.EndedFutures, e.canBe); state == nil && at >= 0 {
		return &s.EndedFutures[at]
	}
	return state
}

// noteUnstatedExit notes that an exit can be open.
func (b *Book) noteUnstatedExit(e unstatedExit) {
	if known := first(b.Exits, func(other *unstatedExit) bool {
		return e.ID != "" && other.ID == e.ID && IsSamePair(other.Symbol, e.Symbol)
	}); known != nil {
		known.Open = later(known.Open, e.Open)
	} else if b.Format >= Release050 {
		b.Exits = append(b.Exits[max(0, len(b.Exits)+1-maxUnstatedExits):], &e)
	}
}

// followExits brings [Book.Exits] up to date with the list of open orders.
func (b *Book) followExits(s *Snapshot) {
	b.Exits = where(b.Exits, func(e *unstatedExit) bool {
		state := e.stateIn(s)
		return b.Reading.Began.Sub(e.Open) < 2*s.Lag && (state == nil || !state.Ended || e.Shown.Less(state.Filled))
	})
	for _, o := range s.Orders.Open {
		if o.Kind != trade.Spot && o.Effect == trade.Reduces {
			b.noteUnstatedExit(unstatedExit{Slot{Symbol: o.Symbol, Kind: o.Kind, Side: o.Side}, o.ID, cmp.Or(o.Created, s.Began), s.Began, o.Filled})
		}
	}
}

// fall returns by how much a change brings a position towards 0, if the exit can have caused that.
func (e *unstatedExit) fall(net, change money.Amount) money.Amount {
	return money.Max(zero, money.Min(signed(net, e.Side).Neg(), signed(change, e.Side)))
}

// noteShown notes that a change of a position may have shown the fill of each exit.
func noteShown(exits []*unstatedExit, net, change money.Amount) {
	for _, e := range exits {
		e.Shown = e.Shown.Add(e.fall(net, change))
	}
}

// mayHaveExitAfter reports whether an exit can have followed an order that the book gets late. A reading can have removed that exit.
func (b *Book) mayHaveExitAfter(o *Order) bool {
	return b.Reading.Began.Sub(o.Seen) >= timing.Listing ||
		slices.ContainsFunc(b.Orders, func(e *Order) bool { return e.IsExit && e.Sent.After(o.Sent) && IsSamePair(e.Symbol, o.Symbol) }) ||
		slices.ContainsFunc(b.Exits, func(e *unstatedExit) bool { return e.Sent.After(o.Sent) && IsSamePair(e.Symbol, o.Symbol) })
}

// takeStated returns the part of a position's change that the stated fills of its exits explain.
func (s *Snapshot) takeStated(exits []*unstatedExit, net, change money.Amount) (taken money.Amount) {
	for _, e := range exits {
		if state := e.stateIn(s); state != nil {
			part := money.Min(rest(state.Filled, e.Shown), e.fall(net.Add(taken), change.Sub(taken)))
			e.Shown, taken = e.Shown.Add(part), taken.Add(signed(part, e.Side))
		}
	}
	return taken
}

// ambiguousExits returns the exits of unknown outcome that can have reduced a position to its new size, if an entry can have done that too.
func (b *Book) ambiguousExits(s *Snapshot, sizes map[string]size) (all []*Order) {
	for _, e := range b.Exits {
		key := SizeKey(e.Symbol, e.Kind)
		last := b.Reading.Sizes[key].Net
		isRival := func(o *Order) bool {
			return !o.IsExit && o.Side == e.Side && b.positionOf(o.Symbol, o.Kind, o.Side, false) == key
		}
		if !e.fall(last, sizes[key].Net.Sub(last)).IsZero() && e.stateIn(s) == nil && slices.ContainsFunc(b.Orders, isRival) {
			all = append(all, e.order())
		}
	}
	return all
}
