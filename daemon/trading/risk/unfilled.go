package risk

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
)

const (
	maxRestingOrders = 20_000 // the futures orders of one credential that a node follows; further ones count in full
	maxVersions      = 100    // the increases of one order that can return
	maxStopLookups   = 20     // in one read
)

// restingOrders are the futures entries whose unfilled part this node will give back to the turnover. The ledger does that for spot.
type restingOrders struct {
	mu           sync.Mutex
	byCredential map[credential.Handle]*restingAccount
}

type restingAccount struct {
	byID             map[string]*restingRequest
	read, readForUse time.Time // when the last read began, and the last one for a used turnover
	hasNews          bool      // an order was placed or cancelled since then
}

// restingRequest has the entries of a batch, or one entry with the versions that amendments have given it. The answer to a batch does not
// say which ID belongs to which order.
type restingRequest struct {
	orders  []order
	sender  identity.Principal
	isBatch bool
	sent    time.Time
}

// canBe reports whether other facts can describe the same futures order.
func (o *order) canBe(other *trade.OrderFacts) bool {
	return o.Side == other.Side && other.Kind == trade.Futures && o.List == other.List && symbol.Key(o.Symbol) == symbol.Key(other.Symbol)
}

// amendedBy returns the entry of the same bot that an amendment changes, or nil. The caller holds mu.
func (s *restingOrders) amendedBy(request *Request, change *order) (r *restingRequest) {
	if resting := s.byCredential[request.Credential]; resting != nil && request.Restates {
		r = resting.byID[change.AmendedID]
	}
	if r == nil || r.isBatch || r.sender != request.Principal || !r.orders[0].canBe(&change.OrderFacts) {
		return nil
	}
	return r
}

// overlap returns the part of an amendment's value that an earlier version of the order has counted: the smaller quantity at the lower
// price. The difference of the two values would be too little, because a part can have been filled at the old price.
func (s *restingOrders) overlap(request *Request, change *order) (counted money.Amount) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.amendedBy(request, change); r != nil {
		for _, old := range r.orders {
			qty := money.Min(old.Qty, change.Qty)
			counted = money.Max(counted, money.Min(book.Scale(old.Notional, qty, old.Qty), book.Scale(change.Notional, qty, change.Qty)))
		}
	}
	return counted
}

// followResting notes the futures entries that the broker has accepted.
func (a *admission) followResting(now time.Time, s Settlement) {
	r := &restingRequest{sender: a.request.Principal, sent: now, isBatch: len(a.orders) > 1}
	for _, o := range a.orders {
		if o.List = cmp.Or(o.List, a.request.Profile.Account.UnfilledList()); o.Effect == trade.Reduces {
			continue
		}
		isUnclear := o.Amends && !a.request.Restates && (!o.GetsNewID || s.OrderID == o.AmendedID)
		if o.Kind != trade.Futures || isUnclear || r.isBatch && (o.Amends || o.Trigger != "") || len(o.Alternatives) > 0 || o.List == "" {
			return // the end of such an order must not pass for that of another one in its batch
		}
		if !o.AtMarket || o.Trigger != "" {
			r.orders = append(r.orders, o)
		}
	}
	if len(r.orders) == 0 || s.Rejected && !r.isBatch { // the turnover of a rejected order has returned already
		return
	}
	a.quotas.resting.mu.Lock()
	defer a.quotas.resting.mu.Unlock()
	if old := a.quotas.resting.amendedBy(&a.request, &r.orders[0]); old != nil {
		old.orders = slices.DeleteFunc(old.orders, func(o order) bool { return o.turnover().IsZero() })
		old.orders = append(old.orders[:min(len(old.orders), maxVersions)], r.orders[0])
		return
	}
	of := a.quotas.resting.byCredential[a.request.Credential]
	if of == nil {
		of = &restingAccount{byID: map[string]*restingRequest{}, read: now}
		a.quotas.resting.byCredential[a.request.Credential] = of
	}
	for _, id := range append(slices.Clip(s.BatchIDs), s.OrderID) {
		if id != "" && len(of.byID) < maxRestingOrders {
			of.byID[id], of.hasNews = r, true
		}
	}
}

// noteEnded gives back what ended orders have not filled, and reports whether that was anything.
func (s *restingOrders) noteEnded(of credential.Handle, listed ...trade.ListedOrder) (hasRefunded bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	resting := s.byCredential[of]
	for i := 0; i < len(listed) && resting != nil; i++ {
		o := &listed[i]
		r := resting.byID[o.ID]
		if r == nil || !o.Ended || o.Successor != "" { // a stop that has placed another order counts in full
			continue
		}
		at := slices.IndexFunc(r.orders, func(sent order) bool {
			if o.Symbol == "" { // an order that was cancelled before it could fill names only its list
				return sent.List == o.List
			}
			hasSize := sent.Qty == o.Qty && (!r.isBatch || sent.Price == o.Price) || !r.isBatch && o.Filled.IsZero()
			return sent.canBe(&o.OrderFacts) && hasSize && o.Effect == trade.Increases
		})
		if at < 0 {
			continue
		}
		delete(resting.byID, o.ID)
		versions := r.orders
		if r.isBatch {
			versions = r.orders[at : at+1]
		}
		hasRefunded = refundUnfilled(versions, o.Filled) || hasRefunded
		r.orders[at].Side = "ended" // so that it matches no other ID
	}
	return hasRefunded
}

