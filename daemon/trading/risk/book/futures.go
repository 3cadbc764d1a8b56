package book

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// lateFill is the part of an order for futures or margin that has changed a position, until the exchange's positions show that.
type lateFill struct {
	Unshown money.Amount `json:"unshown,omitzero"`
	// IsStated means that the exchange's answer has the fill. Otherwise Warder presumes it, because the order could be filled at once.
	IsStated bool `json:"stated,omitempty"`
	HasLimit bool `json:"has_limit,omitempty"`
	HasStop  bool `json:"has_stop,omitempty"` // an exit that Warder does not see can close the position
	IsExit   bool `json:"exit,omitempty"`
}

// size is the position in one symbol and kind of market. A short position is negative.
type size struct {
	Net money.Amount `json:"net,omitzero"`
	// Unexplained is the part of the last change of Net that no order in the book has explained. Its order may not be published yet.
	Unexplained money.Amount `json:"unexplained,omitzero"`
}

func sizeKey(name string, kind trade.MarketKind) string { return string(kind) + " " + symbol.Key(name) }

func signed(qty money.Amount, side string) money.Amount {
	if side == Sell {
		return qty.Neg()
	}
	return qty
}

// ExpectFill notes what a new order for futures or margin does to a position if the exchange accepts it. meetsMarket means that its limit
// price lets it be filled at once.
func (o *Order) ExpectFill(f *trade.OrderFacts, meetsMarket bool) {
	o.lateFill = lateFill{HasLimit: !f.AtMarket, HasStop: len(f.Attached) > 0, IsExit: f.Effect == trade.Reduces}
	if (f.AtMarket || meetsMarket) && f.Trigger == "" && f.Side != "" && !f.Amends {
		o.Unshown = f.Qty
	}
}

// StatedCost returns what a purchase has cost by an answer, or 0.
func StatedCost(state *trade.ListedOrder) money.Amount {
	if state == nil || !state.QtyInCoins || state.Side != Buy {
		return zero
	}
	return state.Cost
}

// addFuturesOrder adds an order for futures or margin with its answer. An exit stays only if its fill can offset that of an entry.
func (b *Book) addFuturesOrder(o *Order, state *trade.ListedOrder, now time.Time) {
	isExit := o.IsExit
	if state != nil && (state.Filled.Sign() > 0 || state.Ended) {
		b.noteNewFill(o, state, now)
		o.Unshown, o.IsStated = state.Filled, true
	}
	if !isExit {
		b.noteOverrun(o, zero, StatedCost(state))
		o.Value = money.Max(o.Value, StatedCost(state))
	}
	if o.ID == "" || o.Unshown.IsZero() {
		o.lateFill = lateFill{}
	}
	for _, entry := range b.Orders {
		if isExit && entry.Unshown.Sign() > 0 && IsSamePair(entry.Symbol, o.Symbol) {
			entry.HasStop = true
		}
	}
	if !isExit || o.IsExit {
		b.Orders = append(b.Orders, o)
	}
}

// includes reports whether the snapshot shows all that an order for futures or margin can add to a position. A fill that no stop can have
// closed must appear. Any other one may have come and gone between two readings.
func (s *Snapshot) includes(o *Order) bool {
	wait := s.Orders.Lag
	if o.IsStated && !o.HasStop && !o.IsExit {
		wait = timing.Memory
	}
	switch age := s.Began.Sub(o.Seen); {
	case o.Kind == trade.Spot || o.Unshown.Sign() > 0 && age < wait:
		return false
	case o.ID == "":
		return !s.Began.Before(o.shownBy(s.Orders.Times))
	case age >= timing.Listing:
		return true
	}
	return !o.Amends && slices.ContainsFunc(s.Entries, func(e ListedEntry) bool {
		return e.ID == o.ID && e.Kind == o.Kind && e.Side == o.Side && IsSamePair(e.Symbol, o.Symbol) && s.Began.After(o.Seen)
	})
}

