package risk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	usagePrefix  = "trading-usage"
	repeatPrefix = "trading-repeat" // the usage of [SameOrderPerMinute], by order
)

// maxWindows is how many windows of each rate a usage record has. The clocks of nodes differ by less than a window.
const maxWindows = 8

// usage is the replicated record of a limit's reserved quota, summed over all nodes. The first reservation creates it. It is deleted with the limit.
type usage struct {
	// ID is random, so that a node notices if the limit was deleted and created again.
	ID       string                          `json:"id"`
	Reserved map[Rate]map[int64]money.Amount `json:"reserved"` // by the windows' numbers
	// Last holds the ID of each node's last transaction. After a lost reply, a node reads it to learn whether the transaction committed.
	Last map[string]string `json:"last"`
	// Held is by the random ID of a process.
	Held map[string]heldQuota `json:"held,omitempty"`
	// Listing is the latest total of the broker's open orders, if the limit has the rate OpenExposure.
	Listing openOrdersTotal `json:"listing,omitzero"`

	revision uint64 // 0 if the record does not exist yet
}

func readUsage(tx *kv.Tx, key kv.Key) (*usage, error) {
	u := &usage{}
	text, revision, err := tx.Get(key)
	if err == nil {
		*u, err = kvjson.Decode[usage](text)
	}
	if errors.Is(err, kv.ErrNotFound) {
		u.ID, err = rand.Text(), nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the usage of a limit: %w", err)
	}
	u.revision, u.Reserved, u.Last, u.Held = revision, orEmpty(u.Reserved), orEmpty(u.Last), orEmpty(u.Held)
	return u, nil
}

func orEmpty[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return m
}

// used returns the quota that is in use in a time window.
func (u *usage) used(s rateWindow) money.Amount {
	if s.rate != OpenExposure {
		return u.Reserved[s.rate][s.number]
	}
	sum := u.Listing.Value
	for _, reserved := range u.Reserved[OpenExposure] {
		sum = sum.Add(reserved)
	}
	return sum
}

// hasDroppedWindow reports whether the usage record has dropped the time window, because later windows or a list of open orders have replaced it.
func (u *usage) hasDroppedWindow(s rateWindow) bool {
	if s.rate == OpenExposure {
		return u.Listing.covers(s)
	}
	windows := u.Reserved[s.rate]
	if _, found := windows[s.number]; found || len(windows) < maxWindows {
		return false
	}
	return s.number < slices.Min(slices.Collect(maps.Keys(windows)))
}

// add adds change to the amount reserved in a time window, and removes the oldest window if there are too many.
func (u *usage) add(s rateWindow, change money.Amount) {
	windows := orEmpty(u.Reserved[s.rate])
	u.Reserved[s.rate] = windows
	windows[s.number] = money.Max(money.Amount{}, windows[s.number].Add(change))
	if len(windows) > maxWindows {
		delete(windows, slices.Min(slices.Collect(maps.Keys(windows))))
	}
}

// maxSweep is how many counts one transaction deletes.
const maxSweep = 512

// DeleteExpiredRepeatCounts deletes the expired duplicate-order counters of [SameOrderPerMinute]. One node of the cluster should call it regularly.
func (q *Quotas) DeleteExpiredRepeatCounts(ctx context.Context, now time.Time) error {
	var keys []kv.Key
	err := q.db.View(ctx, func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K(repeatPrefix)) {
			if err != nil {
				return err
			}
			if u, err := kvjson.Decode[usage](item.Value); err != nil || u.hasExpired(now) { // the transaction reports the error
				keys = append(keys, item.Key)
			}
		}
		return nil
	})
	for some := range slices.Chunk(keys, maxSweep) {
		err = errors.Join(err, q.db.Update(ctx, func(tx *kv.Tx) error {
			for _, key := range some {
				u, err := readUsage(tx, key)
				if err != nil {
					return err
				}
				if u.hasExpired(now) { // the order may have been sent again
					tx.Delete(key)
				}
			}
			return nil
		}))
	}
	return err
}

func (u *usage) hasExpired(now time.Time) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(u.Reserved[SameOrderPerMinute])), func(number int64) bool {
		return now.Sub(rateWindow{SameOrderPerMinute, number}.end()) < timing.Repeats
	})
}

// fillUsage sets Limit.Used and Limit.Sent. It waits for a reservation that is under way, which would otherwise look used.
func (q *Quotas) fillUsage(ctx context.Context, l *Limit) error {
	shared := q.getOrAddAccount(accountKey{owner: l.limitScope()})
	if err := wait.Turn(ctx, shared.turn); err != nil {
		return err
	}
	defer func() { <-shared.turn }()
	return q.db.View(ctx, func(tx *kv.Tx) error {
		u, err := readUsage(tx, l.limitScope().key(usagePrefix))
		if err != nil {
			return err
		}
		l.Used = map[Rate]money.Amount{}
		for rate := range shared.rates(l) {
			now := rate.windowAt(q.clock())
			l.Used[rate] = money.Max(money.Amount{}, u.used(now).Sub(shared.unspent(now)))
		}
		l.Sent, err = q.cancels.total(tx, l.limitScope(), q.clock())
		return err
	})
}
