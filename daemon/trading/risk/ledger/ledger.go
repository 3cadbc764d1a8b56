// Package ledger keeps the book of each credential's account in the replicated store, and brings it the facts: the bots' orders, the
// exchange's answers, and readings of the account. Package book has the rules, and package snapshot asks the exchange.
//
// An order should not wait for the cluster. So a node admits entries from an allowance that it has reserved in advance, and publishes
// their answers later. Only a sale of a bot's own coins is stored before it is sent: in the cluster, or without quorum on the node's disk.
package ledger

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

// Config configures a Ledger. Every field but Keys and Outage is required.
type Config struct {
	DB     *kv.DB
	Reader func(credential.Handle) *reader.Reader
	Keys   Keys
	Prices snapshot.Prices
	// WithKey returns a context in which Prices can read prices with a credential's key.
	WithKey func(context.Context, credential.Handle) context.Context
	// Needs returns what the limits of a credential need to know, or nil if it has no limit on positions or losses.
	Needs func(credential.Handle) *snapshot.Needs
	// Halt halts a credential as reduce-only, and IsResumed reports whether a halt for a loss has ended. Both run in the transaction that
	// changes the book. The cause is from [book.Book.Halts].
	Halt      func(tx *kv.Tx, of credential.Handle, cause error) error
	IsResumed func(tx *kv.Tx, of credential.Handle) bool
	// NoteEnded gets the cancelled orders that a reading knows.
	NoteEnded func(of credential.Handle, cancelled ...trade.ListedOrder) bool
	// IsLeader reports whether this node reads the accounts on which no bot trades at present.
	IsLeader func() bool
	Outage   *outage.State
	Clock    func() time.Time
	Logger   *slog.Logger
}

// Ledger is one node's access to the books of all accounts. It is safe for concurrent use.
type Ledger struct {
	cfg       Config
	process   string
	toPublish chan *replica // with news that should not wait for the next tick
	local     localSales

	// Lookups can outlast the sale that has started them. They start under mu, and end with running.
	lookups sync.WaitGroup
	running context.Context //nolint:containedctx // it is the ledger's lifetime
	stop    context.CancelFunc

	mu       sync.Mutex
	replicas map[credential.Handle]*replica // guarded by mu
}

// New returns a ledger. Call [Ledger.Run].
func New(cfg Config) *Ledger {
	l := &Ledger{cfg: cfg, process: rand.Text(), toPublish: make(chan *replica, 64), replicas: map[credential.Handle]*replica{}}
	l.running, l.stop = context.WithCancel(context.Background())
	l.local.all, l.local.err = outage.Load[book.LocalSale](cfg.Outage, outage.Sales)
	for _, sale := range l.local.all {
		l.Watch(sale.Credential) // so that Run merges it
	}
	return l
}

// now returns the time as every node reads it from a book: without the monotonic clock.
func (l *Ledger) now() time.Time { return l.cfg.Clock().Round(0) }

func (l *Ledger) replica(of credential.Handle) *replica {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.replicas[of] == nil {
		l.replicas[of] = &replica{
			Ledger: l, of: of, key: bookKey(of), writing: make(chan struct{}, 1), copy: &book.Book{Credential: of},
			allowances: map[book.Place]*allowance{}, refunds: map[string]refund{}, inVain: map[time.Duration]time.Time{},
		}
	}
	return l.replicas[of]
}

func (l *Ledger) allReplicas() []*replica {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.replicas))
}

// Book returns this node's copy of an account's book, without waiting. The caller must not change it.
func (l *Ledger) Book(of credential.Handle) *book.Book { return l.replica(of).current() }

// Known is [Ledger.Book] with what this node has not published yet, and with the fills of listed orders that the exchange has stated to it.
func (l *Ledger) Known(of credential.Handle) *book.Book {
	r := l.replica(of)
	r.mu.Lock()
	ended := r.cancelled
	r.mu.Unlock()
	b := r.known()
	b.AnticipateFills(ended, r.now())
	return b
}

