package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
)

const prefix = "trading-account"

func bookKey(of credential.Handle) kv.Key {
	return kv.K(prefix, of.Namespace.String(), of.Name.String())
}

// replica is what one node knows about one account: a decoded copy of the book, and what the node has not published yet.
type replica struct {
	*Ledger
	of  credential.Handle
	key kv.Key

	writing                 chan struct{} // capacity 1; held while this node changes the book
	isPublishing, isReading atomic.Bool
	lastOrder               atomic.Uint64
	waitingLookups          atomic.Int32
	readingLoad             atomic.Pointer[load]
	proposed                atomic.Pointer[encodedBook] // the last write, which the store can announce before it returns

	mu         sync.Mutex // guards the fields below
	copy       *book.Book // immutable
	revision   uint64     // of copy
	history    loss.History
	allowances map[book.Place]*allowance
	renewed    time.Time         // when the book last got this node's allowances
	facts      []fact            // that the copy lacks, the oldest first
	lastNumber uint64            // of a fact
	refunds    map[string]refund // by the key of the order
	isPlanned  bool              // a timer will ask for the facts to be published
	published  time.Time         // when that last happened
	activity
}

type encodedBook struct {
	book *book.Book
	text []byte
}

// fact is something that this node has learned, until the book has it. apply can run for several books.
type fact struct {
	number uint64
	apply  func(*book.Book)
}

// current returns this node's copy of the book. The caller must not change it.
func (r *replica) current() *book.Book {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.copy
}

// decode returns a stored book, and updates the copy. It saves the work if the copy has that revision, or if this node has written the text.
func (r *replica) decode(text []byte, revision uint64) (b *book.Book, err error) {
	r.mu.Lock()
	b, isCurrent := r.copy, r.revision == revision
	r.mu.Unlock()
	switch own := r.proposed.Load(); {
	case isCurrent:
		return b, nil
	case own != nil && bytes.Equal(own.text, text):
		b = own.book
	default:
		if b, err = book.Decode(text); err != nil {
			return nil, err
		}
		b.Credential = r.of
	}
	r.setCopy(b, revision)
	return b, nil
}

// setCopy replaces the copy by a newer one. Prices and orders from elsewhere can take a position past its limit, and no allowance may be
// used then.
func (r *replica) setCopy(b *book.Book, revision uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if revision != 0 && revision < r.revision {
		return
	}
	r.copy, r.revision = b, revision
	r.history.Add(&b.Day, b.Reading.Began)
	if own := b.Nodes[r.process]; own != nil {
		r.facts = slices.DeleteFunc(r.facts, func(f fact) bool { return f.number <= own.Published })
		r.payRefunds(b, own.Published)
	}
	for _, a := range r.allowances {
		if b.Free(a.bounds).Sign() < 0 {
			a.left = zero
		}
	}
}

// stored returns the book that a transaction sees, and its text.
func (r *replica) stored(tx *kv.Tx) (b *book.Book, text []byte, err error) {
	text, revision, err := tx.Get(r.key)
	if errors.Is(err, kv.ErrNotFound) {
		text, err = []byte("{}"), nil
	}
	if err != nil {
		return nil, nil, err
	}
	b, err = r.decode(text, revision)
	return b, text, err
}

// reload brings the copy up to date.
func (r *replica) reload(ctx context.Context) error {
	return r.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		_, _, err := r.stored(tx)
		return err
	})
}

// addFact adds a fact for the next transaction. The caller holds mu.
func (r *replica) addFact(apply func(*book.Book)) {
	r.lastNumber++
	r.facts = append(r.facts, fact{r.lastNumber, apply})
}

// newKey returns a key for an order.
func (r *replica) newKey() string {
	return r.process[:8] + "-" + strconv.FormatUint(r.lastOrder.Add(1), 10)
}

// addFacts adds the facts that a book lacks, and returns this node's entry.
func (r *replica) addFacts(b *book.Book, facts []fact, now time.Time) *book.Node {
	own := b.Node(r.process, now)
	for _, f := range facts {
		if f.number > own.Published {
			f.apply(b)
			own.Published, own.Updated = f.number, now
		}
	}
	b.Conclude(now)
	return own
}

// known returns all that this node knows without the cluster. The caller may change it.
func (r *replica) known() *book.Book {
	r.mu.Lock()
	b, facts := r.copy.Clone(), slices.Clone(r.facts)
	r.mu.Unlock()
	r.addFacts(b, facts, r.now())
	return b
}

// update changes the book in a transaction that also publishes this node's facts, allowances and local sales. change can run several times.
// If it refuses, the transaction still commits, and update returns the refusal.
func (r *replica) update(ctx context.Context, change func(*book.Book) error) error {
	return r.inTurn(ctx, func() error { return r.updateInTurn(ctx, change) })
}

// flush publishes what the book lacks.
func (r *replica) flush(ctx context.Context) error {
	return r.update(ctx, func(*book.Book) error { return nil })
}

