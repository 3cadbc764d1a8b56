package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/problem"
	"warder/daemon/core/upgrade"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/journal"
	"warder/internal/version"
	"warder/keystore/kv"
)

// ErrOldCluster means that the cluster does not use the feature [version.AccountLimits] yet.
var ErrOldCluster = problem.Public(problem.IllegalState, "the cluster does not use the feature "+version.AccountLimits+" yet; `warder upgrade check` says what it waits for")

// book is what one node knows about one account: a copy of the record, and what the node has not published yet.
type book struct {
	*Ledger
	readingLoad atomic.Pointer[load]

	of credential.Handle

	writing      turn // held while this node changes the record
	reading      turn // held while this node reads the account
	waiting      atomic.Int32
	isPublishing atomic.Bool
	isReading    atomic.Bool

	mu         sync.Mutex // guards the fields below
	copy       *record    // immutable
	revision   uint64     // of copy
	history    lossHistory
	allowances map[place]*allowance
	renewed    time.Time    // when the record last got this node's allowances
	settled    []settlement // not yet published, the oldest first
	isPlanned  bool         // a timer will ask for the settlements to be published
	published  time.Time    // when that last happened
	lastNumber uint64       // of a ticket or a settlement
	lastEntry  time.Time    // when an order last needed a reading
	lastFill   time.Time    // when the broker last reported a fill on a WebSocket
	creditRead time.Time    // when this node last looked up orders on credit
	lastChange time.Time    // when an order on credit may last have ended through this node
	lastSlow   time.Time    // when a lookup for a sale last took too long
	lastRead   attempt
	hasChanged bool              // an order was placed or cancelled through this node since lastRead began
	refunds    map[string]refund // by the key of the order

	wantsBalances    bool      // the next reading includes them
	balancesAsked    time.Time // when a sale last wanted them
	lastIdentified   attempt   // to find the account of a key; its scope is the credential's revision
	lastCancellation time.Time
}

func newBook(l *Ledger, of credential.Handle) *book {
	return &book{Ledger: l, of: of, writing: make(turn, 1), reading: make(turn, 1), copy: &record{Credential: of}, allowances: map[place]*allowance{}, refunds: map[string]refund{}}
}

// turn is a lock for which a caller can stop waiting.
type turn chan struct{}

func (t turn) take(ctx context.Context) error {
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t turn) end() { <-t }

// current returns this node's copy of the record. The caller must not change it.
func (b *book) current() *record {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.copy
}

func (b *book) hasRevision(revision uint64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.revision >= revision
}

// setCopy replaces the copy of the record by a newer one. Prices and orders from elsewhere can take a position past its limit, and no
// allowance may be used then.
func (b *book) setCopy(r *record, revision uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if revision != 0 && revision <= b.revision {
		return
	}
	b.copy, b.revision = r, revision
	b.history.add(r)
	b.payRefunds(r)
	for _, a := range b.allowances {
		if slices.ContainsFunc(a.bounds, func(bound Bound) bool { return bound.Max.Less(r.used(bound)) }) {
			a.left = zero
		}
	}
}

// reload reads the record, unless the copy is up to date.
func (b *book) reload(ctx context.Context) error {
	return b.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		if _, revision, err := tx.Get(recordKey(b.of)); err == nil && b.hasRevision(revision) {
			return nil
		}
		r, revision, err := readRecord(tx, b.of)
		if err == nil {
			b.setCopy(r, revision)
		}
		return err
	})
}

// settlement is what became of an order, until the record has it.
type settlement struct {
	number uint64
	order  order
	// isStored means that the order was stored before it was sent. isVoid means that the broker has not placed it.
	isStored, isVoid bool
	isUnfollowed     bool                 // Warder cannot find out what becomes of the order
	state            *trade.ListedOrder   // from the broker's answer, or nil
	isCancellation   bool                 // only state is set
	gone             []trade.Cancellation // excludes all else
	needsExit        bool                 // see [Order]
	credit           creditChange         // is set for an order on credit
}

// apply adds a settlement to the record.
func (r *record) apply(s settlement, now time.Time) {
	if s.isCancellation {
		r.applyCancellation(s.state, now)
		return
	}
	if len(s.gone) > 0 {
		r.markGone(s.gone)
		return
	}
	o := &s.order
	if !s.credit.coins.IsZero() {
		r.applyCredit(&s, now)
		return
	}
	if o.Kind == trade.Spot && o.ID != "" && r.knows(o.Symbol, o.ID) {
		// A reading has given this ID to an order of unknown outcome. That may have been this order, or an equal one.
		o.ID, o.SecondID, s.state = "", "", nil
	}
	if s.isStored {
		at := slices.IndexFunc(r.Orders, func(stored *order) bool { return stored.Key == o.Key })
		if at < 0 || r.Orders[at].ID != "" { // a reading has found it
			return
		}
		if r.remove(r.Orders[at]); o.ID == "" && r.hasBalancesFeature {
			o.Lost = now
		}
	}
	if s.isVoid {
		return
	}
	if s.state != nil && (o.Kind != trade.Spot || s.isUnfollowed && !r.isLeftToBalance(o)) { // Warder learns no more about it
		r.noteNewFill(o, s.state, now)
	}
	if o.Kind != trade.Spot && !r.expectFill(o, s.state) {
		return
	}
	r.Orders = append(r.Orders, o)
	if s.state != nil && o.ID != "" && o.Kind == trade.Spot && !s.isUnfollowed {
		r.advance(o, s.state, now)
	}
	isTooMuch := len(r.Orders) > maxUnlimited && !s.needsExit || len(r.Orders) > MaxOrders
	if (s.isUnfollowed || isTooMuch && !o.IsLimited && !s.isStored) && slices.Contains(r.Orders, o) {
		r.writeOff(o)
	}
}

