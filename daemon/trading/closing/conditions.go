package closing

import (
	"context"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
)

// priceWait is how long closing waits for a price.
const priceWait = 3 * time.Second

// latestPrice asks the exchange for the price of a position's symbol.
func (r *run) latestPrice(ctx context.Context, h account.Held) (money.Amount, error) {
	return r.cfg.Controls.Accounts.Price(market.WithoutCache(ctx), r.Credential, h.Market, h.Symbol)
}

// readPrice sets the price of some conditions. If the exchange does not answer, a price that the node has read for bots will do.
func (r *run) readPrice(ctx context.Context, h account.Held, m *account.Conditions) {
	ctx, cancel := context.WithTimeout(ctx, priceWait)
	defer cancel()
	if m.Last, m.NoPrice = r.latestPrice(ctx, h); m.NoPrice != nil {
		m.Last, m.NoPrice = r.cfg.Controls.Accounts.Price(ctx, r.Credential, h.Market, h.Symbol)
	}
}

// readConditions brings the rules of a position's market up to date, and the price if a closing order needs it. After an error, the old rules stay.
func (r *run) readConditions(ctx context.Context, h account.Held, m *account.Conditions) error {
	lot, err := r.account.Lot(ctx, h)
	if err == nil {
		m.Lot = lot
	}
	if r.account.NeedsPrice(h, *m) {
		r.readPrice(ctx, h, m)
	}
	return err
}
