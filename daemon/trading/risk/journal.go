package risk

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/journal"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/loss"
	"warder/keystore/kv"
)

// Results is an account's part of the journal.
type Results struct {
	Days   []journal.Day
	Points []journal.Point
	// HasLossLimit means that Warder reads the equity.
	HasLossLimit bool
}

// Results returns an account's equity and daily results, up to its last reading.
func (r *Reports) Results(ctx context.Context, of credential.Handle) (results Results, err error) {
	needs := r.rules.last().needs[of]
	results.HasLossLimit = needs != nil && needs.CountsLoss()
	err = r.db.View(ctx, func(tx *kv.Tx) error {
		b, err := ledger.BookIn(tx, of)
		if errors.Is(err, kv.ErrNotFound) {
			b, err = &book.Book{}, nil
		}
		if err == nil {
			results.Days, results.Points, err = journal.Results(tx, of, b.Day.Count(), r.clock())
		}
		return err
	})
	return results, err
}

// Fills is [journal.Fills].
func (r *Reports) Fills(ctx context.Context, of credential.Handle, owner identity.Principal) (fills []journal.Fill, err error) {
	err = r.db.View(ctx, func(tx *kv.Tx) (err error) {
		fills, err = journal.Fills(tx, of, owner, r.clock())
		return err
	})
	return fills, err
}

// WholeLossHistory returns [ledger.Status.LossHistory], after the journal's samples from before this node has started.
func (r *Reports) WholeLossHistory(ctx context.Context, of credential.Handle, s *ledger.Status) (samples []loss.Sample, err error) {
	if len(s.LossHistory) == 0 {
		return nil, nil
	}
	first := s.LossHistory[0].At
	err = r.db.View(ctx, func(tx *kv.Tx) error {
		samples = nil
		for _, sample := range journal.CountSoFar(tx, of, loss.Count{At: first, Since: s.LossSince}) {
			if sample.At.Before(first.Truncate(time.Minute)) {
				samples = append(samples, loss.Sample{At: sample.At, Loss: sample.Loss})
			}
		}
		return nil
	})
	return slices.Concat(samples, s.LossHistory), err
}
