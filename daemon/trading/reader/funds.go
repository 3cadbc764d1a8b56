package reader

import (
	"context"
	"strings"
	"time"

	"warder/daemon/exchange/trade"
)

// Funds returns the balances of some assets, from a read that has begun within maxAge. It waits for at most two seconds.
// The caller must not change the result. An asset that the result lacks is unknown.
func (r *Reader) Funds(ctx context.Context, assets []string, maxAge time.Duration) (map[string]trade.Balance, error) {
	ctx, cancel := context.WithTimeout(ctx, ownWait)
	defer cancel()
	answers, about := r.current(ctx), "the funds "+strings.Join(assets, " ")
	err := r.Share(ctx, about, r.cfg.Clock().Add(-maxAge), func() error {
		ctx, cancel := Lasting(ctx, ownWait)
		defer cancel()
		opened, err := r.Open(ctx)
		if err != nil {
			return err
		}
		funds, err := opened.WithModesUpTo(modesLife).Funds(ctx, assets)
		r.mu.Lock()
		defer r.mu.Unlock()
		answers.funds.Put(about, funds, keptEntries)
		return err
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	funds, _ := answers.funds.Get(about)
	return funds, err
}
