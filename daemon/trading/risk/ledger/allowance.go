package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
)

// share is a divisor: a node reserves 1/share of what is left of a position limit.
const share = 4

var zero money.Amount

// ExceededError means that an order would take a position past a limit.
type ExceededError struct {
	Index int // of the bound
	Used  money.Amount
}

func (e *ExceededError) Error() string { return "the order would exceed a position limit" }

// allowance is the part of the position limits that this node has reserved for one place.
type allowance struct {
	left     money.Amount // can be spent
	inFlight money.Amount // the value of the orders that are not settled yet
	size     money.Amount // of the last reservation
	terms    uint64
	bounds   []book.Bound
	lastUsed time.Time
	lastCost money.Amount // the value of the last order
	since    time.Time    // when inFlight last rose from 0
}

func (a *allowance) isLow() bool { return a.left.Add(a.left).Less(a.size) }

func (a *allowance) isIdle(now time.Time) bool {
	return a.inFlight.IsZero() && now.Sub(a.lastUsed).Abs() >= timing.Unused
}

// Terms are the position limits that apply to an order.
type Terms struct {
	Needs *snapshot.Needs
	// Revision changes whenever Bounds would return something else.
	Revision uint64
	Bounds   func() []book.Bound
	Replaces string       // the ID of the entry whose place the order takes, or ""
	Closes   money.Amount // the part of its quantity that closes a position, by the exchange's latest word
	Slippage money.Amount // the part of its value that is reserved although it need not fit
	CanWait  bool         // no exit waits with the order
	IsAlone  bool         // it is the only order of its request
	Arrived  time.Time    // of the request, by [time.Now]
	// SkipsReading means that an order that does not fit gets no new reading, because the caller will ask again.
	SkipsReading bool
}

// Enter counts an order that can increase a position. It returns an [*ExceededError] if the order does not fit. It waits for the cluster only
// if this node's allowance is too small, and for the exchange only if the order does not fit with an older reading.
func (l *Ledger) Enter(ctx context.Context, o Order, terms Terms) (*Ticket, error) {
	t := l.Follow(o)
	r := t.replica
	t.reverses = !terms.Closes.IsZero()
	if r.spend(t, terms) {
		return t, nil
	}
	reserve := func() error { return r.inTurn(ctx, func() error { return r.reserve(ctx, t, terms) }) }
	retry := func() error {
		if err := r.current().AdmitsEntries(&terms.Needs.Rules, l.now()); err != nil {
			return err
		}
		return reserve()
	}
	err := reserve()
	isExceeded := func() bool {
		_, ok := errors.AsType[*ExceededError](err)
		return ok
	}
	readsPositionsFirst := terms.SkipsReading && o.Facts.Trigger != "" // the caller does, and a stop has no time for both
	if isExceeded() && !readsPositionsFirst && r.confirmFills(ctx, o.Facts, terms.SkipsReading && terms.IsAlone) {
		err = reserve()
	}
	if isExceeded() && terms.SkipsReading {
		return nil, err
	}
	if isExceeded() && r.joinReading(ctx) {
		err = retry()
	}
	for _, pause := range []time.Duration{0, timing.Listing} { // the second reading shows what lagging lists have lacked
		if !isExceeded() || pause > 0 && !terms.CanWait || !r.mayReadAgain(pause) {
			continue
		}
		hasWaited := wait.Sleep(ctx, pause-time.Since(terms.Arrived)) == nil
		r.noteActivity(func(a *activity, _ time.Time) { a.hasChanged = true })
		if hasWaited && r.readForOrder(ctx) == nil {
			err = retry()
		}
		if err != nil {
			r.noteActivity(func(a *activity, now time.Time) { a.inVain[pause] = now })
		}
	}
	if err != nil {
		return nil, err
	}
	return t, nil
}

// spend takes an order's value from this node's allowance. It returns false if the allowance is too small or no longer valid.
func (r *replica) spend(t *Ticket, terms Terms) bool {
	now, value := r.now(), t.answer.Order.Value
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.allowances[t.answer.Order.Place]
	if a == nil || a.terms != terms.Revision || a.left.IsZero() || a.left.Less(value) || now.Sub(r.renewed).Abs() >= timing.Allowance {
		return false
	}
	a.left = a.left.Sub(value)
	a.start(t, now)
	if a.isLow() {
		r.askToPublish()
	}
	return true
}

func (a *allowance) start(t *Ticket, now time.Time) {
	o := &t.answer.Order
	if a.inFlight.IsZero() {
		a.since = now
	}
	a.inFlight = a.inFlight.Add(o.Value)
	a.lastUsed, a.lastCost, t.allowance, o.Sent = now, o.Value, a, now
}

