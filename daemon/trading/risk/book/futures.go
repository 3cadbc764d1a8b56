package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// lateFill is what an order for futures or margin may have added to a position, until the exchange's positions show that.
type lateFill struct {
	Unshown money.Amount `json:"unshown,omitzero"`
	// IsStated means that the exchange has stated the fill. Otherwise Warder presumes it, as long as the exchange does not list the order.
	IsStated bool `json:"stated,omitempty"`
	CanRest  bool `json:"has_limit,omitempty"`
	HasStop  bool `json:"has_stop,omitempty"` // an exit that Warder does not see can close the position
	IsExit   bool `json:"exit,omitempty"`
	IsHedged bool `json:"hedged,omitempty"` // as in [trade.OrderFacts]
	// OpenAt is a time before which no fill that has left the book has closed this one.
	OpenAt time.Time `json:"open_at,omitzero"`
}

// size is the position in one symbol and kind of market. A short position is negative.
type size struct {
	Net money.Amount `json:"net,omitzero"`
	// Unexplained is the part of the last change of Net that no order in the book has explained. Its order may not be published yet.
	Unexplained money.Amount `json:"unexplained,omitzero"`
	RoundTrip   roundTrip    `json:"round_trip,omitzero"`
}

// SizeKey names the net position in a symbol.
func SizeKey(name string, kind trade.MarketKind) string { return string(kind) + " " + symbol.Key(name) }

// positionOf returns the key of the position that an order changes. In hedge mode, each side is a position of its own.
func (b *Book) positionOf(name string, kind trade.MarketKind, side string, isExit bool) string {
	key := SizeKey(name, kind)
	switch {
	case !slices.Contains(b.Hedged, key):
		return key
	case isExit:
		side = trade.OppositeSide(side)
	}
	return key + " " + side
}

func (b *Book) setHedged(key string, isHedged bool) {
	b.Hedged = where(b.Hedged, func(other string) bool { return other != key })
	if isHedged {
		b.Hedged = append(b.Hedged, key)
	}
}

func signed(qty money.Amount, side string) money.Amount {
	if side == Sell {
		return qty.Neg()
	}
	return qty
}

// presumeFill returns what a new order does to a position if the exchange accepts it: an entry is filled, and a resting exit is not.
func presumeFill(f *trade.OrderFacts) lateFill {
	late := lateFill{CanRest: !f.AtMarket || f.Trigger != "", HasStop: len(f.Attached) > 0, IsExit: f.Effect == trade.Reduces, IsHedged: f.IsHedged}
	if f.Kind == trade.Spot {
		return lateFill{}
	} else if f.Side != "" && !f.Amends && (!late.IsExit || !late.CanRest) {
		late.Unshown = f.Qty
	}
	return late
}

// StatedCost returns what a purchase has cost by an answer, or 0.
func StatedCost(state *trade.ListedOrder) money.Amount {
	if state == nil || !state.QtyInCoins || state.Side != Buy {
		return zero
	}
	return state.Cost
}

// addFuturesOrder adds an order for futures or margin with its answer. An exit stays only if its fill can offset that of an entry.
func (b *Book) addFuturesOrder(a *Answer, now time.Time) {
	o, state, key := &a.Order, a.State, SizeKey(a.Order.Symbol, a.Order.Kind)
	if o.IsHedged || o.isUnshown() && !o.IsExit { // an exchange accepts only the entries of its mode
		b.setHedged(key, o.IsHedged)
	}
	o.HasStop = o.HasStop || o.IsHedged && b.Format < Release050 // that too keeps an entry of the other side from cancelling it
	position := b.positionOf(o.Symbol, o.Kind, o.Side, o.IsExit)
	o.HasStop = o.HasStop || a.Sizes[position].Net != b.Reading.Sizes[position].Net // readings before a late answer may have shown the fill
	o.HasStop = o.HasStop || !o.IsExit && b.hasExitAfter(o)
	if at := b.Reading.Sizes[position].RoundTrip.At; at.After(o.Sent) { // the fills until then have cancelled other entries
		o.OpenAt, o.HasStop = at, true
	}
	if state != nil {
		b.noteNewFill(o, state, now)
	}
	if state != nil && (state.Ended || o.IsExit && state.Filled.Sign() > 0) {
		o.Unshown, o.IsStated, o.CanRest = state.Filled, true, o.CanRest && !state.Ended
	}
	b.Day.Marks = b.Day.Marks.WithFill(key, a.Quote, o.certainFill(), state)
	if o.IsExit {
		b.NoteExit(o.Symbol)
		if o.IsLimited && (o.CanRest || o.ID == "") && (state == nil || !state.Ended) {
			b.noteUnstatedExit(unstatedExit{Slot{Symbol: o.Symbol, Kind: o.Kind, Side: o.Side}, o.ID, o.Sent, now, o.certainFill().Abs()})
		}
	} else {
		b.noteOverrun(o, zero, StatedCost(state))
		if o.IsStated && o.Unshown.Less(o.Qty) && state.Successor == "" { // the rest has expired
			o.Value = Scale(o.Value, o.Unshown, o.Qty)
		}
		o.Value = money.Max(o.Value, StatedCost(state))
	}
	if !o.IsExit || o.isUnshown() {
		b.Orders = append(b.Orders, o)
	}
}

