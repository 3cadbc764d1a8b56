package risk

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// share is a divisor: a node reserves 1/share of a window's remaining limit at once. Smaller reservations would need more transactions. Larger ones would
// leave more quota unused on other nodes.
const share = 4

// quotaAccount holds the unspent quota that one node has reserved of a trading limit. [SameOrderPerMinute] has a separate account for each order, and
// all other rates of a limit share one.
type quotaAccount struct {
	owner limitScope
	order string // from orderFingerprint, or empty
	node  string
	db    *kv.DB
	// process and log say where what the account spends can be read after a crash. log can be nil.
	process string
	log     *audit.Log

	isRefilling atomic.Bool // a refill was requested and has not ended

	turn       chan struct{} // capacity 1; held while the replicated record is changed
	unanswered *usageUpdate  // guarded by turn; the last transaction, if it is unknown whether it was made

	mu       sync.Mutex                  // guards the fields below
	usageID  string                      // of the record from which the parts were reserved
	revision uint64                      // of the limit under which the parts were reserved
	parts    map[rateWindow]*windowQuota // of windows that still count
	isEmpty  bool                        // see expiredSinceLastCheck
}

// windowQuota is the amount of a limit that this node has reserved for one time window.
type windowQuota struct {
	left       money.Amount // can be spent
	surplus    money.Amount // will be returned; negative if orders have cost more than was reserved
	size       money.Amount // of the last reservation
	isUsed     bool         // something was spent since the last call of markUnusedAsSurplus
	hasOverrun bool         // the limit may be exceeded, so only the usage record can tell whether returned quota may be spent again
	// confirmed holds orders that the broker has accepted. They keep their OpenExposure quota until a later list of open orders accounts for them.
	confirmed []confirmedOrder
}

// isLow reports whether less than half of the last reservation is left.
func (p *windowQuota) isLow() bool { return p.left.Add(p.left).Less(p.size) }

// giveUp marks the unspent quota as surplus.
func (p *windowQuota) giveUp() { p.left, p.surplus = money.Amount{}, p.surplus.Add(p.left) }

// accountKey identifies an account of a node.
type accountKey struct {
	owner limitScope
	order string
}

func newQuotaAccount(key accountKey, node string, db *kv.DB) *quotaAccount {
	return &quotaAccount{owner: key.owner, order: key.order, node: node, db: db, turn: make(chan struct{}, 1), parts: map[rateWindow]*windowQuota{}}
}

// usageKey returns the database key of the account's usage record, which counts the quota that all nodes have reserved.
func (a *quotaAccount) usageKey() kv.Key {
	if a.order != "" {
		return kv.K(append(a.owner.key(repeatPrefix).Parts(), a.order)...)
	}
	return a.owner.key(usagePrefix)
}

// rates yields each rate that this account tracks, such as orders per minute, with the maximum that l sets for it.
func (a *quotaAccount) rates(l *Limit) iter.Seq2[Rate, money.Amount] {
	return func(yield func(Rate, money.Amount) bool) {
		for rate, limit := range l.Rates {
			if (rate == SameOrderPerMinute) == (a.order != "") && !yield(rate, limit) {
				return
			}
		}
	}
}

// spentQuota is the reserved quota that one request has used.
type spentQuota struct {
	account     *quotaAccount
	usageID     string // as in account
	revision    uint64
	slots       map[rateWindow]money.Amount
	isOver      atomic.Bool // release was called
	countsFills bool        // as in the limit
}

// spend deducts sum from this node's reserved quota. It returns nil if the quota is too small. isLow reports whether the node should reserve more.
func (a *quotaAccount) spend(l *Limit, sum orderTotals, now time.Time) (spent *spentQuota, isLow bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.adoptLimitRevision(l.Revision)
	for rate := range a.rates(l) {
		if p, need := a.parts[rate.windowAt(now)], sum.amountFor(rate); need.Sign() > 0 && (p == nil || p.left.Less(need)) {
			return nil, false
		}
	}
	spent = &spentQuota{account: a, usageID: a.usageID, revision: l.Revision, countsFills: l.CountFills, slots: map[rateWindow]money.Amount{}}
	for rate := range a.rates(l) {
		s := rate.windowAt(now)
		p := a.parts[s]
		if p == nil {
			continue // nothing is needed
		}
		p.left = p.left.Sub(sum.amountFor(rate))
		p.isUsed = true
		spent.slots[s] = sum.amountFor(rate)
		isLow = isLow || p.isLow() || a.parts[s.next()] == nil && s.endsSoon(now)
	}
	return spent, isLow && a.order == "" // most orders are not repeated
}

// adoptLimitRevision marks the unspent quota as surplus if the limit has changed, because the new limit may be lower.
func (a *quotaAccount) adoptLimitRevision(revision uint64) {
	if revision <= a.revision {
		return
	}
	a.revision = revision
	for _, p := range a.parts {
		p.giveUp()
	}
}

// release gives the request's quota back to the account. Further calls have no effect.
func (s *spentQuota) release() {
	if !s.isOver.Swap(true) {
		s.giveBack(s.slots)
	}
}