// reserve reserves an order's value in the book, and an allowance for further orders. A loss that the book knows refuses both.
func (r *replica) reserve(ctx context.Context, t *Ticket, terms Terms) error {
	if r.spend(t, terms) { // another order has refilled the allowance meanwhile
		return nil
	}
	g, need := grant{place: t.answer.Order.Place, terms: terms.Revision, bounds: terms.Bounds()}, t.answer.Order.Value
	r.mu.Lock()
	ended, isTight := r.cancelled, false
	r.mu.Unlock()
	err := r.updateInTurn(ctx, func(b *book.Book) error {
		free := b.Free(g.bounds)
		if free.Less(need) { // this node's other allowances may be in the way
			r.dropUnused()
			r.addOwnState(b)
			free = b.Free(g.bounds)
		}
		if breach := b.Breach(&terms.Needs.Limits); breach != nil {
			return breach
		}
		for i := 0; i < len(g.bounds) && free.Less(need); i++ {
			o, bound := &t.answer.Order, g.bounds[i]
			used := b.Used(bound).Sub(b.Freed(bound, ended, terms.Replaces))
			room := bound.Max.Sub(used).Add(b.Replaced(o, terms.Replaces)).Add(money.Min(b.Reversed(o, terms.Closes), bound.Max))
			if room.Less(need.Sub(terms.Slippage)) {
				return &ExceededError{Index: i, Used: used}
			}
		}
		g.value, isTight = extra(free.Sub(need), need), free.Less(need.Add(need))
		b.Nodes[r.process].Grant(g.place, need.Add(g.value), r.now())
		return nil
	})
	if err != nil {
		return err
	}
	r.addGrants(g)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.allowanceAt(g.place).start(t, r.now())
	r.isTight = isTight && g.place.Kind == trade.Futures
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

// grant is an addition to an allowance. The node may use it once the transaction has committed.
type grant struct {
	place  book.Place
	value  money.Amount
	terms  uint64
	bounds []book.Bound
}

// allowanceAt returns the allowance of a place, and adds it if necessary. The caller holds mu.
func (r *replica) allowanceAt(at book.Place) *allowance {
	if r.allowances[at] == nil {
		r.allowances[at] = &allowance{lastUsed: r.now()}
	}
	return r.allowances[at]
}

func (r *replica) addGrants(grants ...grant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, g := range grants {
		a := r.allowanceAt(g.place)
		if a.terms != g.terms {
			a.left = zero
		}
		a.left, a.size, a.terms, a.bounds = a.left.Add(g.value), g.value, g.terms, g.bounds
	}
}

// planRefills adds to the allowances that are running low.
func (r *replica) planRefills(b *book.Book) (grants []grant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, at := range r.places() {
		if a := r.allowances[at]; a.isLow() {
			g := grant{at, extra(money.Max(zero, b.Free(a.bounds)), a.lastCost), a.terms, a.bounds}
			b.Nodes[r.process].Grant(at, g.value, r.now())
			grants = append(grants, g)
		}
	}
	return grants
}

// places returns those of this node's allowances, in a fixed order. The caller holds mu.
func (r *replica) places() []book.Place {
	return slices.SortedFunc(maps.Keys(r.allowances), func(a, b book.Place) int {
		if order := cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Side, b.Side)); order != 0 {
			return order
		}
		return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b))
	})
}

// dropUnused gives up what this node has reserved in advance. The next transaction makes it available to others.
func (r *replica) dropUnused() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.allowances {
		a.left, a.size = zero, zero
	}
	maps.DeleteFunc(r.allowances, func(_ book.Place, a *allowance) bool { return a.inFlight.IsZero() })
}

// outstanding returns this node's allowances as the book must have them, and gives up the idle and expired ones. The caller holds mu.
func (r *replica) outstanding(now time.Time) (list []book.Allowance) {
	maps.DeleteFunc(r.allowances, func(_ book.Place, a *allowance) bool { return a.isIdle(now) })
	for _, at := range r.places() {
		a := r.allowances[at]
		if now.Sub(r.renewed).Abs() >= timing.Allowance {
			a.left = zero
		}
		since := now.Truncate(time.Second) // so that an update without news changes nothing
		if a.inFlight.Sign() > 0 {
			since = slices.MaxFunc([]time.Time{a.since, since.Add(-timing.Answer)}, time.Time.Compare)
		}
		if value := a.left.Add(a.inFlight); value.Sign() > 0 {
			list = append(list, book.Allowance{Place: at, Value: value, Since: since})
		}
	}
	return list
}