// UnshownEntries returns the entries whose fills the positions of a snapshot do not show, and that a stop may have closed.
func (b *Book) UnshownEntries(s *Snapshot) []*Order {
	isUnshown := func(o *Order) bool { return o.Unshown.Sign() > 0 && o.HasStop && !o.IsExit }
	if !slices.ContainsFunc(b.Orders, isUnshown) {
		return nil
	}
	next := b.Clone()
	next.matchFills(s)
	return where(next.Orders, isUnshown)
}

// isClosedIn reports whether the exchange's history has an entry, and from then on as many fills on the other side as on its own.
func (o *Order) isClosedIn(history []trade.ListedOrder) bool {
	history = where(history, func(other trade.ListedOrder) bool { return other.Kind == o.Kind && IsSamePair(other.Symbol, o.Symbol) })
	at := slices.IndexFunc(history, func(other trade.ListedOrder) bool { return other.ID == o.ID })
	if at < 0 || history[at].Created.IsZero() {
		return false
	}
	since := where(history, func(other trade.ListedOrder) bool { return !other.Created.Before(history[at].Created) })
	return signed(sum(since, func(other trade.ListedOrder) money.Amount { return signed(other.Filled, other.Side) }), o.Side).Sign() <= 0
}

// matchFills compares the fills of the book's orders with the change of the positions since the last reading. It returns the new sizes.
func (b *Book) matchFills(s *Snapshot) map[string]size {
	waiting, sizes := map[string][]*Order{}, map[string]size{}
	for _, o := range slices.Backward(b.Orders) { // the newest first, so that a fill that no reading will show grows old
		if o.Unshown.IsZero() {
			continue
		}
		isOpen := slices.ContainsFunc(s.Orders.Open, func(open trade.ListedOrder) bool { return open.ID == o.ID && IsSamePair(open.Symbol, o.Symbol) })
		mayBeCancelled := o.HasLimit && !s.LastCancellation.Before(o.Sent)
		if !o.IsStated && (isOpen || mayBeCancelled) || o.isClosedIn(s.EndedFutures) {
			o.Unshown = zero
			continue
		}
		key := sizeKey(o.Symbol, o.Kind)
		waiting[key], sizes[key] = append(waiting[key], o), size{}
	}
	for key := range b.Reading.Sizes {
		sizes[key] = size{}
	}
	for _, p := range s.Positions {
		key := sizeKey(p.Symbol, p.Kind)
		sizes[key] = size{Net: sizes[key].Net.Add(signed(p.Qty, p.Side))}
	}
	for key, now := range sizes {
		last, orders := b.Reading.Sizes[key], waiting[key]
		explain(where(orders, func(o *Order) bool { return o.Sent.Before(b.Reading.Ended) }), last.Unexplained)
		now.Unexplained = explain(orders, now.Net.Sub(last.Net))
		offset(orders, now.Net)
		sizes[key] = now
		if now == (size{}) {
			delete(sizes, key)
		}
	}
	return sizes
}

// explain takes a position's change from the unshown fills of the orders that can have caused it, and returns the rest.
func explain(orders []*Order, change money.Amount) money.Amount {
	for _, o := range orders {
		part := money.Min(o.Unshown, money.Max(zero, signed(change, o.Side)))
		o.Unshown, change = o.Unshown.Sub(part), change.Sub(signed(part, o.Side))
	}
	return change
}

// offset lets unshown purchases and sales cancel each other, because no reading needs to show the position between them. The orders are
// the newest first. An exit is filled for at most the position that there was.
func offset(orders []*Order, net money.Amount) {
	for i, o := range slices.Backward(orders) {
		if o.IsExit && !o.IsStated {
			o.Unshown = money.Min(o.Unshown, money.Max(zero, signed(net, o.Side).Neg()))
		}
		net = net.Add(signed(o.Unshown, o.Side))
		o.Unshown = explain(orders[i+1:], signed(o.Unshown, o.Side).Neg()).Abs()
	}
}
