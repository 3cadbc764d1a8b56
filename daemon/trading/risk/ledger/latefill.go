package ledger

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

// shortWait is how long a fill counts that no reading shows, if the broker has not stated it, or if a stop may have closed the position.
// Otherwise it counts for [longestSearch].
const shortWait = time.Minute

// lateFill is the part of an order for futures or margin that has changed a position, until the broker's positions show that.
type lateFill struct {
	Unshown money.Amount `json:"unshown,omitzero"`
	// IsStated means that the broker's answer has the fill. Otherwise Warder presumes it, because the order could be filled at once.
	IsStated bool `json:"stated,omitempty"`
	HasLimit bool `json:"has_limit,omitempty"`
	HasStop  bool `json:"has_stop,omitempty"` // an exit that Warder does not see can close the position
	IsExit   bool `json:"exit,omitempty"`
}

// size is the position in one symbol and kind of market. A short position is negative.
type size struct {
	Net money.Amount `json:"net,omitzero"`
	// Unexplained is the part of the last change of Net that no order in the record has explained. Its order may not be published yet.
	Unexplained money.Amount `json:"unexplained,omitzero"`
}

func sizeKey(name string, kind trade.MarketKind) string { return string(kind) + " " + symbol.Key(name) }

func signed(qty money.Amount, side string) money.Amount {
	if side == sell {
		return qty.Neg()
	}
	return qty
}

// expectedFill returns what a new order does to a position if the broker accepts it.
func expectedFill(o Order) (f lateFill) {
	if o.Facts.Kind == trade.Spot {
		return f
	}
	f = lateFill{HasLimit: !o.Facts.AtMarket, HasStop: len(o.Facts.Attached) > 0, IsExit: o.Facts.Effect == trade.Reduces}
	if (o.Facts.AtMarket || o.MeetsMarket) && o.Facts.Trigger == "" && o.Facts.Side != "" && !o.Facts.Amends {
		f.Unshown = o.Facts.Qty
	}
	return f
}

// FollowExit returns a ticket for an exit from futures or margin, or nil if no fill can wait for a reading. Its fill offsets an entry's.
func (l *Ledger) FollowExit(o Order) *Ticket {
	if !l.book(o.Credential).current().hasBalancesFeature {
		return nil
	}
	t := l.Follow(o)
	t.order.Value = zero
	return t
}

// NoteCancellation notes that a bot has cancelled orders. So a limit order that the broker no longer lists need not be filled.
func (l *Ledger) NoteCancellation(of credential.Handle) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastCancellation = l.cfg.Clock()
}

// expectFill notes what the answer to an order for futures or margin says. It returns false if the record does not need the order.
func (r *record) expectFill(o *order, state *trade.ListedOrder) bool {
	isExit := o.IsExit
	if state != nil && (state.Filled.Sign() > 0 || state.Ended) {
		o.Unshown, o.IsStated = state.Filled, true
	}
	if !r.hasBalancesFeature || o.ID == "" || o.Unshown.IsZero() {
		o.lateFill = lateFill{}
	}
	for _, entry := range r.Orders {
		if isExit && entry.Unshown.Sign() > 0 && isSamePair(entry.Symbol, o.Symbol) {
			entry.HasStop = true
		}
	}
	return !isExit || o.IsExit
}

// awaitsPosition reports whether a reading that began at a time lacks the order's fill.
func (o *order) awaitsPosition(began time.Time) bool {
	wait := shortWait
	if o.IsStated && !o.HasStop && !o.IsExit {
		wait = longestSearch
	}
	return o.Unshown.Sign() > 0 && began.Sub(o.Seen) < wait
}

// matchFills compares the fills of the record's orders with the change of the positions since the last reading. It returns the new sizes.
func (r *record) matchFills(s *snapshot) map[string]size {
	if !r.hasBalancesFeature {
		return nil
	}
	waiting, sizes := map[string][]*order{}, map[string]size{}
	for _, o := range slices.Backward(r.Orders) { // the newest first, so that a fill that no reading will show grows old
		if o.Unshown.Sign() > 0 && !o.IsStated && (o.HasLimit && !s.lastCancellation.Before(o.Sent) ||
			slices.ContainsFunc(s.orders.open, func(open trade.ListedOrder) bool { return open.ID == o.ID && isSamePair(open.Symbol, o.Symbol) })) {
			o.Unshown = zero
		}
		if key := sizeKey(o.Symbol, o.Kind); o.Unshown.Sign() > 0 {
			waiting[key], sizes[key] = append(waiting[key], o), size{}
		}
	}
	for key := range r.Reading.Sizes {
		sizes[key] = size{}
	}
	for key, net := range s.positions {
		sizes[key] = size{Net: net}
	}
	for key, now := range sizes {
		last, orders := r.Reading.Sizes[key], waiting[key]
		explain(slices.DeleteFunc(slices.Clone(orders), func(o *order) bool { return !o.Sent.Before(r.Reading.Ended) }), last.Unexplained)
		now.Unexplained = explain(orders, now.Net.Sub(last.Net))
		offset(orders, now.Net)
		if sizes[key] = now; now == (size{}) {
			delete(sizes, key)
		}
	}
	return sizes
}

// explain takes a position's change from the unshown fills of the orders that can have caused it, and returns the rest.
func explain(orders []*order, change money.Amount) money.Amount {
	for _, o := range orders {
		part := money.Min(o.Unshown, money.Max(zero, signed(change, o.Side)))
		o.Unshown, change = o.Unshown.Sub(part), change.Sub(signed(part, o.Side))
	}
	return change
}

// offset lets unshown purchases and sales cancel each other, because no reading needs to show the position between them. The orders are
// the newest first. An exit is filled for at most the position that there was.
func offset(orders []*order, net money.Amount) {
	for i, o := range slices.Backward(orders) {
		if o.IsExit {
			o.Unshown = money.Min(o.Unshown, money.Max(zero, signed(net, o.Side).Neg()))
		}
		net = net.Add(signed(o.Unshown, o.Side))
		o.Unshown = explain(orders[i+1:], signed(o.Unshown, o.Side).Neg()).Abs()
	}
}