// NoteExit notes that an exit from futures or margin may have closed the entries of a symbol that no reading has shown.
func (b *Book) NoteExit(name string) {
	for _, entry := range b.Orders {
		entry.HasStop = entry.HasStop || entry.isUnshown() && IsSamePair(entry.Symbol, name)
	}
}

func (o *Order) isUnshown() bool { return o.ID != "" && o.Unshown.Sign() > 0 }
func (o *Order) isFilled() bool  { return o.IsStated || !o.CanRest }

// certainFill returns what the order has changed in a net position that the exchange does not show yet.
func (o *Order) certainFill() money.Amount {
	if !o.isUnshown() || !o.isFilled() {
		return zero
	}
	return signed(o.Unshown, o.Side)
}

// netSizes returns the positions with these fills, also for the symbols that have only orders.
func (b *Book) netSizes() map[string]money.Amount {
	sizes := map[string]money.Amount{}
	for _, e := range b.Exposures() {
		sizes[SizeKey(e.Symbol, e.Kind)] = b.Reading.Sizes[SizeKey(e.Symbol, e.Kind)].Net
	}
	for _, o := range b.Orders {
		sizes[SizeKey(o.Symbol, o.Kind)] = sizes[SizeKey(o.Symbol, o.Kind)].Add(o.certainFill())
	}
	return sizes
}

// includes reports whether the snapshot shows all that an order for futures or margin can add to a position. A fill that no stop can have
// closed must appear. Any other one may have come and gone between two readings.
func (s *Snapshot) includes(o *Order) bool {
	switch age := s.Began.Sub(o.Seen); {
	case o.Kind == trade.Spot:
		return false
	case o.ID == "":
		return !s.Began.Before(o.shownBy(s.Orders.Times))
	case o.Unshown.IsZero(): // the positions may have shown another node's order instead
		return age >= timing.Listing || !o.IsLimited || o.Value.IsZero()
	case o.IsStated && !o.HasStop && !o.IsExit:
		return age >= timing.Memory
	case !o.isFilled() && o.IsLimited: // it can have been filled at any time before the lagging list showed it
		return age >= 2*s.Lag
	default:
		return age >= s.Lag
	}
}

// UnshownEntries returns the entries that the positions of a snapshot do not show, and whose end the exchange's history can explain.
// It adds the exits whose fill could be taken for an entry's.
func (b *Book) UnshownEntries(s *Snapshot) []*Order {
	if len(b.Reading.Entries) == 0 && !slices.ContainsFunc(b.Orders, func(o *Order) bool { return o.Unshown.Sign() > 0 }) {
		return nil
	}
	next := b.Clone()
	exits := next.ambiguousExits(s, next.matchFills(s))
	return append(exits, where(next.Orders, func(o *Order) bool { // after a moment, a liquidation is likelier than late positions
		return o.Unshown.Sign() > 0 && !o.IsExit && (o.HasStop || !o.IsStated || s.Began.Sub(o.Seen) >= timing.Listing)
	})...)
}

