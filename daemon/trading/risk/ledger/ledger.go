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
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/journal"
	"warder/keystore/kv"
)

// Account reads one account from its exchange.
type Account = reader.Source

// Prices values orders and positions. Package market implements it.
type Prices interface {
	// Value returns the most that an order can cost. A market order is valued at margin per cent more than the last price.
	Value(ctx context.Context, order trade.OrderFacts, margin money.Amount) (money.Amount, error)
	// Worth returns the value of an order's quantity at the last price.
	Worth(ctx context.Context, order trade.OrderFacts) (money.Amount, error)
	// Price returns the price of a symbol's last trade.
	Price(ctx context.Context, market *trade.Market, symbol string) (money.Amount, error)
}

// Config configures a Ledger. Every field but Keys and Outage is required.
type Config struct {
	DB *kv.DB
	// Open returns a credential's account, and the profile of its broker.
	Open   func(context.Context, credential.Handle) (Account, *broker.Profile, error)
	Keys   Keys
	Prices Prices
	// WithKey returns a context in which Prices can read prices with a credential's key.
	WithKey func(context.Context, credential.Handle) context.Context
	// Needs returns what the limits of a credential need to know, or nil if it has no limit on positions or losses.
	Needs func(credential.Handle) *Needs
	// Halt halts a credential whose loss has reached the limit, and IsHalted reports whether that halt is still in force. Both run in the
	// transaction that stores a reading.
	Halt     func(tx *kv.Tx, of credential.Handle, loss money.Amount, needs *Needs) error
	IsHalted func(tx *kv.Tx, of credential.Handle) (bool, error)
	// IsLeader reports whether this node reads the accounts on which no bot trades at present.
	IsLeader func() bool
	Outage   *outage.State
	Clock    func() time.Time
	Logger   *slog.Logger
}

// Ledger is one node's access to the records of all accounts. It is safe for concurrent use.
type Ledger struct {
	cfg       Config
	process   string
	toPublish chan *book // books with news that should not wait for the next tick
	local     localSales

	mu    sync.Mutex
	books map[credential.Handle]*book // guarded by mu
}

// New returns a ledger. Call [Ledger.Run].
func New(cfg Config) *Ledger {
	l := &Ledger{cfg: cfg, process: rand.Text(), toPublish: make(chan *book, 64), books: map[credential.Handle]*book{}}
	l.local.all, l.local.err = outage.Load[localSale](cfg.Outage, outage.Sales)
	for _, sale := range l.local.all {
		l.book(sale.Credential) // so that Run merges it
	}
	return l
}

func (l *Ledger) book(of credential.Handle) *book {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.books[of]
	if b == nil {
		b = newBook(l, of)
		l.books[of] = b
	}
	return b
}

func (l *Ledger) allBooks() []*book {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.books))
}

const (
	// tick is how often a node publishes its orders, and checks whether a reading is due.
	tick = time.Second
	// storeTimeout bounds a transaction that no order waits for.
	storeTimeout = 2 * time.Second
)

// Run publishes this node's orders and reads accounts until ctx ends. Then it gives back this node's allowances, and returns ctx's error.
func (l *Ledger) Run(ctx context.Context) error {
	watcher := l.cfg.DB.Watch(kv.K(prefix))
	defer watcher.Close()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	var jobs sync.WaitGroup
	publish := func(b *book) {
		if !l.cfg.Outage.IsSeparated() && (len(b.localSales()) > 0 || b.hasNews(l.cfg.Clock())) && b.isPublishing.CompareAndSwap(false, true) {
			jobs.Go(func() { defer b.isPublishing.Store(false); b.publish(ctx) })
		}
	}
	isLoaded := false
	for {
		select {
		case <-ctx.Done():
			jobs.Wait()
			for _, b := range l.allBooks() {
				jobs.Go(func() { b.close(context.WithoutCancel(ctx)) })
			}
			jobs.Wait()
			return ctx.Err()
		case <-watcher.C():
			isLoaded = l.load(ctx) == nil
		case b := <-l.toPublish:
			publish(b)
		case <-ticker.C:
			isLoaded = isLoaded || l.load(ctx) == nil // fails while the node is sealed
			for _, b := range l.allBooks() {
				if l.cfg.Outage.IsSeparated() { // nothing could be stored
					break
				}
				publish(b)
				if isLoaded && b.isCreditReadingDue(l.cfg.Clock()) && b.isReading.CompareAndSwap(false, true) {
					jobs.Go(func() { defer b.isReading.Store(false); b.readCredit(ctx) })
				}
				if isLoaded && b.isReadingDue(l.cfg.Clock()) && b.isReading.CompareAndSwap(false, true) {
					jobs.Go(func() { defer b.isReading.Store(false); _ = b.readUntil(ctx, ctx) }) // it logs its error
				}
			}
		}
	}
}

// Watch makes the leader read an account although no bot has traded on it yet. A daily loss limit needs the equity at the day's start.
func (l *Ledger) Watch(of credential.Handle) { l.book(of) }

// load brings this node's copy of every record up to date.
func (l *Ledger) load(ctx context.Context) error {
	known := map[kv.Key]*book{}
	for _, b := range l.allBooks() {
		known[recordKey(b.of)] = b
	}
	return l.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K(prefix)) {
			if err != nil {
				return err
			}
			if b := known[item.Key]; b != nil && b.hasRevision(item.Rev) {
				continue
			}
			r, err := decodeRecord(tx, item.Value)
			if err != nil {
				return err
			}
			l.book(r.Credential).setCopy(r, item.Rev)
		}
		return nil
	})
}

// Forget deletes the record and the journal of a credential. A later credential with the same name may belong to another account.
func (l *Ledger) Forget(ctx context.Context, of credential.Handle) error {
	err := l.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		_, _, err := tx.Get(recordKey(of))
		if err == nil {
			tx.Delete(recordKey(of))
		}
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("delete the record of the account of %s: %w", of, err)
	}
	l.mu.Lock()
	delete(l.books, of)
	l.mu.Unlock()
	if err := journal.Forget(ctx, l.cfg.DB, of); err != nil {
		return fmt.Errorf("delete the journal of %s: %w", of, err)
	}
	return nil
}
