package risk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// spendQuota counts entries against the rates of the limits. It waits for the cluster only if this node has not reserved enough. For the open
// exposure, it may also wait for the broker's list of open orders. counted is as in [order].
func (c *Controls) spendQuota(ctx context.Context, limits Limits, entries []trade.OrderFacts, counted money.Amount) ([]*spentQuota, error) {
	for hasListed := false; ; {
		now := c.cfg.Clock()
		used, lacking := c.spend(limits, entries, counted, now)
		if lacking == nil {
			return used, nil
		}
		err := lacking.account.reserve(ctx, lacking.sum, now)
		if errors.As(err, new(staleOpenOrdersError)) && !hasListed {
			hasListed, err = true, c.refreshOpenOrdersTotal(ctx, lacking.limit)
		}
		if errors.As(err, new(usedTurnoverError)) && c.returnUnfilled(ctx, lacking.limit.Credential, true) {
			err = nil
		}
		if err != nil && !errors.Is(err, errGone) {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		current, err := c.currentRules(ctx)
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

// errLimitChanged means that a limit was changed while a request waited, so the request must be checked again.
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
func (c *Controls) checkClock(l *Limit) error {
	for rate := range l.Rates {
		if offset := c.cfg.ClockOffset().Abs(); offset > rate.maxClockOffset() {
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
func (c *Controls) charges(l *Limit, orders []trade.OrderFacts) []quotaCharge {
	all := []quotaCharge{{limit: l, account: c.getOrAddAccount(accountKey{owner: l.limitScope()})}}
	repeats := map[string]int{} // the positions in all
	for _, order := range orders {
		all[0].sum.add(order)
		if l.Rates[SameOrderPerMinute].IsZero() {
			continue
		}
		same := l.orderFingerprint(order)
		if _, found := repeats[same]; !found {
			repeats[same] = len(all)
			all = append(all, quotaCharge{limit: l, account: c.getOrAddAccount(accountKey{l.limitScope(), same})})
		}
		all[repeats[same]].sum.add(order)
	}
	return all
}

// spend deducts orders from this node's reserved quota. If an account has too little, spend deducts nothing and returns the charge that
// did not fit.
func (c *Controls) spend(all Limits, orders []trade.OrderFacts, counted money.Amount, now time.Time) (used []*spentQuota, _ *quotaCharge) {
	for _, limit := range all {
		if len(limit.Rates) == 0 {
			continue
		}
		for _, charge := range c.charges(limit, orders) {
			if limit.CountFills {
				charge.sum.counted = counted
			}
			a := charge.account
			spent, isLow := a.spend(limit, charge.sum, now)
			if spent == nil {
				release(used)
				return nil, &charge
			}
			used = append(used, spent)
			if isLow && a.isRefilling.CompareAndSwap(false, true) {
				select {
				case c.refills <- a:
				default:
					a.isRefilling.Store(false)
				}
			}
		}
	}
	return used, nil
}

func (c *Controls) getOrAddAccount(key accountKey) *quotaAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.accounts[key]
	if a == nil {
		a = newQuotaAccount(key, c.cfg.Node, c.cfg.DB)
		a.process, a.log = c.process, c.cfg.Log
		c.accounts[key] = a
	}
	return a
}

// sharedAccounts returns the shared quota account of each limit. It also deletes expired SameOrderPerMinute accounts.
func (c *Controls) sharedAccounts() []*quotaAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Clock()
	maps.DeleteFunc(c.accounts, func(_ accountKey, a *quotaAccount) bool { return a.order != "" && a.expiredSinceLastCheck(now) })
	var shared []*quotaAccount
	for _, a := range c.accounts {
		if a.order == "" {
			shared = append(shared, a)
		}
	}
	return shared
}