// followEntries makes an order of each entry that the last reading has listed, and that has been filled or has left the list since.
func (b *Book) followEntries(s *Snapshot) {
	for _, last := range b.Reading.Entries {
		o := &Order{Key: "listed " + last.ID, Place: Place{Slot: last.Slot}, Qty: last.Qty, Value: last.Value, Sent: cmp.Or(last.Created, b.Reading.Began)}
		o.ID, o.Filled, o.Seen, o.lateFill = last.ID, last.Filled, s.Began, lateFill{Unshown: rest(last.Qty, last.Filled), CanRest: true, HasStop: true}
		if b.Format >= Release050 {
			o.OpenAt = b.Reading.Began
		}
		if state := o.findIn(s.Orders.Open); state == nil || o.Filled.Less(state.Filled) {
			b.Orders = append(b.Orders, o)
		}
	}
}

// findIn returns the state of an order for futures or margin, or nil. An ID from a batch can be that of another order in it.
func (o *Order) findIn(states []trade.ListedOrder) *trade.ListedOrder {
	for i := range states {
		state := &states[i]
		isIt := o.ID != "" && state.ID == o.ID || o.ID == "" && o.BatchID != "" && state.ID == o.BatchID && state.Qty == o.Qty && state.Side == o.Side
		if isIt && state.Kind == o.Kind && state.Successor == "" && IsSamePair(state.Symbol, o.Symbol) {
			return state
		}
	}
	return nil
}

func (o *Order) stateIn(s *Snapshot) *trade.ListedOrder {
	return cmp.Or(o.findIn(s.Orders.Open), o.findIn(s.Cancelled), o.findIn(s.EndedFutures))
}

// stateFill replaces a presumed fill by the one that the exchange states. The reading counts the rest of an open order.
func (o *Order) stateFill(state *trade.ListedOrder, now time.Time) {
	filled, shown := rest(state.Filled, o.Filled), rest(o.unfilled(), o.Unshown)
	o.Value, o.Unshown = Scale(o.Value, filled, o.unfilled()), rest(filled, shown)
	if o.CanRest || o.ID == "" || !state.Ended { // otherwise it was filled by the time of its answer
		o.Seen = later(o.Seen, now)
	}
	o.IsStated, o.HasStop = true, o.HasStop || o.ID == "" // no exit was noted for it
	o.name(state.ID, "")
}

// closeBy ends an entry's fill if a position's sorted history has as many fills on the other side from then on. That uses up these fills.
// An entry that can rest may have been filled last, so for it only the whole history counts.
// It returns the part of these fills that was taken for a change of the position before.
func (o *Order) closeBy(history []trade.ListedOrder, unshown []*Order, exits []*unstatedExit) (taken money.Amount) {
	at, open := slices.IndexFunc(history, func(other trade.ListedOrder) bool { return other.ID == o.ID && !other.Created.IsZero() }), zero
	for i := at; at >= 0 && i < len(history) && o.isUnshown(); i++ {
		open = open.Add(signed(signed(history[i].Filled, history[i].Side), o.Side))
		if open.Sign() <= 0 && (!o.CanRest || i == len(history)-1) {
			closing := where(unshown, func(c *Order) bool { return !o.IsExit && c.Side != o.Side && c.findIn(history[at:i+1]) != nil })
			used := rest(sum(closing, func(c *Order) money.Amount { return c.findIn(history).Filled }), open.Neg())
			reversed := rest(history[at].Filled, o.Filled.Add(o.Unshown)) // it may have closed another position, and an exit the rest
			used = rest(used, money.Min(reversed, filledBy(exits, history[at:i+1])))
			taken, o.Unshown = takeChange(closing, signed(money.Min(used, o.Unshown), o.Side).Neg()), zero
		}
	}
	return taken
}

