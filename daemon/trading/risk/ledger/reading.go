package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
)

var noNeeds snapshot.Needs

// needs is Config.Needs, but never nil.
func (r *replica) needs() *snapshot.Needs { return cmp.Or(r.cfg.Needs(r.of), &noNeeds) }

// AdmitEntries returns nil if there is a fresh reading, and no loss is at its limit. It reads the account if necessary. The error wraps
// [book.ErrUnread], or is [book.ErrTooManyOrders] or a [*loss.Error].
func (l *Ledger) AdmitEntries(ctx context.Context, of credential.Handle, needs *snapshot.Needs) error {
	r := l.replica(of)
	admits := func() error { return r.current().AdmitsEntries(&needs.Rules, l.now()) }
	unread := func(err error) error { return fmt.Errorf("%w: %s", book.ErrUnread, err) } //nolint:errorlint // the kind of the exchange's error must not decide what the bot is told
	if err := r.followKey(ctx); err != nil {
		return unread(err)
	}
	r.noteActivity(func(a *activity, now time.Time) { a.lastEntry = now })
	if admits() == nil {
		return nil
	}
	if err := r.reload(ctx); err != nil || admits() == nil {
		return err
	}
	if r.current().Day.IsHalted { // an operator has resumed trading, or the order would not have come this far
		l.NoteChange(of)
	}
	err := r.readForOrder(ctx)
	if err == nil && needs.CountsLoss() && !loss.IsSameDay(r.current().Day.Last.At, l.now()) { // that reading began before midnight
		l.NoteChange(of)
		err = r.readForOrder(ctx)
	}
	if err != nil && !errors.Is(err, reader.ErrBusy) {
		return unread(err)
	}
	if err != nil {
		return err
	}
	return admits()
}

// readForOrder is read for a request. Other orders wait for the result, so the reading outlasts ctx.
func (r *replica) readForOrder(ctx context.Context) error {
	return r.await(ctx, func(work context.Context) error { return r.read(ctx, work) })
}

// joinReading waits for the reading that is under way, and reports whether one has succeeded. The reader bounds how many callers wait.
func (r *replica) joinReading(ctx context.Context) bool {
	r.mu.Lock()
	isUnderWay, since := r.isUnderWay, r.lastRead.Add(-timing.Tick)
	r.mu.Unlock()
	return isUnderWay && r.await(ctx, func(work context.Context) error { return r.readSince(ctx, work, r.needs(), since) }) == nil
}

// read reads the account and stores the result, unless another caller has just done that. ctx ends the wait for that caller, and work ends
// this reading.
func (r *replica) read(ctx, work context.Context) error {
	needs := r.needs()
	r.mu.Lock()
	since := r.now()
	if !r.hasChanged && !r.isDue && r.copy.Reading.Scope == needs.Scope {
		since = since.Add(-timing.Tick)
	}
	r.mu.Unlock()
	return r.readSince(ctx, work, needs, since)
}

// readSince is read for a caller that accepts any reading that has begun after a time.
func (r *replica) readSince(ctx, work context.Context, needs *snapshot.Needs, since time.Time) error {
	return r.cfg.Reader(r.of).Share(ctx, "the book "+needs.Scope, since, func() error {
		r.noteActivity(func(a *activity, now time.Time) {
			a.hasChanged, a.isDue, a.lastRead, a.isUnderWay = false, false, now, true
		})
		reading, cancel := context.WithTimeout(r.cfg.WithKey(work, r.of), snapshot.Longest+timing.Store)
		defer cancel()
		err := r.readAndStore(reading, needs)
		r.mu.Lock()
		defer r.mu.Unlock()
		if err != nil && !r.isFailing && work.Err() == nil && !errors.Is(err, credential.ErrNotFound) { // a limit can outlive its credential
			r.cfg.Logger.WarnContext(ctx, "cannot read an account; entries that need the reading are refused", "credential", r.of, "error", err)
		}
		r.isFailing, r.isUnderWay = err != nil, false
		return err
	})
}

// readAndStore stores what it can read, and returns why that is not everything.
func (r *replica) readAndStore(ctx context.Context, needs *snapshot.Needs) error {
	e, err := r.open(ctx)
	if err != nil {
		return err
	}
	catchUp := r.reload
	if r.hasNews() { // so that this node's last orders are looked up too
		catchUp = r.flush
	}
	if err := catchUp(ctx); err != nil {
		return err
	}
	if err := r.identifyKey(ctx); err != nil {
		return err
	}
	request := snapshot.Request{Needs: needs, Before: r.current(), FindNodes: r.findNodes}
	request.Reading = book.Reading{Scope: needs.Scope, By: r.process, Interval: r.nextInterval(e.Profile, needs)}
	if pace := r.Pace(r.of, e.Profile); pace.Flows > pace.Orders {
		request.FlowsAge = pace.Flows
	}
	r.mu.Lock()
	request.WantsBalances, request.HighestLoss, request.Cancelled, r.wantsBalances = r.wantsBalances, new(r.history).HighestSince, r.cancelled, false
	r.mu.Unlock()
	s, missing := e.Take(ctx, request)
	if s == nil {
		return missing
	}
	r.cfg.NoteEnded(r.of, s.Cancelled...)
	stored := r.update(ctx, func(b *book.Book) error {
		if read := request.Before.Key.Account; read != "" && b.Key.Account != read {
			return errors.New("the API key changed while Warder read the account")
		}
		b.ApplyReading(s, r.now())
		return nil
	})
	if missing != nil {
		return missing
	}
	return stored
}

func (r *replica) findNodes(ctx context.Context) *book.NodeReport {
	nodes := &book.NodeReport{Unmerged: r.cfg.Outage.Unmerged(ctx)}
	for _, m := range r.cfg.Outage.Members(ctx) {
		nodes.Members = append(nodes.Members, m.ID)
	}
	return nodes
}
