package closing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/cluster"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// The pause after an attempt that has left something open doubles from firstRetry to lastRetry. Each attempt can cancel a stop for a moment.
const firstRetry, lastRetry = 15 * time.Second, 10 * time.Minute

// quietRetry is the longest pause after an attempt that has cancelled nothing for a position that remains.
const quietRetry = 30 * time.Second

// longestAttempt bounds one attempt to close a credential's positions.
const longestAttempt = 2 * time.Minute

// Run closes the positions that loss limits ask for, takes over abandoned plans, and puts stops back that had to wait. It returns ctx's error.
func (c *Closer) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	var running sync.Map // the scopes of halts, and the IDs of plans
	once := func(key any, job func()) {
		if _, isRunning := running.LoadOrStore(key, true); !isRunning {
			jobs.Go(func() { defer running.Delete(key); job() })
		}
	}
	halts, plans := time.Tick(time.Second), time.Tick(planRenewal)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case job := <-c.jobs:
			jobs.Go(func() { job(ctx) })
		case <-halts:
			for _, h := range c.due() {
				once(h.Scope, func() { c.closeForLoss(ctx, h) })
			}
			for _, h := range filter(c.cfg.Controls.Halts(), c.cancelsEntries) {
				once([2]any{h.Scope, h.At}, func() { c.cancelForLoss(ctx, h) })
			}
		case <-plans:
			for _, p := range c.abandoned(ctx) {
				once(p.ID, func() { c.takeOver(ctx, p) })
			}
		}
	}
}

// due returns the halts whose positions this node must close.
func (c *Closer) due() []risk.Halt {
	return filter(c.cfg.Controls.Halts(), func(h risk.Halt) bool { return c.cfg.Controls.IsClosingDue(h) && c.cfg.IsLeader() })
}

// attempt is Close, unless a sale of an earlier run that nobody follows can still take effect.
func (c *Closer) attempt(ctx context.Context, request Request) Result {
	ctx, cancel := context.WithTimeout(ctx, longestAttempt)
	defer cancel()
	mustWait := func(p plan) bool {
		return p.Credential == request.Credential && p.Wait > 0 && c.cfg.Clock().Before(p.Until.Add(p.Wait))
	}
	if slices.ContainsFunc(c.plans(ctx), mustWait) {
		return Result{Items: []Item{{Outcome: Unknown, Notes: []string{"an earlier closing order can still be filled"}}}}
	}
	return c.Close(ctx, request)
}

// closeForLoss repeats its attempts until all is closed, or the halt no longer asks this node for it.
func (c *Closer) closeForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	isDue := func() bool {
		return len(filter(c.due(), func(now risk.Halt) bool { return now.Scope == h.Scope && now.At.Equal(h.At) })) > 0
	}
	alarm := time.AfterFunc(time.Minute, func() { c.cfg.Report(LostStop{Credential: of, IsUnfinished: true, IsRetried: true}) })
	defer alarm.Stop()
	for wait := firstRetry; isDue(); wait = min(2*wait, lastRetry) {
		result := c.attempt(ctx, Request{Credential: of, Scope: h.Scope, By: c.cfg.Node, haltedAt: h.At, isRepeated: true, isForLoss: true})
		if !result.IsComplete() {
			c.cfg.Logger.Error("the loss limit cannot close all positions", "credential", of, "positions", result.Items, "problems", result.Problems)
		} else if err := c.cfg.Controls.NoteClosed(ctx, h.Scope, h.At); err == nil {
			c.cfg.Logger.Warn("the loss limit has closed the positions", "credential", of, "positions", result.Items)
			return
		}
		if result.isLate() {
			wait = retryPause
		} else if result.awaitsOrder() || !slices.ContainsFunc(result.Items, func(i Item) bool { return i.Orders > 0 }) {
			wait = min(wait, quietRetry)
		}
		if result.heldFor > 0 {
			wait = min(wait, max(result.heldFor, retryPause))
		}
		for end := time.Now().Add(wait); time.Now().Before(end) && isDue(); {
			if !sleep(ctx, time.Second) {
				return
			}
		}
	}
}

// cancelsEntries reports whether this node must cancel the open entries under a halt. Closing does that too.
func (c *Closer) cancelsEntries(h risk.Halt) bool {
	return h.ByLossLimit && !h.IsFalse() && !c.cfg.Controls.IsClosingDue(h) && c.cfg.IsLeader()
}