// matchFills compares the fills of the book's orders with the change of the positions since the last reading. It returns the new sizes.
func (b *Book) matchFills(s *Snapshot) map[string]size {
	b.followEntries(s)
	b.followExits(s)
	waiting, sizes, presumed := map[string][]*Order{}, map[string]size{}, where(b.Orders, func(o *Order) bool { return !o.IsStated })
	for key := range b.Reading.Sizes {
		sizes[key] = size{}
	}
	for _, p := range s.Positions {
		net := SizeKey(p.Symbol, p.Kind)
		for _, key := range []string{net, net + " " + p.Side} {
			sizes[key] = size{Net: sizes[key].Net.Add(signed(p.Qty, p.Side))}
		}
		if p.IsHedged || sizes[net] != sizes[net+" "+p.Side] {
			b.setHedged(net, true)
		}
	}
	for _, o := range where(b.Orders, func(o *Order) bool { return !o.Unshown.IsZero() }) {
		if state := o.stateIn(s); state != nil && !o.IsStated {
			o.stateFill(state, s.Began)
		}
		if o.isUnshown() && (o.IsHedged || s.IsHedged && o.Kind == trade.Futures) { // at IG, each order has its own mode
			b.setHedged(SizeKey(o.Symbol, o.Kind), true)
		}
	}
	byAge := slices.SortedStableFunc(slices.Values(where(b.Orders, (*Order).isUnshown)), func(a, b *Order) int { return a.Sent.Compare(b.Sent) })
	for _, o := range slices.Backward(byAge) { // the newest first, so that a fill that no reading will show grows old
		key := b.positionOf(o.Symbol, o.Kind, o.Side, o.IsExit)
		waiting[key], sizes[key] = append(waiting[key], o), size{Net: sizes[key].Net}
	}
	for key, now := range sizes {
		if sizes[key] = b.matchPosition(s, key, now, waiting[key], presumed); sizes[key] == (size{}) {
			delete(sizes, key)
		}
	}
	return sizes
}

// matchPosition does that for one position and its unshown orders, the newest first. No fill of the presumed ones was stated before s.
func (b *Book) matchPosition(s *Snapshot, key string, now size, waiting, presumed []*Order) size {
	last := b.Reading.Sizes[key]
	orders := where(waiting, func(o *Order) bool { // a smaller position can come from an exit, so it proves no fill of an entry that may be open
		return o.isFilled() || !o.IsLimited || s.HasNoHistory || signed(now.Net, o.Side).Sign() > 0
	})
	if len(waiting) > 1 && !s.mayHide(waiting[0], waiting) { // the positions show the oldest fill first
		slices.Reverse(orders)
	}
	closesShown := func(o *Order) bool { return o.IsExit && signed(last.Net, o.Side).Sign() < 0 }
	orders = withFirst(withFirst(orders, closesShown), (*Order).isFilled)
	unexplained := takeChange(where(orders, func(o *Order) bool { return o.Sent.Before(b.Reading.Ended) }), last.Unexplained)
	lateExits := where(orders, func(o *Order) bool { return o.IsExit && o.Sent.Before(last.RoundTrip.At) })
	last.RoundTrip.Unbooked = takeChange(lateExits, last.RoundTrip.Unbooked)

	exits := where(b.Exits, func(e *unstatedExit) bool { return SizeKey(e.Symbol, e.Kind) == key })
	left := takeChange(where(orders, closesShown), now.Net.Sub(last.Net))
	noteShown(where(exits, func(e *unstatedExit) bool { return e.ID == "" }), last.Net, now.Net.Sub(last.Net).Sub(left))
	byExits := s.takeStated(exits, now.Net.Sub(left), left)
	now.Unexplained = takeChange(orders, left.Sub(byExits))
	noteShown(where(exits, func(e *unstatedExit) bool { return e.stateIn(s) == nil }), last.Net, now.Unexplained)

	unshown, change, hasMoved := cloneAll(waiting), now.Unexplained, now.Net != last.Net || !last.RoundTrip.Change.IsZero()
	s.offset(where(waiting, (*Order).isFilled), now.Net, last.RoundTrip.Change.Abs())
	history := where(s.EndedFutures, func(o trade.ListedOrder) bool { return b.positionOf(o.Symbol, o.Kind, o.Side, closes(o)) == key })
	beforeHistory := sum(waiting, (*Order).certainFill)
	for _, o := range slices.Backward(waiting) {
		o.HasStop = o.HasStop || hasMoved || o.IsStated && slices.Contains(presumed, o) // an exit can have come in between
		o.HasStop = o.HasStop || slices.ContainsFunc(history, func(other trade.ListedOrder) bool { return other.Side != o.Side && other.Filled.Sign() > 0 })
		if !o.closeBy(b.historyFor(o, history, waiting), orders, exits).IsZero() { // so the fills that have ended explain no change
			change = now.Unexplained.Add(sum(waiting, (*Order).certainFill)).Sub(sum(unshown, (*Order).certainFill))
		}
	}
	if b.Format >= Release050 {
		cancelled := newRoundTrip(unshown, waiting, s.Began)
		if !cancelled.Qty.IsZero() {
			cancelled.Unbooked = sum(waiting, (*Order).certainFill).Sub(beforeHistory)
		}
		now.RoundTrip = last.RoundTrip.next(cancelled, change.Add(byExits), last.Unexplained.Sub(unexplained), s)
	}
	return now
}

