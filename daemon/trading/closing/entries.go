package closing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"warder/cluster"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
	"warder/internal/wait"
)

// cancelsEntries reports whether this node must cancel the open entries under a halt. Closing does that too.
func (c *Closer) cancelsEntries(h risk.Halt) bool {
	isLoss := h.ByLossLimit && !h.IsFalse
	return isLoss && !c.cfg.Controls.Halts.IsClosingDue(h) && c.cfg.IsLeader()
}

// entriesRun cancels the open entries under one halt.
type entriesRun struct {
	*run
	// flatSince notes for each order since when it has had nothing to close or to protect. An exchange can show a position late.
	flatSince map[string]time.Time
	// lastOpen and cancelledStops have orders for futures and margin that are not reduce-only.
	lastOpen       []account.Open
	cancelledStops []*exit // that a position may yet need
	// seen has all orders that lastOpen has had, and counted the entries that the book had at the halt. Only these can open a bot's position.
	seen    []account.Open
	counted []*book.Order
}

// cancelForLoss cancels the open entries, until the exchange must have listed those that were on their way, and no order is left
// that would become an entry without its position. It returns when the halt ends.
func (c *Closer) cancelForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	request := Request{Credential: of, Scope: h.Scope, By: c.cfg.Node, haltedAt: h.At}
	r := &entriesRun{run: &run{Closer: c, Request: request}, flatSince: map[string]time.Time{}}
	r.counted = c.cfg.Controls.Accounts.Ledger().Known(of).Orders
	isDue, began := func(now risk.Halt) bool { return now.At.Equal(h.At) && c.cancelsEntries(now) }, time.Now()
	isRecent := func(since time.Time) bool { return time.Since(since) < positionLag }
	backoff := wait.Backoff{First: retryPause, Max: quietRetry}
	for delay, isDone := retryPause, false; ctx.Err() == nil && isDue(c.haltOf(h.Scope)); delay = backoff.Next(delay) {
		if !isDone {
			err := r.cancelEntries(ctx)
			if err != nil {
				c.cfg.Logger.Error("the loss limit cannot cancel all entries", "credential", of, "error", err)
			} else if len(r.cancelledStops) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(r.flatSince)), isRecent) { // soon due
				delay = retryPause
			}
			isDone = err == nil && len(r.lastOpen)+len(r.cancelledStops) == 0 && time.Since(began) > timing.Delivery
		}
		sleep(ctx, delay)
	}
}

// cancelEntries cancels the bots' spot purchases, and the orders for futures and margin that close no position.
func (r *entriesRun) cancelEntries(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(cluster.UsingNow(ctx), longestAttempt)
	defer cancel()
	if err := r.openAccount(ctx); err != nil {
		return err
	}
	precedesHalt := func(o account.Open) bool { return o.Created.Before(r.haltedAt.Add(timing.Answer)) } // a later order is the owner's
	w, orders, unread := r.newPositionsRun(), []account.Open(nil), error(nil)
	if len(w.kinds) > 0 {
		orders, unread = w.openOrders(ctx)
		orders = filter(orders, func(o account.Open) bool { return o.IsRead && o.Effect != trade.Reduces && precedesHalt(o) })
	}
	if len(orders)+len(r.cancelledStops) > 0 {
		w.readPositions(ctx)
		w.findLate(ctx, nil)
		r.restoreStops(ctx, w)
	}
	entries := r.dueEntries(ctx, w, orders)
	known, spot := r.cfg.Controls.Accounts.Ledger().Book(r.Credential), account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	for _, o := range filter(known.Orders, func(o *book.Order) bool { return o.Kind == trade.Spot && o.Side == book.Buy }) {
		spot.Symbols = append(spot.Symbols, o.Symbol)
	}
	if len(spot.Symbols) > 0 {
		listed, err := r.account.Open(ctx, spot)
		isBid := func(o account.Open) bool {
			return o.Kind == trade.Spot && o.Side == book.Buy && known.IsBotsOrder(&o.ListedOrder) && precedesHalt(o)
		}
		entries = append(entries, filter(listed, isBid)...)
		if unread == nil {
			unread = err
		}
	}
	var err error
	for len(entries) > 0 && err == nil && !r.isResumed() { // a stop can be due once its entry is cancelled
		err = w.cancel(ctx, entries)
		entries = r.dueEntries(ctx, w, without(orders, w.cancelled))
	}
	for _, stop := range filter(w.cancelled, account.Open.MayBeStop) {
		last, _ := r.cfg.Controls.Accounts.Price(ctx, r.Credential, stop.Market, stop.Symbol) // without one, its direction can be unknown
		r.cancelledStops = append(r.cancelledStops, r.classify(ctx, stop, last))
	}
	if err != nil {
		return err
	}
	if unread != nil {
		return unread
	}
	return w.unread
}