// cancelForLoss cancels the open entries, until the exchange must have listed those that were on their way, and no order is left
// that would become an entry without its position. It returns when the halt ends.
func (c *Closer) cancelForLoss(ctx context.Context, h risk.Halt) {
	of := credential.Handle{Namespace: h.Scope.Namespace, Name: h.Scope.Credential}
	r, flatSince := &run{Closer: c, Request: Request{Credential: of, Scope: h.Scope, By: c.cfg.Node, haltedAt: h.At}}, map[string]time.Time{}
	isDue, began := func(now risk.Halt) bool { return now.At.Equal(h.At) && c.cancelsEntries(now) }, time.Now()
	isRecent := func(since time.Time) bool { return time.Since(since) < positionLag }
	for wait, isDone := retryPause, false; ctx.Err() == nil && isDue(c.haltOf(h.Scope)); wait = min(2*wait, quietRetry) {
		if !isDone {
			kept, err := r.cancelEntries(ctx, flatSince)
			if err != nil {
				c.cfg.Logger.Error("the loss limit cannot cancel all entries", "credential", of, "error", err)
			}
			if err == nil && slices.ContainsFunc(slices.Collect(maps.Values(flatSince)), isRecent) { // that order is soon due
				wait = retryPause
			}
			isDone = err == nil && kept == 0 && time.Since(began) > timing.Delivery
		}
		sleep(ctx, wait)
	}
}

// cancelEntries cancels the bots' spot purchases, and the orders for futures and margin that close no position. An exchange can show
// an account as empty for a moment, so flatSince notes for each order since when it has had nothing to close or to protect.
func (r *run) cancelEntries(ctx context.Context, flatSince map[string]time.Time) (kept int, _ error) {
	ctx, cancel := context.WithTimeout(cluster.UsingNow(ctx), longestAttempt)
	defer cancel()
	if err := r.openAccount(ctx); err != nil {
		return 0, err
	}
	precedesHalt := func(o account.Open) bool { return o.Created.Before(r.haltedAt.Add(timing.Answer)) } // a later order is the owner's
	w, orders, unread := r.newPositionsRun(), []account.Open(nil), error(nil)
	if len(w.kinds) > 0 {
		orders, unread = w.openOrders(ctx)
		orders = filter(orders, func(o account.Open) bool { return o.IsRead && o.Effect != trade.Reduces })
	}
	if len(orders) > 0 {
		w.readPositions(ctx)
		w.findLate(ctx, nil)
		entries := w.withoutExits(ctx, filter(orders, func(o account.Open) bool {
			if w.showsPositionFor(o) {
				delete(flatSince, o.ID)
				return true
			}
			since := flatSince[o.ID] // a stop that must wait begins again, but only when it is due: the price can change which one is nearest
			if since.IsZero() || time.Since(since) >= positionLag && r.mayProtectEntry(ctx, o, filter(orders, precedesHalt)) {
				flatSince[o.ID] = time.Now()
			}
			return time.Since(flatSince[o.ID]) >= positionLag
		}))
		kept, orders = len(orders)-len(entries), entries
	}
	known, spot := r.cfg.Controls.Ledger().Book(r.Credential), account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	for _, o := range filter(known.Orders, func(o *book.Order) bool { return o.Kind == trade.Spot && o.Side == book.Buy }) {
		spot.Symbols = append(spot.Symbols, o.Symbol)
	}
	if len(spot.Symbols) > 0 {
		listed, err := r.account.Open(ctx, spot)
		isBid := func(o account.Open) bool {
			return o.Kind == trade.Spot && o.Side == book.Buy && known.IsBotsOrder(&o.ListedOrder)
		}
		orders, unread = append(orders, filter(listed, isBid)...), cmp.Or(unread, err)
	}
	orders = filter(orders, func(o account.Open) bool { return precedesHalt(o) && !r.isResumed() })
	return kept, cmp.Or(w.cancel(ctx, orders), unread, w.unread)
}

// mayProtectEntry reports whether a stop must outlast an entry on the other side, which can be filled until its cancellation arrives.
// If both sides have stops, each may be the entry. The one that is nearest to the price counts as such, because it can fire first.
func (r *run) mayProtectEntry(ctx context.Context, stop account.Open, orders []account.Open) bool {
	orders = filter(orders, func(o account.Open) bool { return o.Kind == stop.Kind && book.IsSamePair(o.Symbol, stop.Symbol) })
	if !stop.MayBeStop() || len(orders) == 0 {
		return false
	}
	last, _ := r.cfg.Controls.Price(ctx, r.Credential, stop.Market, stop.Symbol) // without one, the lowest trigger is the nearest
	distance := func(o account.Open) money.Amount {
		trigger, _ := money.Parse(o.Trigger)
		return trigger.Sub(last).Abs()
	}
	nearest := slices.MinFunc(orders, func(a, b account.Open) int { return distance(a).Cmp(distance(b)) })
	return nearest.Side != stop.Side || slices.ContainsFunc(orders, func(o account.Open) bool { return o.Side != stop.Side && !o.MayBeStop() })
}