func (s *spentQuota) giveBack(slots map[rateWindow]money.Amount) {
	s.account.mu.Lock()
	defer s.account.mu.Unlock()
	if s.usageID != s.account.usageID { // the limit was deleted, and another one was created
		return
	}
	for slot, amount := range slots {
		switch p := s.account.parts[slot]; {
		case p == nil: // the window has ended
		case amount.Sign() < 0: // the limit may be exceeded now, which only the usage record can tell
			p.left, p.surplus, p.hasOverrun = money.Amount{}, p.surplus.Add(p.left).Add(amount), true
		case s.revision == s.account.revision && !p.hasOverrun:
			p.left = p.left.Add(amount)
		default:
			p.surplus = p.surplus.Add(amount)
		}
	}
}

// usageUpdate is a change of the replicated usage record.
type usageUpdate struct {
	id            string
	usageID       string
	usageRevision uint64 // the transaction fails if the usage record or the limit has another revision
	limitRevision uint64
	record        []byte // the new usage record
	reserved      map[rateWindow]money.Amount
	returned      map[rateWindow]money.Amount
	overruns      []rateWindow // in which a market order's margin for slippage was reserved beyond the limit
}

var (
	errGone    = errors.New("the limit was deleted")
	errSettled = errors.New("the earlier transaction was committed although its response was lost")
)

// reserve reserves quota for a request, and more for later requests. It gives back unused quota in the same transaction. The error wraps
// ErrLimit if the request would exceed the limit, and is errGone if there is no limit any more.
func (a *quotaAccount) reserve(ctx context.Context, sum orderTotals, now time.Time) error {
	if err := wait.Turn(ctx, a.turn); err != nil {
		return err
	}
	defer func() { <-a.turn }()
	var t *usageUpdate
	err := a.db.Update(ctx, func(tx *kv.Tx) (err error) {
		t, err = a.prepareUsageUpdate(tx, sum, now)
		if err == nil && t != nil {
			tx.Put(a.usageKey(), t.record)
		}
		return err
	})
	switch {
	case t == nil: // nothing was proposed
		return err
	case err == nil || errors.Is(err, errSettled):
		a.unanswered = nil
		a.applyCommitted(t)
		return nil
	case !errors.Is(err, kv.ErrConflict):
		a.unanswered = t
	}
	return fmt.Errorf("reserve a part of the trading limit of %s: %w", a.owner, err)
}

// prepareUsageUpdate returns the next update of the usage record, or nil if nothing changes. It first checks any earlier update with an unknown outcome. If
// that update committed, the error is errSettled. If it can still commit, it is returned for a retry. At most one attempt commits, because both require the
// same revision of the record.
func (a *quotaAccount) prepareUsageUpdate(tx *kv.Tx, sum orderTotals, now time.Time) (*usageUpdate, error) {
	text, revision, err := tx.Get(a.owner.key(limitPrefix))
	if errors.Is(err, kv.ErrNotFound) {
		return nil, errGone
	} else if err != nil {
		return nil, err
	}
	limit, err := decodeLimit(text, revision)
	if err != nil {
		return nil, err
	}
	u, err := readUsage(tx, a.usageKey())
	if err != nil {
		return nil, err
	}
	if last := a.unanswered; last != nil {
		if u.Last[a.node] == last.id {
			return last, errSettled
		}
		if u.revision == last.usageRevision && revision == last.limitRevision {
			return last, nil
		}
	}
	t := &usageUpdate{id: rand.Text(), usageID: u.ID, usageRevision: u.revision, limitRevision: revision, reserved: map[rateWindow]money.Amount{}, returned: map[rateWindow]money.Amount{}}
	if err := a.planReservations(t, &limit, u, sum, now); err != nil {
		return nil, err
	}
	if len(t.reserved)+len(t.returned) == 0 {
		return nil, nil
	}
	a.noteHeld(t, &limit, u, now)
	u.Last[a.node] = t.id
	t.record, err = json.Marshal(u)
	return t, err
}

// planReservations decides how much quota to give back and to reserve, and changes the usage record accordingly.
func (a *quotaAccount) planReservations(t *usageUpdate, l *Limit, u *usage, sum orderTotals, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.usageID != u.ID { // the parts belonged to a limit that was deleted
		a.usageID, a.parts = u.ID, map[rateWindow]*windowQuota{}
	}
	a.adoptLimitRevision(l.Revision)
	a.planSurplusRelease(t, u, now)
	for rate, limit := range a.rates(l) {
		s := rate.windowAt(now)
		if err := a.planWindowReservation(t, l, u, s, sum, now); err != nil {
			return err
		}
		if p := a.parts[s]; a.order == "" && s.endsSoon(now) && a.parts[s.next()] == nil && (sum.orders.Sign() > 0 || p != nil && p.isUsed) {
			t.reserve(u, s.next(), rate.reservationSize(limit.Sub(u.Reserved[rate][s.number+1])))
		}
	}
	return nil
}

