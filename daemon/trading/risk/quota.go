package risk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/audit"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

// Quotas counts orders against the limits over time. It holds the parts of those limits that this node has reserved.
type Quotas struct {
	db          *kv.DB
	rules       *Rulebook
	accounts    *Accounts
	node        string
	clock       func() time.Time
	clockOffset func() time.Duration
	log         *audit.Log // may be nil
	logStart    uint64     // the size of the audit log when the process began
	process     string     // random

	cancels *cancelCounter
	exits   exitCounter
	resting *restingOrders
	refills chan *quotaAccount // accounts that will soon need more quota

	mu    sync.Mutex
	byKey map[accountKey]*quotaAccount // guarded by mu
}

func newQuotas(cfg *Config, rules *Rulebook, accounts *Accounts, resting *restingOrders) *Quotas {
	q := &Quotas{
		db: cfg.DB, rules: rules, accounts: accounts, node: cfg.Node, clock: cfg.Clock, clockOffset: cfg.ClockOffset, log: cfg.Log,
		process: rand.Text(), resting: resting, refills: make(chan *quotaAccount, 64), byKey: map[accountKey]*quotaAccount{},
		cancels: &cancelCounter{db: cfg.DB, id: rand.Text(), byOwner: map[limitScope]localCounts{}},
	}
	if cfg.Log != nil {
		q.logStart = cfg.Log.Size()
	}
	return q
}

// runRefills reserves parts of limits before orders need them, and gives back what is unused. When ctx ends, it gives back everything.
func (q *Quotas) runRefills(ctx context.Context) {
	var refills sync.WaitGroup
	defer refills.Wait()
	refill := func(ctx context.Context, a *quotaAccount) {
		refills.Go(func() {
			defer a.isRefilling.Store(false)
			ctx, cancel := context.WithTimeout(ctx, timing.Store)
			defer cancel()
			_ = a.reserve(ctx, orderTotals{}, q.clock()) // the next order that needs more tries again, and gets the error
		})
	}
	giveBack := func(ctx context.Context, all bool) {
		for _, a := range q.sharedAccounts() {
			if a.markUnusedAsSurplus(all) {
				refill(ctx, a)
			}
		}
	}
	idle := time.Tick(timing.Unused)
	for {
		select {
		case <-ctx.Done():
			refills.Wait()
			giveBack(context.WithoutCancel(ctx), true)
			return
		case a := <-q.refills:
			refill(ctx, a)
		case <-idle:
			giveBack(ctx, false)
		}
	}
}

// forgetExcept drops the counts of limits that no longer exist.
func (q *Quotas) forgetExcept(limits map[limitScope]*Limit) {
	q.cancels.forgetExcept(limits)
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.byKey, func(key accountKey, _ *quotaAccount) bool { return limits[key.owner] == nil })
}

