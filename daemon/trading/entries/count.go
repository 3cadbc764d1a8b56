package entries

import (
	"context"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/money"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const countPrefix = "trading-entries"

// count is a stored sum that ends at some time: the value of an hour's unapproved entries, or 1 for an entry that may not be repeated.
type count struct {
	Until time.Time    `json:"until"`
	Value money.Amount `json:"value"`
}

// isInForce also refuses an end that only a wrong clock can have written.
func (c count) isInForce(now time.Time) bool {
	return now.Before(c.Until) && c.Until.Sub(now) <= 2*time.Hour
}

func keyOf(of credential.Handle, who identity.Principal, what string) kv.Key {
	owner := "all"
	if who != (identity.Principal{}) {
		owner = who.String()
	}
	return kv.K(countPrefix, of.Namespace.String(), of.Name.String(), owner, what)
}

func hourKey(l *risk.Limit) kv.Key { return keyOf(l.Credential, l.Identity, "hour") }

// readCount returns the zero count unless one is in force.
func readCount(tx *kv.Tx, key kv.Key, now time.Time) (count, error) {
	var stored count
	if _, err := kvjson.Find(tx, key, &stored); err != nil || !stored.isInForce(now) {
		return count{}, err
	}
	return stored, nil
}

// Unapproved returns the value of the entries that have passed a limit without an approval in the present hour.
func (g *Gate) Unapproved(ctx context.Context, l *risk.Limit) (money.Amount, error) {
	used, err := kvread.View(ctx, g.cfg.DB, func(tx *kv.Tx) (count, error) { return readCount(tx, hourKey(l), g.cfg.Clock()) })
	return used.Value, err
}

// DeleteEnded deletes the counts that have ended. The leader should call it regularly.
func (g *Gate) DeleteEnded(ctx context.Context, now time.Time) error {
	return kvwrite.DeleteIf(ctx, g.cfg.DB, kv.K(countPrefix), func(c count) bool { return !c.isInForce(now) })
}
