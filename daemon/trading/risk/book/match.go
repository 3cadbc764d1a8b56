package book

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// matchFills compares the fills of the book's orders with the change of the positions since the last reading. It returns the new sizes.
func (b *Book) matchFills(s *Snapshot) map[string]size {
	b.followEntries(s)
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
		if state := cmp.Or(o.stateIn(s), b.firedBy(o, s)); state != nil && !o.IsStated {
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
	for _, o := range where(byAge, func(o *Order) bool { return o.Unshown.IsZero() }) {
		o.Cost = o.Value // see [Order.wasShown]
	}
	return sizes
}

// matchPosition does that for one position and its unshown orders, the newest first. No fill of the presumed ones was stated before s.
func (b *Book) matchPosition(s *Snapshot, key string, now size, waiting, presumed []*Order) size {
	last := b.Reading.Sizes[key]
	mayBeOpen := func(o *Order) bool { return o.IsExit && !o.isFilled() }
	orders := s.candidates(slices.DeleteFunc(slices.Clone(waiting), mayBeOpen), last.Net, now.Net)
	takeChange(where(orders, func(o *Order) bool { return o.Sent.Before(b.Reading.Ended) }), last.Unexplained)
	canExplain := func(o *Order) bool { // the oldest exits close the last position, and only an entry opens a new one
		earlier := where(orders, func(e *Order) bool { return e.IsExit && e.Side == o.Side && e.Sent.Before(o.Sent) })
		return !o.IsExit || signed(last.Net.Add(sum(earlier, (*Order).certainFill)), o.Side).Sign() < 0
	}
	now.Unexplained = takeChange(withFirst(orders, canExplain), now.Net.Sub(last.Net))
	for _, exit := range where(waiting, mayBeOpen) { // any of them can be the cause, so its fill must not offset an entry later
		takeChange([]*Order{exit}, now.Unexplained)
	}
	s.offset(where(waiting, (*Order).isFilled), now.Net)
	history := where(s.EndedFutures, func(o trade.ListedOrder) bool { return b.positionOf(o.Symbol, o.Kind, o.Side, closes(o)) == key })
	for _, o := range slices.Backward(waiting) {
		o.HasStop = o.HasStop || now.Net != last.Net || o.IsStated && slices.Contains(presumed, o) // an exit can have come in between
		o.HasStop = o.HasStop || slices.ContainsFunc(history, func(other trade.ListedOrder) bool { return other.Side != o.Side && other.Filled.Sign() > 0 })
		o.closeBy(history, orders)
	}
	b.reopen(s, key, now, history)
	return now
}

// reopen counts shown entries again if a position moves against them, although the history says that they are still held. Late positions
// do that when they show earlier round trips, and each of these would make room for another entry.
func (b *Book) reopen(s *Snapshot, key string, now size, history []trade.ListedOrder) {
	entries := where(b.Orders, func(o *Order) bool {
		return o.wasShown() && signed(now.Unexplained, o.Side).Sign() < 0 && b.positionOf(o.Symbol, o.Kind, o.Side, false) == key
	})
	if len(entries) == 0 || s.HasNoHistory {
		return
	}
	side, held, newest := entries[0].Side, zero, time.Time{}
	for _, fill := range history {
		if !slices.ContainsFunc(b.Orders, func(o *Order) bool { return o.ID == fill.ID && o.Side == side && o.isUnshown() }) {
			held, newest = money.Max(zero, held.Add(signed(signed(fill.Filled, fill.Side), side))), fill.Created
		}
	}
	unlisted := where(entries, func(o *Order) bool { return o.Sent.After(newest) && o.stateIn(s) == nil }) // the history can lag too
	lacking := rest(held.Add(sum(unlisted, (*Order).unfilled)), money.Max(zero, signed(now.Net, side)))
	lacking = money.Min(lacking, now.Unexplained.Abs())
	for _, o := range slices.Backward(entries) {
		if part := money.Min(lacking, o.unfilled()); part.Sign() > 0 {
			o.Unshown, o.Cost, o.HasStop, lacking = part, zero, true, lacking.Sub(part)
		}
	}
}

// candidates returns the orders that a change of a position can show, the likeliest first.
func (s *Snapshot) candidates(waiting []*Order, last, now money.Amount) []*Order {
	orders := where(waiting, func(o *Order) bool { // a smaller position can come from an exit, so it proves no fill of an entry that may be open
		return o.isFilled() || !o.IsLimited || s.HasNoHistory || signed(now, o.Side).Sign() > 0
	})
	if len(waiting) > 1 && !s.mayHide(waiting[0], waiting) { // the positions show the oldest fill first
		slices.Reverse(orders)
	}
	reduces := func(o *Order) bool { return o.IsExit && signed(last, o.Side).Sign() < 0 }
	isListedIfOpen := func(o *Order) bool { return o.isFilled() || s.Began.Sub(o.Sent) >= timing.Listing } // a newer one may just rest
	return withFirst(withFirst(withFirst(orders, isListedIfOpen), reduces), (*Order).isFilled)
}

// closeBy ends an entry's fill if a position's sorted history has as many fills on the other side from then on. That uses up these fills.
// An entry that can rest may have been filled last, so with one on either side only the whole history counts.
func (o *Order) closeBy(history []trade.ListedOrder, unshown []*Order) {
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
			takeChange(closing, signed(money.Min(used, o.Unshown), o.Side).Neg())
			o.Unshown = zero
		}
	}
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
// the newest first. An exit is filled for at most the position that there was. An entry does not cancel one that an exit may have closed
// before: it would then open a position of its own. A market order can end without a fill, so the history must state that first.
func (s *Snapshot) offset(orders []*Order, net money.Amount) {
	for i, o := range slices.Backward(orders) {
		isNextEntry := func(e *Order) bool { return !e.IsExit && e.Sent.After(o.Sent) } // until then, a node can publish what the exit has closed
		if o.IsExit && (!o.IsStated || slices.ContainsFunc(orders, isNextEntry)) {
			opened := signed(sum(orders[i+1:], (*Order).certainFill), o.Side).Neg() // net can include later entries
			o.Unshown = money.Min(o.Unshown, money.Max(money.Max(zero, opened), signed(net, o.Side).Neg()))
		}
		net = net.Add(signed(o.Unshown, o.Side))
		mayBeClosed := func(e *Order) bool {
			areOpposedEntries := !o.IsExit && !e.IsExit && e.Side != o.Side
			return areOpposedEntries && e.isUnshown() && s.mayHaveExitBetween(e, o)
		}
		o.HasStop = o.HasStop || slices.ContainsFunc(orders[i+1:], mayBeClosed) // its own fill may never appear
		earlier := where(orders[i+1:], func(e *Order) bool { return e.IsStated && o.IsStated || s.HasNoHistory })
		if at := slices.IndexFunc(earlier, mayBeClosed); at >= 0 { // the history can use this fill for that entry
			earlier = earlier[:at]
		}
		o.Unshown = takeChange(earlier, signed(o.Unshown, o.Side).Neg()).Abs()
	}
}

// mayHaveExitBetween reports whether an exit can have closed an entry before a later order on the other side was filled.
func (s *Snapshot) mayHaveExitBetween(entry, next *Order) bool {
	first := entry.findIn(s.EndedFutures)
	isRival := func(o trade.ListedOrder) bool {
		isPlain := o.AtMarket && o.Trigger == "" // any other order can be filled long after it was placed
		if isPlain && first != nil && o.Created.Before(first.Created) {
			return false
		}
		return o.Side != entry.Side && closes(o) && o.Filled.Sign() > 0
	}
	return entry.HasStop && (next.findIn(s.EndedFutures) == nil || slices.ContainsFunc(s.EndedFutures, isRival))
}
