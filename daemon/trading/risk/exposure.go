package risk

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// openOrdersTotal is the total value of the orders that a broker has listed as open.
type openOrdersTotal struct {
	Value money.Amount `json:"value"`
	Began time.Time    `json:"began"` // when the node began to read the list
	// LimitRevision identifies the limit whose symbols were counted.
	LimitRevision uint64 `json:"limit_revision"`
}

// isYoungerThan reports whether the total is younger than age and matches the limit's revision. It returns false if hasFutureTimestamp is true.
func (s openOrdersTotal) isYoungerThan(age time.Duration, l *Limit, now time.Time) bool {
	return s.LimitRevision == l.Revision && now.Sub(s.Began) < age && !s.hasFutureTimestamp(now)
}

// hasFutureTimestamp reports whether the open orders were listed more than timing.Listing after now, which means that a node's clock is wrong.
func (s openOrdersTotal) hasFutureTimestamp(now time.Time) bool {
	return s.Began.Sub(now) > timing.Listing
}

// covers reports whether the total accounts for all orders of the time window: none of them can still be on its way.
func (s openOrdersTotal) covers(window rateWindow) bool {
	return s.Began.Sub(window.end()) > timing.Delivery
}

// staleOpenOrdersError means that an order was refused, but a newer list of the broker's open orders might allow it.
type staleOpenOrdersError struct{ error }

func (e staleOpenOrdersError) Unwrap() error { return e.error }

// confirmedOrder is an order that a broker has accepted.
type confirmedOrder struct {
	at    time.Time
	value money.Amount
}

// confirm notes that the broker has accepted a request's orders.
func (s *spentQuota) confirm(now time.Time) {
	s.account.mu.Lock()
	defer s.account.mu.Unlock()
	for slot, value := range s.slots {
		if p := s.account.parts[slot]; slot.rate == OpenExposure && p != nil && s.usageID == s.account.usageID {
			p.confirmed = append(p.confirmed, confirmedOrder{now, value})
		}
	}
}

// releaseConfirmedOrders frees the quota of orders that the broker confirmed at least timing.Listing before the latest total. That total includes them
// if still open.
func (p *windowQuota) releaseConfirmedOrders(latest openOrdersTotal) {
	p.confirmed = slices.DeleteFunc(p.confirmed, func(order confirmedOrder) bool {
		isListed := latest.Began.Sub(order.at) >= timing.Listing
		if isListed {
			p.surplus = p.surplus.Add(order.value)
		}
		return isListed
	})
}

// refreshOpenOrdersTotal calls fetchOpenOrdersTotal, unless it can reuse a recent result.
func (q *Quotas) refreshOpenOrdersTotal(ctx context.Context, l *Limit) error {
	about := fmt.Sprint("the open exposure of ", l.limitScope(), " in revision ", l.Revision)
	return q.accounts.Reader(l.Credential).Share(ctx, about, q.clock().Add(-reader.Pause), func() error {
		return q.fetchOpenOrdersTotal(ctx, l)
	})
}

// fetchOpenOrdersTotal reads the open orders from the broker and stores their value.
func (q *Quotas) fetchOpenOrdersTotal(ctx context.Context, l *Limit) (err error) {
	ctx, cancel := reader.Lasting(ctx, timing.Prices)
	defer cancel()
	next := openOrdersTotal{Began: q.clock(), LimitRevision: l.Revision}
	if next.Value, err = q.valueOpenOrders(ctx, l); err != nil {
		return l.exceededError("the open exposure is limited, and Warder cannot read the open orders: %s", err)
	}
	if err := q.db.Update(ctx, func(tx *kv.Tx) error { return storeOpenOrdersTotal(tx, l.limitScope(), next, q.clock()) }); err != nil {
		return fmt.Errorf("store the open exposure of %s: %w", l.limitScope(), err)
	}
	return nil
}

// valueOpenOrders returns the value of the unfilled parts of the open orders that can increase a position.
func (q *Quotas) valueOpenOrders(ctx context.Context, l *Limit) (sum money.Amount, err error) {
	opened, err := q.accounts.Reader(l.Credential).Open(ctx)
	if err != nil {
		return money.Amount{}, err
	}
	open, err := opened.OpenOrders(ctx, account.Filter{Symbols: l.Symbols, Kinds: l.Markets})
	if err != nil {
		return money.Amount{}, err
	}
	for i := range open {
		order := &open[i]
		if _, isAllowed := l.find(order.Symbol, order.Kind); !isAllowed || order.Effect == trade.Reduces {
			continue
		}
		if order.Kind == trade.Spot && q.accounts.ledger.Book(l.Credential).IsOwnSale(order.Symbol, order.ID) {
			continue
		}
		value, err := snapshot.UnfilledValue(q.accounts.withKey(ctx, l.Credential), q.accounts.market, order, l.MarketMargin())
		if err != nil {
			return money.Amount{}, err
		}
		sum = sum.Add(value)
	}
	if !l.Rates[OpenExposure].IsWide() { // a larger sum would refuse the same orders
		sum = money.Min(sum, money.FromUnits(math.MaxInt64-1))
	}
	return sum, nil
}

// storeOpenOrdersTotal stores the total value of the open orders, unless the limit has changed or another node has stored a newer total.
func storeOpenOrdersTotal(tx *kv.Tx, o limitScope, next openOrdersTotal, now time.Time) error {
	_, revision, err := tx.Get(o.key(limitPrefix))
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return err
	}
	u, err := readUsage(tx, o.key(usagePrefix))
	if err != nil || revision != next.LimitRevision || u.Listing.Began.After(next.Began) && !u.Listing.hasFutureTimestamp(now) {
		return err
	}
	u.Listing = next
	maps.DeleteFunc(u.Reserved[OpenExposure], func(number int64, _ money.Amount) bool { return next.covers(rateWindow{OpenExposure, number}) })
	return kvjson.Put(tx, o.key(usagePrefix), u)
}