func (r *replica) inTurn(ctx context.Context, write func() error) error {
	if err := wait.Turn(ctx, r.writing); err != nil {
		return err
	}
	defer func() { <-r.writing }()
	return write()
}

// updateInTurn stores the book even if change refuses, because the book also gets this node's facts.
func (r *replica) updateInTurn(ctx context.Context, change func(*book.Book) error) (refusal error) {
	if err := r.writeInTurn(ctx, func(_ *kv.Tx, b *book.Book) error { refusal = change(b); return nil }); err != nil {
		return err
	}
	return refusal
}

// writeInTurn changes the book and other records in one transaction. If change fails, it stores nothing.
func (r *replica) writeInTurn(ctx context.Context, change func(*kv.Tx, *book.Book) error) error {
	var (
		b         *book.Book
		merged    []book.LocalSale
		halts     []error
		committed uint64
	)
	err := r.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		stored, before, err := r.stored(tx)
		if err != nil {
			return err
		}
		b = stored.Clone()
		if b.Day.IsHalted && r.cfg.IsResumed(tx, r.of) {
			b.Resume()
		}
		r.addOwnState(b)
		merged = r.localSales() // after the facts, because a local sale has its answer before they do
		b.Merge(merged, r.now())
		if err := change(tx, b); err != nil {
			return err
		}
		b.Conclude(r.now())
		halts = b.Halts(&r.needs().Rules, r.now())
		for _, cause := range halts {
			if err := r.cfg.Halt(tx, r.of, cause); err != nil {
				return err
			}
		}
		after, err := b.Encode()
		if err == nil && !bytes.Equal(before, after) {
			tx.Put(r.key, after)
			r.proposed.Store(&encodedBook{b, after})
			journal.AddFills(tx, r.of, b.News.Fills)
			for _, step := range b.News.Counts {
				journal.AddReading(tx, r.of, step[0], step[1])
			}
			tx.OnCommit(func(revision uint64) { committed = revision })
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("store the state of the account of %s: %w", r.of, err)
	}
	if committed != 0 {
		r.setCopy(b, committed)
	}
	r.mu.Lock()
	r.renewed = b.Nodes[r.process].Updated
	r.mu.Unlock()
	r.dropMerged(merged)
	for _, cause := range halts {
		r.cfg.Logger.WarnContext(ctx, "a credential is halted by its limit", "credential", r.of, "reason", cause)
	}
	for _, text := range b.News.Notices {
		r.cfg.Logger.WarnContext(ctx, "an account needs its owner's attention", "credential", r.of, "notice", text)
	}
	return nil
}

// addOwnState writes this node's facts and allowances into a book. Orders that start or end afterwards stay within these allowances.
func (r *replica) addOwnState(b *book.Book) {
	now := r.now()
	r.mu.Lock()
	facts, allowances := slices.Clone(r.facts), r.outstanding(now)
	r.mu.Unlock()
	own := r.addFacts(b, facts, now)
	if len(allowances) > 0 && now.Sub(own.Updated).Abs() >= timing.Tick {
		own.Updated = now
	}
	own.Allowances = allowances
	b.ExpireNodes(r.process, now)
}

// hasNews reports whether the book lacks something that this node knows, or whether its allowances need attention.
func (r *replica) hasNews() bool {
	now, hasLocalSales := r.now(), len(r.localSales()) > 0
	r.mu.Lock()
	defer r.mu.Unlock()
	isDue := slices.ContainsFunc(r.places(), func(at book.Place) bool { return r.allowances[at].isLow() || r.allowances[at].isIdle(now) })
	own := r.copy.Nodes[r.process]
	needsRenewal := own != nil && len(own.Allowances) > 0 && (len(r.allowances) == 0 || now.Sub(r.renewed) > timing.Allowance/3)
	return isDue || hasLocalSales || len(r.facts) > 0 || needsRenewal
}

// publishNews stores this node's facts, and refills or gives back its allowances. After a failure, the next call tries again.
func (r *replica) publishNews(ctx context.Context) {
	if !r.hasNews() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	_ = r.inTurn(ctx, func() error {
		var grants []grant
		err := r.updateInTurn(ctx, func(b *book.Book) error { grants = r.planRefills(b); return nil })
		if err == nil {
			r.addGrants(grants...)
		}
		return err
	})
}

// publishSoon publishes the facts before the next tick, because the bot may send its next order to another node. A large book is written
// only once in a tick. The caller holds mu.
func (r *replica) publishSoon() {
	if r.isPlanned || len(r.copy.Orders)+len(r.copy.Ended.Orders) > book.MaxUnlimited {
		return
	}
	r.isPlanned = true
	time.AfterFunc(timing.PublishPause-time.Since(r.published), func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.isPlanned, r.published = false, time.Now()
		r.askToPublish()
	})
}

func (r *replica) askToPublish() {
	select {
	case r.toPublish <- r:
	default: // the next tick does it
	}
}
