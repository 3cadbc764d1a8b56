package ledger

import (
	"cmp"
	"context"
	"slices"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

const (
	// creditLookups is how many orders on credit a node looks up at once if no sale waits for that.
	creditLookups = 5
	// fillLookups is how many of a symbol's latest futures orders a node looks up for an entry that does not fit.
	fillLookups = 8
)

func (r *replica) open(ctx context.Context) (snapshot.Exchange, error) {
	opened, err := r.cfg.Reader(r.of).Open(ctx)
	if err != nil {
		return snapshot.Exchange{}, err
	}
	return snapshot.NewExchange(opened.WithModesUpTo(r.Pace(r.of, opened.Profile).Modes), r.cfg.Prices, r.now), nil
}

// follow asks the exchange what has become of some spot orders, and applies its reports. The second round looks up what the first has
// found: an order without an ID, the second order of a pair, or the order that a stop has placed.
func (r *replica) follow(ctx context.Context, current func() []*book.Order, apply func(*book.Report) error) error {
	orders, asked := current(), map[string]string{} // the ID under each key
	if len(orders) == 0 {
		return nil
	}
	e, err := r.open(ctx)
	for round := 0; round < 2 && len(orders) > 0 && err == nil; round++ {
		for _, o := range orders {
			asked[o.Key] = o.ID
		}
		var report *book.Report
		if report, err = e.Report(ctx, orders); report != nil {
			if applyErr := apply(report); applyErr != nil {
				err = applyErr
			}
		}
		orders = slices.DeleteFunc(current(), func(o *book.Order) bool { id, isAsked := asked[o.Key]; return isAsked && id == o.ID })
	}
	return err
}

// followOrdersAt stores what has become of a bot's spot orders for a symbol, and of its sales on credit. It does not wait for a reading.
func (r *replica) followOrdersAt(ctx context.Context, at book.Place) error {
	if err := r.flush(ctx); err != nil { // the book may lack this node's latest orders
		return err
	}
	return r.follow(ctx, func() []*book.Order {
		b := r.current()
		return slices.Concat(b.OrdersOf(at.Owner, at.Symbol), b.SalesSinceBackup(at), b.CreditOrders(func(o *book.Order) bool {
			return o.Side == book.Sell && o.Owner == at.Owner && book.IsSamePair(o.Symbol, at.Symbol) && o.CanBeRead(r.now())
		}))
	}, r.storeReport(ctx))
}

// fillLookup is what [replica.confirmFills] has found.
type fillLookup struct {
	asked  time.Time
	states []trade.ListedOrder
}

// LookedUpSince returns the states of futures orders from this node's last lookup, or nil if that began before a time.
func (l *Ledger) LookedUpSince(of credential.Handle, since time.Time) []trade.ListedOrder {
	r := l.replica(of)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lookedUp.asked.Before(since) {
		return nil
	}
	return r.lookedUp.states
}

// confirmFills asks the exchange for the fills that the book only presumes in a futures order's symbol. Most exchanges do not state them
// in the order's answer. A lookup is faster than a reading, and is not late like the positions. confirmFills reports whether it has asked,
// which it does once after each order or cancellation. A resting order can close a position at any time, so it asks again for each
// order that may be an exit.
func (r *replica) confirmFills(ctx context.Context, f *trade.OrderFacts, mayBeExit bool) bool {
	r.mu.Lock()
	since := r.lastChange
	r.mu.Unlock()
	orders := r.Known(r.of).PresumedFills(f, since, mayBeExit)
	for _, o := range orders {
		o.List = cmp.Or(o.List, r.cfg.Reader(r.of).ListOf(o.ID))
		since = slices.MaxFunc([]time.Time{since, o.Seen}, time.Time.Compare)
	}
	orders = slices.DeleteFunc(orders, func(o *book.Order) bool { return o.List == "" })
	if len(orders) == 0 {
		return false
	}
	if mayBeExit && slices.ContainsFunc(orders, func(o *book.Order) bool { return o.CanRest }) {
		since = r.now()
	}
	orders = orders[max(0, len(orders)-fillLookups):]
	ctx, cancel := context.WithTimeout(ctx, timing.Exit)
	defer cancel()
	return r.cfg.Reader(r.of).Share(ctx, "fills in "+f.Symbol, since, func() error {
		asked := r.now()
		e, err := r.open(ctx)
		if err != nil {
			return err
		}
		states, now := e.LookUpAtOnce(ctx, orders), r.now()
		r.NoteStates(r.of, states...) // for the next reading, whose lists can lag
		r.mu.Lock()
		defer r.mu.Unlock()
		r.lookedUp = fillLookup{asked, states}
		r.addFact(func(b *book.Book) { b.StateFills(states, now) })
		return nil
	}) == nil
}

// storeReport returns a function that applies a report to the book, also if the last lookups have used up the time of ctx.
func (r *replica) storeReport(ctx context.Context) func(*book.Report) error {
	return func(report *book.Report) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timing.Store)
		defer cancel()
		defer context.AfterFunc(r.running, cancel)()
		return r.update(ctx, func(b *book.Book) error { b.ApplyReport(report, r.now()); return nil })
	}
}

// readCredit looks up some orders on credit. One that cannot be read keeps counting as filled.
func (r *replica) readCredit(ctx context.Context) {
	now := r.now()
	r.noteActivity(func(a *activity, _ time.Time) { a.creditRead = now })
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	if e, err := r.open(ctx); err == nil {
		report := e.NewReport()
		_ = e.AddLookups(ctx, report, r.current().CreditOrders(func(o *book.Order) bool { return o.CanBeRead(now) }), creditLookups)
		_ = r.storeReport(ctx)(report)
	}
}