// dueEntries returns the open orders that may be cancelled now. A stop waits anew for its position when its entry may have been filled.
func (r *entriesRun) dueEntries(ctx context.Context, w *positionsRun, open []account.Open) []account.Open {
	for _, gone := range without(r.lastOpen, open) {
		stops := filter(open, func(o account.Open) bool { return mayProtect(o, gone) })
		if len(stops) > 0 && !r.isUnfiredStop(ctx, gone) {
			for _, stop := range stops {
				delete(r.flatSince, stop.ID)
			}
		}
	}
	r.lastOpen, r.seen = open, append(r.seen, without(open, r.seen)...)
	return w.withoutExits(ctx, filter(open, func(o account.Open) bool {
		if w.showsPositionFor(o) {
			delete(r.flatSince, o.ID)
			return true
		}
		r.flatSince[o.ID] = cmp.Or(r.flatSince[o.ID], time.Now())
		return w.began.Sub(r.flatSince[o.ID]) >= positionLag && !r.awaitsEntry(ctx, o, open)
	}))
}

func mayProtect(stop, entry account.Open) bool {
	return stop.MayBeStop() && stop.Side != entry.Side && stop.Kind == entry.Kind && book.IsSamePair(stop.Symbol, entry.Symbol)
}

// isUnfiredStop reports whether the exchange confirms that an order is a stop that has ended before it fired.
func (r *run) isUnfiredStop(ctx context.Context, o account.Open) bool {
	return o.MayBeStop() && r.hasEndedUnfilled(ctx, o)
}

// hasEndedUnfilled reports whether the exchange confirms that an order has ended without any effect.
func (r *run) hasEndedUnfilled(ctx context.Context, o account.Open) bool {
	state, err := r.account.LookUp(ctx, o.List, o.Symbol, o.ID)
	return err == nil && state.Ended && state.Filled.IsZero() && state.Successor == ""
}

// awaitsEntry reports whether a stop must outlast an entry on the other side, which can be filled until its cancellation arrives.
// If both sides have stops, each may be the entry. The one that is nearest to the price counts as such, because it can fire first.
func (r *run) awaitsEntry(ctx context.Context, stop account.Open, open []account.Open) bool {
	entries := filter(open, func(o account.Open) bool { return mayProtect(stop, o) })
	if len(entries) == 0 || slices.ContainsFunc(entries, func(o account.Open) bool { return !o.MayBeStop() }) {
		return len(entries) > 0
	}
	last, _ := r.cfg.Controls.Accounts.Price(ctx, r.Credential, stop.Market, stop.Symbol) // without one, the lowest trigger is the nearest
	distance := func(o account.Open) money.Amount {
		trigger, _ := money.Parse(o.Trigger)
		return trigger.Sub(last).Abs()
	}
	stops := filter(open, func(o account.Open) bool { return mayProtect(o, stop) || mayProtect(o, entries[0]) })
	return slices.MinFunc(stops, func(a, b account.Open) int { return distance(a).Cmp(distance(b)) }).Side != stop.Side
}

// restoreStops puts back the stops of a position that has appeared soon after their cancellation. They can then only reduce it. If that
// fails, it tells the owner, and the next round tries again.
func (r *entriesRun) restoreStops(ctx context.Context, w *positionsRun) {
	cancelled := slicesx.Map(r.cancelledStops, func(x *exit) account.Open { return x.Open })
	for _, p := range w.positions {
		lost := w.exitsOf(ctx, p, cancelled)
		if len(lost) == 0 || p.Left.IsZero() {
			continue
		}
		if !r.mayHaveEntered(ctx, lost[0]) { // the owner has opened the position by hand
			r.cancelledStops = filter(r.cancelledStops, func(x *exit) bool { return !slices.ContainsFunc(lost, x.Is) })
			continue
		}
		p.all = filter(r.cancelledStops, func(x *exit) bool { return slices.ContainsFunc(lost, x.Is) })
		w.ask(ctx, p)
		w.putBack(ctx, p, true)
		if p.lacksAny() {
			r.cfg.Report(LostStop{
				Credential: r.Credential, Owner: r.Scope.Identity, Symbol: p.Symbol, Orders: slicesx.Map(lost, describe), IsRetried: p.mayChange(),
			})
		}
		r.cancelledStops = filter(r.cancelledStops, func(x *exit) bool { return p.mayChange() || !slices.Contains(p.all, x) })
	}
	mayBeNeeded := func(x *exit) bool { return w.unread != nil || time.Since(r.flatSince[x.ID]) < timing.Delivery }
	r.cancelledStops = filter(r.cancelledStops, mayBeNeeded)
}

// mayHaveEntered reports whether an order from before the halt can have opened the position that a stop would close.
func (r *entriesRun) mayHaveEntered(ctx context.Context, stop account.Open) bool {
	for _, o := range r.counted {
		isEntry := o.Kind == stop.Kind && o.Side != stop.Side && !o.IsExit
		wasSeen := slices.ContainsFunc(r.seen, func(listed account.Open) bool { return listed.ID == o.ID })
		if isEntry && !wasSeen && book.IsSamePair(o.Symbol, stop.Symbol) {
			return true
		}
	}
	return slices.ContainsFunc(r.seen, func(o account.Open) bool { return mayProtect(stop, o) && !r.hasEndedUnfilled(ctx, o) })
}
