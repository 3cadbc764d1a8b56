package closing

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	planPrefix = "trading-closing"
	// A node renews its plans once in planRenewal. The leader takes over a plan that was not renewed for planLease.
	planRenewal, planLease = 3 * time.Second, 10 * time.Second
	// planWait is how long one run waits for all writes of its plan together.
	planWait = time.Second
)

// plan is the stored record of a run that has not ended.
type plan struct {
	ID         string            `json:"id"`
	Credential credential.Handle `json:"credential"`
	Scope      risk.Scope        `json:"scope"`
	HaltedAt   time.Time         `json:"halted_at,omitzero"` // identifies the run's halt; zero after a restore
	IsForLoss  bool              `json:"for_loss,omitempty"`
	Until      time.Time         `json:"until"` // the end of the lease
	// Wait is for how long after Until a sale can still take effect that neither the ledger nor the exchange keeps from being repeated.
	Wait  time.Duration `json:"wait,omitempty"`
	Exits []LostStop    `json:"exits,omitempty"` // that the run may have cancelled
}

// ownPlan is the plan of a run on this node.
type ownPlan struct {
	mu sync.Mutex // guards plan and waited
	plan
	waited time.Duration
	users  atomic.Int32 // the run, and its attempts to put exits back
}

func (p plan) key() kv.Key { return kv.K(planPrefix, p.ID) }

// NoteRestore separates the plans of a restored state from their halts, so that they only tell the owner.
func NoteRestore(tx *kv.Tx) error {
	all, err := kvjson.List[plan](tx, kv.K(planPrefix))
	for _, p := range all {
		p.HaltedAt = time.Time{}
		err = errors.Join(err, kvjson.Put(tx, p.key(), p))
	}
	return err
}

// haltOf returns the halt of exactly this scope, or the zero value.
func (c *Closer) haltOf(scope risk.Scope) risk.Halt {
	return cmp.Or(filter(c.cfg.Controls.Halts.All(), func(h risk.Halt) bool { return h.Scope.IsSame(scope) })...)
}

// isResumed reports whether the run's halt has ended. A position can then be a new one.
func (r *run) isResumed() bool { return !r.haltedAt.IsZero() && r.haltOf(r.Scope).At.IsZero() }

// begin stores the run's plan, and renews it while it has users. Call end with the run's result.
func (r *run) begin(ctx context.Context) (end func(*Result)) {
	r.haltedAt = cmp.Or(r.haltedAt, r.haltOf(r.Scope).At)
	p := plan{ID: rand.Text(), Credential: r.Credential, Scope: r.Scope, HaltedAt: r.haltedAt, IsForLoss: r.isForLoss}
	if r.closesWallets() || r.limits.areDedicated() && r.limits.allowMarket(trade.Spot) && !r.account.Profile.SpotNeedsCoins {
		times := snapshot.TimesAt(r.account.Profile)
		p.Wait = times.Validity + times.Lag
	}
	r.own.plan = p
	r.own.users.Add(1)
	isStored, isHandedOver, isComplete := r.note(ctx) == nil, false, false
	isOwn := func(other plan) bool { return other.ID == p.ID }
	r.start(func(ctx context.Context) {
		for sleep(ctx, planRenewal) && r.own.users.Load() > 0 {
			_ = r.store(ctx, planRenewal, planLease) // at worst, the leader closes too
		}
		switch {
		case ctx.Err() != nil:
		case isHandedOver:
			_ = r.store(ctx, planRenewal, 0) // otherwise the lease runs out
		case isComplete || sleep(ctx, planRenewal): // the run's alerts are stored first
			r.forget(ctx, isOwn)
		}
	})
	return func(result *Result) {
		isComplete, isHandedOver = result.IsComplete(), isStored && result.isLate() && !r.isRepeated
		for i := range result.Items {
			if isHandedOver && result.Items[i].isLate {
				result.Items[i].notef("Warder goes on closing it for up to %d minutes, unless you resume", longestRetry/time.Minute)
			}
		}
		if !slices.ContainsFunc(result.Items, func(i Item) bool { return i.Kind != trade.Futures && !i.Qty.IsZero() }) { // no such sale was sent
			r.own.mu.Lock()
			r.own.Wait = 0
			r.own.mu.Unlock()
		}
		r.own.users.Add(-1)
		if isComplete {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), planWait)
			defer cancel()
			r.forget(ctx, func(other plan) bool { return other.Credential == p.Credential && other.Scope.IsSame(p.Scope) })
		}
	}
}