// update changes the record in a transaction that also publishes this node's settlements and allowances. change can run several times.
func (b *book) update(ctx context.Context, change func(tx *kv.Tx, r *record) error) error {
	if err := b.writing.take(ctx); err != nil {
		return err
	}
	defer b.writing.end()
	return b.updateInTurn(ctx, change)
}

func (b *book) updateInTurn(ctx context.Context, change func(tx *kv.Tx, r *record) error) error {
	var own node
	var merged []localSale
	err := b.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if isEnabled, err := upgrade.Enabled(tx, version.AccountLimits); err != nil {
			return err
		} else if !isEnabled {
			return ErrOldCluster
		}
		r, _, err := readRecord(tx, b.of)
		if err != nil {
			return err
		}
		before, _, err := tx.Get(recordKey(b.of))
		if err != nil && !errors.Is(err, kv.ErrNotFound) {
			return err
		}
		b.addOwnState(r)
		merged = b.localSales() // after the settlements, because a local sale has its answer before they do
		r.mergeLocalSales(merged, b.cfg.Clock())
		if err := change(tx, r); err != nil {
			return err
		}
		own = *r.Nodes[b.process]
		after, err := r.encode()
		if err == nil && !bytes.Equal(before, after) {
			tx.Put(recordKey(b.of), after)
			journal.AddFills(tx, b.of, r.newFills)
		}
		return err
	})
	// The settlements stay until the copy has them, because a cancellation counts only if its order can be in one of the two.
	isLoaded := err == nil && b.reload(ctx) == nil // the change is made anyway, and Ledger.Run loads it too
	b.mu.Lock()
	if err == nil {
		b.renewed = own.Updated
		b.settled = slices.DeleteFunc(b.settled, func(s settlement) bool { return isLoaded && s.number <= own.Published })
	} else if errors.Is(err, ErrOldCluster) {
		b.settled = nil
	}
	b.mu.Unlock()
	if err != nil {
		return fmt.Errorf("store the state of the account of %s: %w", b.of, err)
	}
	b.dropMerged(merged)
	return nil
}

// addOwnState writes this node's settlements and allowances into the record. Orders that start or end afterwards stay within these allowances.
func (b *book) addOwnState(r *record) {
	now := b.cfg.Clock()
	if r.Nodes == nil {
		r.Nodes = map[string]*node{}
	}
	own := r.Nodes[b.process]
	if own == nil {
		own = &node{Updated: now}
		r.Nodes[b.process] = own
	}
	b.mu.Lock()
	settled, allowances := slices.Clone(b.settled), b.outstanding(now)
	b.mu.Unlock()
	for _, s := range settled {
		if s.number > own.Published {
			r.apply(s, now)
			own.Published, own.Updated = s.number, now
		}
	}
	if len(allowances) > 0 && now.Sub(own.Updated).Abs() >= tick {
		own.Updated = now
	}
	own.Allowances = allowances
	r.expireNodes(b.process, now)
}

// hasNews reports whether the record lacks something that this node knows, or whether its allowances need attention.
func (b *book) hasNews(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	own := b.copy.Nodes[b.process]
	for _, a := range b.allowances {
		if a.isLow() || a.isIdle(now) {
			return true
		}
	}
	return len(b.settled) > 0 || own != nil && len(own.Allowances) > 0 && (len(b.allowances) == 0 || now.Sub(b.renewed) > allowanceLife/3)
}

// publish stores this node's settlements, and refills or gives back its allowances. After a failure, the next call tries again.
func (b *book) publish(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	if b.writing.take(ctx) != nil {
		return
	}
	defer b.writing.end()
	var grants []grant
	if b.updateInTurn(ctx, func(_ *kv.Tx, r *record) error { grants = b.planRefills(r); return nil }) == nil {
		b.addGrants(grants)
	}
}

// close gives back all that this node has not used.
func (b *book) close(ctx context.Context) {
	b.dropUnused()
	if b.hasNews(b.cfg.Clock()) {
		b.publish(ctx)
	}
}