// planSurplusRelease adds this node's surplus quota to the amounts that t gives back, and forgets expired time windows.
func (a *quotaAccount) planSurplusRelease(t *usageUpdate, u *usage, now time.Time) {
	for s, p := range a.parts {
		hasEnded := !s.end().After(now)
		if hasEnded && (s.rate != OpenExposure || u.hasDroppedWindow(s)) {
			delete(a.parts, s)
			continue
		}
		if hasEnded {
			p.giveUp()
		}
		if !u.Listing.hasFutureTimestamp(now) {
			p.releaseConfirmedOrders(u.Listing)
		}
		if !p.surplus.IsZero() && !u.hasDroppedWindow(s) {
			t.returned[s] = p.surplus
			u.add(s, p.surplus.Neg())
		}
	}
}

// planWindowReservation reserves quota in one time window, if the node has less than the request needs or has used most of its last reservation.
func (a *quotaAccount) planWindowReservation(t *usageUpdate, l *Limit, u *usage, s rateWindow, sum orderTotals, now time.Time) error {
	p, need := a.parts[s], sum.amountFor(s.rate)
	if p == nil {
		p = &windowQuota{}
	}
	if !p.left.Less(need) && (!p.isUsed || !p.isLow()) {
		return nil
	}
	missing := need.Sub(p.left)
	if s.rate == OpenExposure && !u.Listing.isYoungerThan(timing.Idle, l, now) {
		if missing.Sign() <= 0 {
			return nil
		}
		return staleOpenOrdersError{l.exceededError("the open exposure is limited, and Warder has no recent list of the open orders")}
	}
	if u.hasDroppedWindow(s) {
		return fmt.Errorf("%w: the clock is behind the clocks of other nodes", ErrClock)
	}
	free := money.Max(money.Amount{}, l.Rates[s.rate].Sub(u.used(s))) // the limit may have been lowered
	if expected := sum.expected().amountFor(s.rate); free.Add(p.left).Less(expected) {
		next := map[Rate]string{OrdersPerDay: "; wait until midnight UTC, or raise --orders-per-day"}[s.rate]
		err := l.exceededError("%s: at most %s, of which %s is used, and the request needs %s%s",
			strings.ReplaceAll(string(s.rate), "-", " "), l.Rates[s.rate], u.used(s).Sub(p.left), expected, next)
		if s.rate.window().length >= time.Hour || s.rate == OpenExposure {
			err = UsedUpError{err}
		}
		if s.rate == OpenExposure && !u.Listing.isYoungerThan(reader.Pause, l, now) {
			return staleOpenOrdersError{err}
		}
		if l.CountFills && s.rate.isTurnover() {
			return usedTurnoverError{err}
		}
		return err
	}
	if free.Less(missing) {
		t.overruns = append(t.overruns, s)
	}
	t.reserve(u, s, money.Max(missing, s.rate.reservationSize(free)))
	return nil
}

func (t *usageUpdate) reserve(u *usage, s rateWindow, amount money.Amount) {
	if amount.Sign() > 0 {
		t.reserved[s] = amount
		u.add(s, amount)
	}
}

// applyCommitted updates this node's quota with the amounts that a committed transaction reserved and gave back.
func (a *quotaAccount) applyCommitted(t *usageUpdate) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.usageID != t.usageID {
		return
	}
	for s, amount := range t.returned {
		if p := a.parts[s]; p != nil {
			p.surplus = p.surplus.Sub(amount)
		}
	}
	for s, amount := range t.reserved {
		p := a.parts[s]
		if p == nil {
			p = &windowQuota{}
			a.parts[s] = p
		}
		p.hasOverrun = p.hasOverrun || slices.Contains(t.overruns, s)
		if t.limitRevision == a.revision {
			p.left, p.size = p.left.Add(amount), amount
		} else {
			p.surplus = p.surplus.Add(amount)
		}
	}
}

// expiredSinceLastCheck reports whether all time windows had ended at both this call and the previous call. One call is not enough: a new account may
// be about to get its first window.
func (a *quotaAccount) expiredSinceLastCheck(now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	wasEmpty := a.isEmpty
	a.isEmpty = false
	for s := range a.parts {
		if s.end().After(now) {
			return false
		}
	}
	a.isEmpty = true
	return wasEmpty
}

// markUnusedAsSurplus marks a window's quota as surplus if no order has used it since the last call. If all is set, it marks every window. It reports whether
// there may be quota to give back.
func (a *quotaAccount) markUnusedAsSurplus(all bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := false
	for _, p := range a.parts {
		if all || !p.isUsed {
			p.giveUp()
		}
		p.isUsed = false
		found = found || !p.surplus.IsZero() || len(p.confirmed) > 0
	}
	return found
}

// unspent returns the quota that this node has reserved for a time window and not spent.
func (a *quotaAccount) unspent(s rateWindow) money.Amount {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p := a.parts[s]; p != nil {
		return p.left.Add(p.surplus)
	}
	return money.Amount{}
}