// Watch makes the leader read an account although no bot has traded on it yet. A daily loss limit needs the equity at the day's start.
func (l *Ledger) Watch(of credential.Handle) { l.replica(of) }

// Run publishes this node's orders and reads accounts until ctx ends. Then it gives back this node's allowances, and returns ctx's error.
func (l *Ledger) Run(ctx context.Context) error {
	watcher := l.cfg.DB.Watch(kv.K(prefix))
	defer watcher.Close()
	ticks := time.Tick(timing.Tick)
	var jobs sync.WaitGroup
	start := func(isRunning *atomic.Bool, job func()) {
		if isRunning.CompareAndSwap(false, true) {
			jobs.Go(func() { defer isRunning.Store(false); job() })
		}
	}
	for isLoaded := false; ; {
		select {
		case <-ctx.Done():
			l.stopLookups()
			jobs.Wait()
			for _, r := range l.allReplicas() {
				jobs.Go(func() { r.dropUnused(); r.publishNews(context.WithoutCancel(ctx)) })
			}
			jobs.Wait()
			return ctx.Err()
		case <-watcher.C():
			isLoaded = l.load(ctx) == nil
		case r := <-l.toPublish:
			r.tick(ctx, start, false)
		case <-ticks:
			isLoaded = isLoaded || l.load(ctx) == nil // fails while the node is sealed
			for _, r := range l.allReplicas() {
				r.tick(ctx, start, isLoaded)
			}
		}
	}
}

// startLookup runs a lookup in a goroutine. It returns false if the ledger has stopped.
func (l *Ledger) startLookup(lookUp func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running.Err() != nil {
		return false
	}
	l.lookups.Go(lookUp)
	return true
}

func (l *Ledger) stopLookups() {
	l.mu.Lock()
	l.stop()
	l.mu.Unlock()
	l.lookups.Wait()
}

// Tick does what [Ledger.Run] does each second, and waits for it. It is for simulations, and does not load the changes of other nodes.
func (l *Ledger) Tick(ctx context.Context) {
	for _, r := range l.allReplicas() {
		r.tick(ctx, func(_ *atomic.Bool, job func()) { job() }, true)
	}
}

// tick starts the jobs that are due.
func (r *replica) tick(ctx context.Context, start func(isRunning *atomic.Bool, job func()), mayRead bool) {
	if r.cfg.Outage.IsSeparated() { // nothing could be stored
		return
	}
	if r.hasNews() {
		start(&r.isPublishing, func() { r.publishNews(ctx) })
	}
	if mayRead && r.isCreditReadingDue() {
		start(&r.isReading, func() { r.readCredit(ctx) })
	}
	if mayRead && r.isReadingDue() {
		start(&r.isReading, func() { _ = r.read(ctx, ctx) }) // it logs its error
	}
}

// load brings this node's copy of every book up to date.
func (l *Ledger) load(ctx context.Context) error {
	return l.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K(prefix)) {
			var of credential.Handle
			if parts := item.Key.Parts(); len(parts) == 3 { // as in bookKey
				err = errors.Join(err, of.Namespace.UnmarshalText([]byte(parts[1])), of.Name.UnmarshalText([]byte(parts[2])))
			}
			if err != nil {
				return err
			}
			if _, err := l.replica(of).decode(item.Value, item.Rev); err != nil {
				return err
			}
		}
		return nil
	})
}

// Forget deletes the book and the journal of a credential. A later credential with the same name may belong to another account.
func (l *Ledger) Forget(ctx context.Context, of credential.Handle) error {
	err := l.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		_, _, err := tx.Get(bookKey(of))
		if err == nil {
			tx.Delete(bookKey(of))
		}
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("delete the record of the account of %s: %w", of, err)
	}
	l.mu.Lock()
	delete(l.replicas, of)
	l.mu.Unlock()
	if err := journal.Forget(ctx, l.cfg.DB, of); err != nil {
		return fmt.Errorf("delete the journal of %s: %w", of, err)
	}
	return nil
}
