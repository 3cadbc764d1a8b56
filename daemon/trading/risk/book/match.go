package book

import (
	"slices"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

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
	exits := where(b.Exits, func(e *unstatedExit) bool { return SizeKey(e.Symbol, e.Kind) == key })
	orders := s.candidates(waiting, last.Net, now.Net)
	unexplained := takeChange(where(orders, func(o *Order) bool { return o.Sent.Before(b.Reading.Ended) }), last.Unexplained)
	lateExits := where(orders, func(o *Order) bool { return o.IsExit && o.Sent.Before(last.RoundTrip.At) })
	last.RoundTrip.Unbooked = takeChange(lateExits, last.RoundTrip.Unbooked)

	left := takeChange(where(orders, exitsFrom(last.Net)), now.Net.Sub(last.Net))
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

// candidates returns the orders that a change of a position can show, the likeliest first.
func (s *Snapshot) candidates(waiting []*Order, last, now money.Amount) []*Order {
	orders := where(waiting, func(o *Order) bool { // a smaller position can come from an exit, so it proves no fill of an entry that may be open
		return o.isFilled() || !o.IsLimited || s.HasNoHistory || signed(now, o.Side).Sign() > 0
	})
	if len(waiting) > 1 && !s.mayHide(waiting[0], waiting) { // the positions show the oldest fill first
		slices.Reverse(orders)
	}
	return withFirst(withFirst(orders, exitsFrom(last)), (*Order).isFilled)
}

// exitsFrom selects the exits that reduce a position.
func exitsFrom(net money.Amount) func(*Order) bool {
	return func(o *Order) bool { return o.IsExit && signed(net, o.Side).Sign() < 0 }
}

// closeBy ends an entry's fill if a position's sorted history has as many fills on the other side from then on. That uses up these fills.
// An entry that can rest may have been filled last, so with one on either side only the whole history counts.
// It returns the part of these fills that was taken for a change of the position before.
func (o *Order) closeBy(history []trade.ListedOrder, unshown []*Order, exits []*unstatedExit) (taken money.Amount) {
	at, open := slices.IndexFunc(history, func(other trade.ListedOrder) bool { return other.ID == o.ID && !other.Created.IsZero() }), zero
	for i := at; at >= 0 && i < len(history) && o.isUnshown(); i++ {
		open = open.Add(signed(signed(history[i].Filled, history[i].Side), o.Side))
		isLast := i == len(history)-1
		if open.Sign() > 0 || o.CanRest && !isLast {
			continue
		}
		closing := where(unshown, func(c *Order) bool { return !o.IsExit && c.Side != o.Side && c.findIn(history[at:i+1]) != nil })
		if isLast || !slices.ContainsFunc(closing, func(c *Order) bool { return c.CanRest && !c.IsExit }) {
			used := rest(sum(closing, func(c *Order) money.Amount { return c.findIn(history).Filled }), open.Neg())
			reversed := rest(history[at].Filled, o.Filled.Add(o.Unshown)) // it may have closed another position, and an exit the rest
			used = rest(used, money.Min(reversed, filledBy(exits, history[at:i+1])))
			taken, o.Unshown = takeChange(closing, signed(money.Min(used, o.Unshown), o.Side).Neg()), zero
		}
	}
	return taken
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
			opened := signed(sum(orders[i+1:], (*Order).certainFill), o.Side).Neg() // net can include later entries
			o.Unshown = money.Min(o.Unshown, money.Max(money.Max(zero, opened), doubt.Sub(signed(net, o.Side))))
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