// historyFor returns a position's history without the fills that must not count as the close of an order.
func (b *Book) historyFor(o *Order, history []trade.ListedOrder, waiting []*Order) (kept []trade.ListedOrder) {
	mayBeClosed := false // then an entry of the other side may open a position of its own
	for _, fill := range history {
		isExit := closes(fill)
		isWaiting := first(waiting, func(w *Order) bool { return w.ID == fill.ID }) != nil
		mayBeLater := fill.Trigger != "" || first(b.Exits, func(e *unstatedExit) bool { return e.ID == fill.ID && !e.Open.Before(o.OpenAt) }) != nil
		switch {
		case fill.Side == o.Side:
			kept = append(kept, fill)
		case !isWaiting && !mayBeLater && fill.Created.Before(o.OpenAt):
			mayBeClosed = mayBeClosed || isExit && !o.CanRest && fill.Created.After(o.Sent)
		case isExit, !mayBeClosed && isWaiting:
			kept = append(kept, fill)
		case !mayBeClosed && !b.HasAllowance(o.Slot, func(_ string, a Allowance) bool { return a.Side == fill.Side }):
			kept = append(kept, fill) // no node can still publish this entry, and close a second order with it
		}
	}
	return kept
}

func closes(o trade.ListedOrder) bool { return o.Effect == trade.Reduces || o.Forced }

// mayHide reports whether an order of the other side can have undone a fill, so that no reading will show it.
func (s *Snapshot) mayHide(o *Order, unshown []*Order) bool {
	return slices.ContainsFunc(unshown, func(other *Order) bool { return other.Side != o.Side }) ||
		slices.ContainsFunc(s.Orders.Open, func(other trade.ListedOrder) bool { return other.Side != o.Side && IsSamePair(other.Symbol, o.Symbol) })
}

// takeChange takes a position's change from the unshown fills of the orders that can have caused it, and returns the rest.
func takeChange(orders []*Order, change money.Amount) money.Amount {
	for _, o := range orders {
		part := money.Min(o.Unshown, money.Max(zero, signed(change, o.Side)))
		o.Unshown, change = o.Unshown.Sub(part), change.Sub(signed(part, o.Side))
	}
	return change
}

// offset lets unshown purchases and sales cancel each other, because no reading needs to show the position between them. The orders are
// the newest first. An exit is filled for at most the position that there was, which net can misstate by doubt. An entry does not cancel
// one that an exit may have closed before: it would then open a position of its own.
// A market order can end without a fill, so the history must state that first.
func (s *Snapshot) offset(orders []*Order, net, doubt money.Amount) {
	for i, o := range slices.Backward(orders) {
		isNextEntry := func(e *Order) bool { return !e.IsExit && e.Sent.After(o.Sent) } // until then, a node can publish what the exit has closed
		if o.IsExit && (!o.IsStated || slices.ContainsFunc(orders, isNextEntry)) {
			o.Unshown = money.Min(o.Unshown, money.Max(zero, doubt.Sub(signed(net, o.Side))))
		}
		net = net.Add(signed(o.Unshown, o.Side))
		mayBeClosed := func(e *Order) bool { return !o.IsExit && !e.IsExit && e.HasStop && e.Side != o.Side && e.isUnshown() }
		o.HasStop = o.HasStop || slices.ContainsFunc(orders[i+1:], mayBeClosed) // its own fill may never appear
		earlier := where(orders[i+1:], func(e *Order) bool { return e.IsStated && o.IsStated || s.HasNoHistory })
		if at := slices.IndexFunc(earlier, mayBeClosed); at >= 0 { // the history can use this fill for that entry
			earlier = earlier[:at]
		}
		o.Unshown = takeChange(earlier, signed(o.Unshown, o.Side).Neg()).Abs()
	}
}