// spendQuota counts entries against the rates of the limits. It waits for the cluster only if this node has not reserved enough. For the open
// exposure, it may also wait for the broker's list of open orders. counted is as in [order].
func (q *Quotas) spendQuota(ctx context.Context, limits Limits, entries []trade.OrderFacts, counted money.Amount) ([]*spentQuota, error) {
	for hasListed := false; ; {
		now := q.clock()
		used, lacking := q.spend(limits, entries, counted, now)
		if lacking == nil {
			return used, nil
		}
		err := lacking.account.reserve(ctx, lacking.sum, now)
		if _, isStale := errors.AsType[staleOpenOrdersError](err); isStale && !hasListed {
			hasListed, err = true, q.refreshOpenOrdersTotal(ctx, lacking.limit)
		}
		if _, isUsedUp := errors.AsType[usedTurnoverError](err); isUsedUp && q.returnUnfilled(ctx, lacking.limit.Credential, true) {
			err = nil
		}
		if err != nil && !errors.Is(err, errGone) {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		current, err := q.rules.current(ctx)
		if err != nil {
			return nil, err
		}
		for _, l := range limits {
			if latest := current.limits[l.limitScope()]; latest == nil || latest.Revision != l.Revision {
				return nil, errLimitChanged
			}
		}
	}
}

// errLimitChanged means that a limit or an amended bid was changed while a request waited, so the request must be checked again.
var errLimitChanged = errors.New("the limit has changed")

func release(used []*spentQuota) {
	for _, s := range used {
		s.release()
	}
}

func (a *admission) countsFills() bool {
	return slices.ContainsFunc(a.spent, func(s *spentQuota) bool { return s.countsFills })
}

// refund returns a function that gives an order's unfilled value back to the turnovers that count fills. A negative value is what the order
// has cost beyond its value, and all turnovers are charged with it.
func refund(used []*spentQuota) func(unfilled money.Amount) {
	return func(unfilled money.Amount) {
		for _, s := range used {
			slots := map[rateWindow]money.Amount{}
			for slot := range s.slots {
				if (s.countsFills || unfilled.Sign() < 0) && slot.rate.isTurnover() {
					slots[slot] = unfilled
				}
			}
			s.giveBack(slots)
		}
	}
}

// checkClock returns an error if this node's clock skew is too large for the limit's time windows.
func (q *Quotas) checkClock(l *Limit) error {
	for rate := range l.Rates {
		if offset := q.clockOffset().Abs(); offset > rate.maxClockOffset() {
			return fmt.Errorf("%w: it differs by %s from the other nodes' clocks, which is too much for %s", ErrClock, offset.Round(time.Millisecond), rate)
		}
	}
	return nil
}

// quotaCharge is the count and value of orders to deduct from one account's reserved quota.
type quotaCharge struct {
	limit   *Limit
	account *quotaAccount
	sum     orderTotals
}

// charges totals the orders per quota account. The first charge covers all orders. If the limit sets SameOrderPerMinute, each group of identical orders adds
// one more charge.
func (q *Quotas) charges(l *Limit, orders []trade.OrderFacts) []quotaCharge {
	all := []quotaCharge{{limit: l, account: q.getOrAddAccount(accountKey{owner: l.limitScope()})}}
	repeats := map[string]int{} // the positions in all
	for _, order := range orders {
		all[0].sum.add(order)
		if l.Rates[SameOrderPerMinute].IsZero() {
			continue
		}
		same := l.orderFingerprint(order)
		if _, found := repeats[same]; !found {
			repeats[same] = len(all)
			all = append(all, quotaCharge{limit: l, account: q.getOrAddAccount(accountKey{l.limitScope(), same})})
		}
		all[repeats[same]].sum.add(order)
	}
	return all
}

// spend deducts orders from this node's reserved quota. If an account has too little, spend deducts nothing and returns the charge that
// did not fit.
func (q *Quotas) spend(all Limits, orders []trade.OrderFacts, counted money.Amount, now time.Time) (used []*spentQuota, _ *quotaCharge) {
	for _, limit := range all {
		if len(limit.Rates) == 0 {
			continue
		}
		for _, charge := range q.charges(limit, orders) {
			if limit.CountFills {
				charge.sum.counted = counted
			}
			account := charge.account
			spent, isLow := account.spend(limit, charge.sum, now)
			if spent == nil {
				release(used)
				return nil, &charge
			}
			used = append(used, spent)
			if isLow && account.isRefilling.CompareAndSwap(false, true) {
				select {
				case q.refills <- account:
				default:
					account.isRefilling.Store(false)
				}
			}
		}
	}
	return used, nil
}

func (q *Quotas) getOrAddAccount(key accountKey) *quotaAccount {
	q.mu.Lock()
	defer q.mu.Unlock()
	a := q.byKey[key]
	if a == nil {
		a = newQuotaAccount(key, q.node, q.db)
		a.process, a.log = q.process, q.log
		q.byKey[key] = a
	}
	return a
}

// sharedAccounts returns the shared quota account of each limit. It also deletes expired SameOrderPerMinute accounts.
func (q *Quotas) sharedAccounts() []*quotaAccount {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := q.clock()
	maps.DeleteFunc(q.byKey, func(_ accountKey, a *quotaAccount) bool { return a.order != "" && a.expiredSinceLastCheck(now) })
	var shared []*quotaAccount
	for _, a := range q.byKey {
		if a.order == "" {
			shared = append(shared, a)
		}
	}
	return shared
}