// note adds exits to the plan, and stores it. Closing must go on after an error.
func (r *run) note(ctx context.Context, exits ...LostStop) error {
	r.own.mu.Lock()
	r.own.Exits = append(r.own.Exits, exits...)
	waited, began := r.own.waited, time.Now()
	r.own.mu.Unlock()
	err := r.store(ctx, planWait-waited, planLease)
	r.own.mu.Lock()
	defer r.own.mu.Unlock()
	r.own.waited = max(r.own.waited, waited+time.Since(began))
	return err
}

func (r *run) store(ctx context.Context, wait, lease time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return r.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		r.own.mu.Lock()
		defer r.own.mu.Unlock()
		r.own.Until = r.cfg.Clock().Add(lease)
		_, err := kvjson.Find(tx, r.own.key(), new(plan)) // so that an earlier write cannot overtake this one
		return errors.Join(err, kvjson.Put(tx, r.own.key(), r.own.plan))
	})
}

// forget deletes plans. It tries until ctx ends.
func (c *Closer) forget(ctx context.Context, selects func(plan) bool) {
	remove := func(tx *kv.Tx) error {
		all, err := kvjson.List[plan](tx, kv.K(planPrefix))
		for _, p := range filter(all, selects) {
			tx.Delete(p.key())
		}
		return err
	}
	for goesOn := true; goesOn; {
		goesOn = c.cfg.DB.Update(ctx, remove) != nil && sleep(ctx, planRenewal)
	}
}

// plans returns the stored plans, if this node leads.
func (c *Closer) plans(ctx context.Context) (all []plan) {
	if c.cfg.IsLeader() { // after an error, the next call tries again
		all, _ = kvread.List[plan](ctx, c.cfg.DB, kv.K(planPrefix))
	}
	return all
}

func (c *Closer) abandoned(ctx context.Context) []plan {
	return filter(c.plans(ctx), func(p plan) bool { return p.Until.Before(c.cfg.Clock()) })
}

// takeOver closes what a plan has left open, or tells the owner. Each attempt reads the account again, and a complete one deletes the plan.
func (c *Closer) takeOver(ctx context.Context, p plan) {
	isIt := func(other plan) bool { return other.ID == p.ID }
	tell := func(all []LostStop, isRetried bool) {
		for _, lost := range all {
			lost.Credential, lost.IsUnfinished, lost.IsRetried = p.Credential, true, isRetried
			c.cfg.Report(lost)
		}
	}
	alarm := time.AfterFunc(longestSilence, func() { tell(p.Exits, true) })
	defer alarm.Stop()
	request := Request{Credential: p.Credential, Scope: p.Scope, By: c.cfg.Finisher, haltedAt: p.HaltedAt, isRepeated: true}
	next, began, goesOn := p.Until, time.Now(), true
	for ; ctx.Err() == nil && slices.ContainsFunc(c.abandoned(ctx), isIt); sleep(ctx, time.Second) {
		h := c.haltOf(p.Scope)
		isSameHalt := !h.At.IsZero() && h.At.Equal(p.HaltedAt)
		isHalted := isSameHalt && (!p.IsForLoss || c.cfg.Controls.Halts.IsClosingDue(h))
		if !isHalted || !goesOn || time.Since(began) > longestRetry {
			alarm.Stop()
			tell(p.Exits, false)
			if len(p.Exits) == 0 {
				tell([]LostStop{{Owner: p.Scope.Identity, Symbol: p.Scope.Symbol}}, false)
			}
			if sleep(ctx, planRenewal) { // the alerts are stored first
				c.forget(ctx, isIt)
			}
		} else if !p.IsForLoss && c.cfg.Clock().After(next) { // closeForLoss does the attempts of a loss limit
			result := c.attempt(ctx, request)
			// An exchange refuses the order for a position that is gone, but it can still show that position.
			mayBeGone := time.Since(began) < timing.Delivery && !slices.ContainsFunc(result.Items, func(i Item) bool { return i.Orders > 0 })
			goesOn = result.IsComplete() || result.isLate() || result.awaitsOrder() || len(result.Problems) > 0 || mayBeGone
			next = c.cfg.Clock().Add(firstRetry)
			if result.isLate() {
				next = c.cfg.Clock().Add(planRenewal)
			}
		}
	}
}
