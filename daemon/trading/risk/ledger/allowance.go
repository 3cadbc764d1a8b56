package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/problem"
	"warder/daemon/exchange/money"
	"warder/keystore/kv"
)

const (
	// allowanceLife is how long a node may use its allowances after it has last stored them.
	allowanceLife = 10 * time.Second
	// idleTime is how long a node keeps an allowance that no order uses.
	idleTime = 5 * time.Second
	// share is a divisor: a node reserves 1/share of what is left of a position limit.
	share = 4
	// longestAnswer is how long a node waits for a broker's answer.
	longestAnswer = time.Minute
)

// ErrTooManyOrders means that the record has [MaxOrders] orders.
var ErrTooManyOrders = problem.Internal(fmt.Sprintf("%d orders are open, or Warder has not read their end yet", MaxOrders))

// ExceededError means that an order would take a position past a limit.
type ExceededError struct {
	Index int // of the bound
	Used  money.Amount
}

func (e *ExceededError) Error() string { return "the order would exceed a position limit" }

// allowance is the part of the position limits that this node has reserved for one slot.
type allowance struct {
	left     money.Amount // can be spent
	inFlight money.Amount // the value of the orders that are not settled yet
	size     money.Amount // of the last reservation
	terms    uint64
	bounds   []Bound
	lastUsed time.Time
	lastCost money.Amount // the value of the last order
	since    time.Time    // when inFlight last rose from 0
}

func (a *allowance) isLow() bool { return a.left.Add(a.left).Less(a.size) }

func (a *allowance) isIdle(now time.Time) bool {
	return a.inFlight.IsZero() && now.Sub(a.lastUsed).Abs() >= idleTime
}

// Terms are the position limits that apply to an order.
type Terms struct {
	Needs *Needs
	// Revision changes whenever Bounds would return something else.
	Revision uint64
	Bounds   func() []Bound
}

// Enter counts an order that can increase a position. It returns an [*ExceededError] if the order does not fit. It waits for the cluster only
// if this node's allowance is too small, and for the broker only if the order does not fit with an older reading.
func (l *Ledger) Enter(ctx context.Context, o Order, terms Terms) (*Ticket, error) {
	b := l.book(o.Credential)
	t := b.newTicket(o)
	if b.spend(t, terms) {
		return t, nil
	}
	err := b.reserve(ctx, t, terms)
	if _, isExceeded := errors.AsType[*ExceededError](err); isExceeded && b.mayHaveChanged() {
		if b.read(ctx) != nil {
			return nil, err
		}
		if err = b.current().admitsEntries(terms.Needs, l.cfg.Clock()); err == nil {
			err = b.reserve(ctx, t, terms)
		}
	}
	if err != nil {
		return nil, err
	}
	return t, nil
}

// spend takes an order's value from this node's allowance. It returns false if the allowance is too small or no longer valid.
func (b *book) spend(t *Ticket, terms Terms) bool {
	now := b.cfg.Clock()
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.allowances[t.order.place]
	if a == nil || a.terms != terms.Revision || a.left.IsZero() || a.left.Less(t.order.Value) || now.Sub(b.renewed).Abs() >= allowanceLife {
		return false
	}
	a.left = a.left.Sub(t.order.Value)
	a.start(t, now)
	if a.isLow() {
		b.askToPublish()
	}
	return true
}

func (a *allowance) start(t *Ticket, now time.Time) {
	if a.inFlight.IsZero() {
		a.since = now
	}
	a.inFlight = a.inFlight.Add(t.order.Value)
	a.lastUsed, a.lastCost, t.allowance, t.order.Sent = now, t.order.Value, a, now
}

