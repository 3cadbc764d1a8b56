package account

import (
	"context"
	"errors"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Balances returns how much the account has of some assets, which [broker.Profile.AssetOf] names. The amounts include what open orders
// lock. The error is [ErrUnsupported] if the profile reads no balances, and [ErrNoAccess] if the key may read none.
func (c Client) Balances(ctx context.Context, assets []string) (map[string]money.Amount, error) {
	c = c.forOneCall(ctx)
	specs := where(c.Profile.Account.Balances, func(s *accountspec.BalanceSpec) bool { return s.Request.ExistsIn(c.environment()) })
	err := c.unsupported("read balances")
	for _, s := range specs {
		rows, readErr := c.read(ctx, &s.Request, accountspec.Arguments{})
		if err = readErr; errors.Is(err, ErrNoAccess) { // the account can be of the kind that a later request reads
			continue
		} else if err != nil {
			break
		}
		balances, err := s.Read(rows, assets)
		sums := map[string]money.Amount{}
		for _, b := range balances {
			sums[b.Asset] = sums[b.Asset].Add(b.Amount)
		}
		return sums, err
	}
	return nil, err
}

// Splits returns the splits of the account's shares since a time, the oldest first. It returns none if the broker does not list them.
func (c Client) Splits(ctx context.Context, since time.Time) ([]trade.Split, error) {
	c = c.forOneCall(ctx)
	s := c.Profile.Account.Splits
	if s == nil || !s.Request.ExistsIn(c.environment()) {
		return nil, nil
	}
	rows, err := c.read(ctx, &s.Request, accountspec.Arguments{Since: since})
	if err != nil {
		return nil, err
	}
	return s.Read(rows), nil
}

// AccountID returns the broker's name for the account, which all its keys share. It returns "" if the broker does not tell this key.
func (c Client) AccountID(ctx context.Context) (string, error) {
	c = c.forOneCall(ctx)
	for _, s := range where(c.Profile.Account.Key, func(s *accountspec.KeySpec) bool {
		return s.AccountID.Source != "" && s.Request.ExistsIn(c.environment())
	}) {
		page, err := c.readPage(ctx, &s.Request, accountspec.Arguments{})
		if err == nil && len(page.Rows) > 0 {
			return page.Rows[0].Reader().Text(&s.AccountID), nil
		} else if err != nil && !errors.Is(err, ErrNoAccess) {
			return "", err
		}
	}
	return "", nil
}