// refundUnfilled gives back what the versions of an ended order have counted, except for its fills at the highest of their prices.
func refundUnfilled(versions []order, filled money.Amount) (hasRefunded bool) {
	var kept money.Amount
	for _, o := range versions {
		kept = money.Max(kept, o.Notional.Sub(book.Scale(o.Notional, o.Qty.Sub(filled), o.Qty)))
	}
	for _, o := range versions {
		part := money.Min(kept, o.turnover())
		refund(o.spent)(o.turnover().Sub(part))
		kept, hasRefunded = kept.Sub(part), hasRefunded || part != o.turnover()
	}
	return hasRefunded
}

// noteCancellation notes that a bot has cancelled something. state is what the broker has answered, or nil.
func (s *restingOrders) noteCancellation(of credential.Handle, state *trade.ListedOrder) {
	if state != nil {
		s.noteEnded(of, *state)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if resting := s.byCredential[of]; resting != nil {
		resting.hasNews = true
	}
}

// plan returns what a read must ask for, or no symbols if none is due. For a used turnover, the read goes back to the oldest order.
func (s *restingOrders) plan(of credential.Handle, now time.Time, isUsedUp bool) (
	f account.Filter, since time.Time, stops []trade.ListedOrder,
) {
	s.mu.Lock()
	defer s.mu.Unlock()
	resting := s.byCredential[of]
	if resting == nil {
		return f, since, nil
	}
	maps.DeleteFunc(resting.byID, func(_ string, r *restingRequest) bool { return !ValuePerDay.windowAt(r.sent).end().After(now) })
	if len(resting.byID) == 0 {
		delete(s.byCredential, of)
		return f, since, nil
	}
	earliest := resting.read.Add(-timing.Refunds)
	if isUsedUp && now.Sub(resting.readForUse).Abs() >= timing.RefundPause {
		resting.readForUse, earliest = now, time.Time{}
	} else if isUsedUp || !resting.hasNews {
		return f, since, nil
	}
	resting.read, resting.hasNews, since = now, false, now
	for id, r := range resting.byID {
		if r.sent.Before(earliest) {
			continue
		}
		if r.sent.Before(since) {
			since = r.sent
		}
		if r.orders[0].Trigger != "" && len(stops) < maxStopLookups { // a history lacks the stops that have ended before they fired
			stops = append(stops, trade.ListedOrder{OrderFacts: r.orders[0].OrderFacts, ID: id})
		}
		for _, o := range r.orders {
			f.Symbols, f.Lists = append(f.Symbols, o.Symbol), append(f.Lists, o.List)
		}
	}
	f = account.Filter{Symbols: sortedSet(f.Symbols), Lists: sortedSet(f.Lists), Kinds: []trade.MarketKind{trade.Futures}}
	return f, since.Add(-timing.Answer), stops
}

// returnUnfilled asks the broker which futures entries have ended, and reports whether any turnover has returned. After an error, the
// orders keep counting.
func (q *Quotas) returnUnfilled(ctx context.Context, of credential.Handle, isUsedUp bool) bool {
	filter, since, stops := q.resting.plan(of, q.clock(), isUsedUp)
	if len(filter.Symbols) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Prices)
	defer cancel()
	opened, err := q.accounts.Reader(of).Open(ctx)
	history, canRead := opened.Source.(reader.FillSource)
	if err != nil || !canRead {
		return false
	}
	listed, _ := history.RecentFills(ctx, filter, since) // also a part of the list is true
	for _, stop := range stops {
		if state, err := opened.LookUp(ctx, stop.List, stop.Symbol, stop.ID); err == nil {
			listed = append(listed, state)
		}
	}
	return q.resting.noteEnded(of, listed...)
}

// runRefunds gives unspent turnover back until ctx ends.
func (q *Quotas) runRefunds(ctx context.Context) {
	for wait.Sleep(ctx, timing.Refunds) == nil {
		q.resting.mu.Lock()
		all := slices.Collect(maps.Keys(q.resting.byCredential))
		q.resting.mu.Unlock()
		for _, of := range all {
			q.returnUnfilled(ctx, of, false)
		}
	}
}

// usedTurnoverError is a refusal by a turnover that counts fills.
type usedTurnoverError struct{ error }

func (e usedTurnoverError) Unwrap() error { return e.error }