// reserve reserves an order's value in the record, and an allowance for further orders.
func (b *book) reserve(ctx context.Context, t *Ticket, terms Terms) error {
	if err := b.writing.take(ctx); err != nil {
		return err
	}
	defer b.writing.end()
	if b.spend(t, terms) { // another order has refilled the allowance meanwhile
		return nil
	}
	var refusal error
	g, need := grant{place: t.order.place, terms: terms.Revision, bounds: terms.Bounds()}, t.order.Value
	err := b.updateInTurn(ctx, func(_ *kv.Tx, r *record) error {
		own := r.Nodes[b.process]
		free, tightest := r.free(g.bounds)
		if free.Less(need) { // this node's other allowances may be in the way
			b.dropUnused()
			b.addOwnState(r)
			free, tightest = r.free(g.bounds)
		}
		switch refusal = nil; {
		case free.Less(need) && len(g.bounds) > 0:
			refusal = &ExceededError{Index: tightest, Used: r.used(g.bounds[tightest])}
		default:
			g.value = extra(free.Sub(need), need)
			own.grant(g.place, need.Add(g.value), b.cfg.Clock())
		}
		return nil
	})
	if err != nil || refusal != nil {
		return cmp.Or(err, refusal)
	}
	b.addGrants([]grant{g})
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.allowances[g.place]
	if a == nil { // dropUnused has removed it
		a = &allowance{}
		b.allowances[g.place] = a
	}
	a.start(t, b.cfg.Clock())
	return nil
}

// extra returns how much a node reserves in advance. That is nothing if it would not be enough for another order like the last one: a
// reservation keeps a part of the limit from the other nodes.
func extra(free, lastCost money.Amount) money.Amount {
	part := free.Div(money.Int(share), money.Down)
	if part.Less(lastCost) {
		return zero
	}
	return part
}

// free returns what is left of the tightest bound, and that bound's index.
func (r *record) free(bounds []Bound) (free money.Amount, tightest int) {
	free = largestOld
	for i, bound := range bounds {
		if left := bound.Max.Sub(r.used(bound)); i == 0 || left.Less(free) {
			free, tightest = left, i
		}
	}
	return free, tightest
}

// grant is an addition to an allowance. The node may use it once the transaction has committed.
type grant struct {
	place  place
	value  money.Amount
	terms  uint64
	bounds []Bound
}

func (n *node) grant(at place, value money.Amount, now time.Time) {
	n.Grants, n.Updated = n.Grants+1, now
	i := slices.IndexFunc(n.Allowances, func(a reserved) bool { return a.place == at })
	if i < 0 {
		i, n.Allowances = len(n.Allowances), append(n.Allowances, reserved{place: at, Since: now})
	}
	n.Allowances[i].Value = n.Allowances[i].Value.Add(value)
}

func (b *book) addGrants(grants []grant) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, g := range grants {
		a := b.allowances[g.place]
		if a == nil {
			a = &allowance{lastUsed: b.cfg.Clock()}
			b.allowances[g.place] = a
		}
		if a.terms != g.terms {
			a.left = zero
		}
		a.left, a.size, a.terms, a.bounds = a.left.Add(g.value), g.value, g.terms, g.bounds
	}
}

// planRefills adds to the allowances that are running low.
func (b *book) planRefills(r *record) (grants []grant) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for at, a := range b.allowances {
		if !a.isLow() {
			continue
		}
		g := grant{place: at, terms: a.terms, bounds: a.bounds}
		free, _ := r.free(a.bounds)
		g.value = extra(money.Max(zero, free), a.lastCost)
		r.Nodes[b.process].grant(at, g.value, b.cfg.Clock())
		grants = append(grants, g)
	}
	return grants
}

// dropUnused gives up what this node has reserved in advance. The next transaction makes it available to others.
func (b *book) dropUnused() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range b.allowances {
		a.left, a.size = zero, zero
	}
	maps.DeleteFunc(b.allowances, func(_ place, a *allowance) bool { return a.inFlight.IsZero() })
}

// outstanding returns this node's allowances as the record must have them, and gives up the idle and expired ones. The caller holds mu.
func (b *book) outstanding(now time.Time) (list []reserved) {
	for at, a := range b.allowances {
		if a.isIdle(now) {
			delete(b.allowances, at)
			continue
		}
		if now.Sub(b.renewed).Abs() >= allowanceLife {
			a.left = zero
		}
		since := now.Truncate(time.Second) // so that an update without news changes nothing
		if a.inFlight.Sign() > 0 {
			since = slices.MaxFunc([]time.Time{a.since, since.Add(-longestAnswer)}, time.Time.Compare)
		}
		if value := a.left.Add(a.inFlight); value.Sign() > 0 {
			list = append(list, reserved{at, value, since})
		}
	}
	slices.SortFunc(list, func(a, b reserved) int { return cmp.Compare(fmt.Sprint(a.place), fmt.Sprint(b.place)) })
	return list
}
