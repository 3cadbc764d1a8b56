package risk

import (
	"context"
	"slices"

	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/exchange/trade"
	"warder/keystore/kv"
)

// RestoreWarnings names the step that spot bots can need after a restore of db.
func RestoreWarnings(ctx context.Context, db *kv.DB) ([]string, error) {
	limits, err := kvwrite.View(ctx, db, func(tx *kv.Tx) ([]Limit, error) { return readLimits(tx, kv.K(limitPrefix)) })
	countsCoins := func(l Limit) bool { return l.needsReading() && l.allowsMarket(trade.Spot) && !l.Dedicated }
	if !slices.ContainsFunc(limits, countsCoins) {
		return nil, err
	}
	return []string{"the backup lacks the coins that bots have bought since: afterwards, check each account, " +
		"and state the bots' coins with warder limit assign"}, nil
}
