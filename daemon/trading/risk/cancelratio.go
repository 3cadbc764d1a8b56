package risk

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	cancelsPrefix = "trading-cancels"
	// minRatioOrders is how many orders a window needs before the ratio limit applies. With fewer, one cancellation would weigh too much.
	minRatioOrders = 100
)

// Counts are the numbers of orders and of cancellations that were sent in one window.
type Counts struct {
	Orders  int64 `json:"orders"`
	Cancels int64 `json:"cancels"`
}

func (c Counts) plus(more Counts) Counts {
	return Counts{c.Orders + more.Orders, c.Cancels + more.Cancels}
}

func ratioWindowAt(t time.Time) int64 { return t.UnixNano() / int64(timing.RatioWindow) }

// publishedCounts is the replicated record of a limit's counts: by the number of the window, and then by [cancelCounter.id].
type publishedCounts map[int64]map[string]Counts

func readCounts(tx *kv.Tx, o limitScope) (publishedCounts, error) {
	all := publishedCounts{}
	if _, err := kvjson.Find(tx, o.key(cancelsPrefix), &all); err != nil {
		return nil, fmt.Errorf("read the number of cancellations of %s: %w", o, err)
	}
	return all, nil
}

// cancelCounter counts this node's orders and cancellations for limits with a MaxCancelRatio. A cancellation must never wait for the cluster, so
// the node publishes its counts afterwards.
type cancelCounter struct {
	db *kv.DB
	id string // random, so that a restarted node does not overwrite its earlier counts

	mu      sync.Mutex
	byOwner map[limitScope]localCounts // guarded by mu
}

// localCounts are this node's counts for one limit.
type localCounts struct {
	Counts
	window int64
}

func (c *cancelCounter) add(o limitScope, more Counts, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.byOwner[o]
	if window := ratioWindowAt(now); own.window != window {
		own = localCounts{window: window}
	}
	own.Counts = own.plus(more)
	c.byOwner[o] = own
}

// total returns the counts of all nodes in the present window.
func (c *cancelCounter) total(tx *kv.Tx, o limitScope, now time.Time) (sum Counts, err error) {
	window := ratioWindowAt(now)
	published, err := readCounts(tx, o)
	for id, counts := range published[window] {
		if id != c.id {
			sum = sum.plus(counts)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if own := c.byOwner[o]; own.window == window {
		sum = sum.plus(own.Counts)
	}
	return sum, err
}

// check refuses an order if too many orders were cancelled.
func (c *cancelCounter) check(ctx context.Context, l *Limit, now time.Time) error {
	if l.MaxCancelRatio.IsZero() {
		return nil
	}
	return c.db.View(ctx, func(tx *kv.Tx) error {
		sum, err := c.total(tx, l.limitScope(), now)
		if err != nil || sum.Orders < minRatioOrders || !money.Int(sum.Orders).Mul(l.MaxCancelRatio).Less(money.Int(100*sum.Cancels)) {
			return err
		}
		return l.exceededError("at most %s%% of the orders may be cancelled, and there were %d cancellations for %d orders; orders are allowed again at %s UTC",
			l.MaxCancelRatio, sum.Cancels, sum.Orders, now.UTC().Truncate(timing.RatioWindow).Add(timing.RatioWindow).Format("15:04"))
	})
}

// forgetExcept drops the counts of limits that no longer exist.
func (c *cancelCounter) forgetExcept(limits map[limitScope]*Limit) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byOwner, func(o limitScope, _ localCounts) bool { return limits[o] == nil })
}

// run publishes the counts until ctx ends.
func (c *cancelCounter) run(ctx context.Context, clock func() time.Time) {
	for wait.Sleep(ctx, wait.UntilTick(timing.Tick)) == nil {
		window := ratioWindowAt(clock())
		c.mu.Lock()
		maps.DeleteFunc(c.byOwner, func(_ limitScope, own localCounts) bool { return own.window < window })
		all := maps.Clone(c.byOwner)
		c.mu.Unlock()
		for o, own := range all {
			_ = c.publish(ctx, o, own) // the next round tries again
		}
	}
}

// publish stores this node's counts for a limit if they have changed.
func (c *cancelCounter) publish(ctx context.Context, o limitScope, own localCounts) error {
	ctx, cancel := context.WithTimeout(ctx, timing.Store)
	defer cancel()
	return c.db.Update(ctx, func(tx *kv.Tx) error {
		if _, _, err := tx.Get(o.key(limitPrefix)); err != nil {
			return err
		}
		all, err := readCounts(tx, o)
		if err != nil || all[own.window][c.id] == own.Counts {
			return err
		}
		maps.DeleteFunc(all, func(window int64, _ map[string]Counts) bool { return window < own.window-1 })
		if all[own.window] == nil {
			all[own.window] = map[string]Counts{}
		}
		all[own.window][c.id] = own.Counts
		return kvjson.Put(tx, o.key(cancelsPrefix), all)
	})
}
