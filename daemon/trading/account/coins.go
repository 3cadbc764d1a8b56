package account

import (
	"context"
	"errors"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Balances returns how much the account has of some assets, which [broker.Profile.AssetOf] names. The amounts include what open orders
// lock. The error is [ErrUnsupported] if the profile reads no balances, and [ErrNoAccess] if the key may read none.
func (c Client) Balances(ctx context.Context, assets []string) (map[string]money.Amount, error) {
	s, rows, err := c.forOneCall(ctx).readBalances(ctx)
	if err != nil {
		return nil, err
	}
	return sumBalances(s, rows, assets)
}

// Funds is [Client.Balances] with the part of each asset that is neither in savings nor locked by orders.
func (c Client) Funds(ctx context.Context, assets []string) (map[string]trade.Balance, error) {
	s, rows, err := c.forOneCall(ctx).readBalances(ctx)
	if err != nil {
		return nil, err
	}
	sums, err := sumBalances(s, rows, assets)
	if err != nil {
		return nil, err
	}
	funds := map[string]trade.Balance{}
	for asset, amount := range sums {
		funds[asset] = trade.Balance{Asset: asset, Amount: amount, Free: s.ReadAvailable(rows, asset)}
	}
	return funds, nil
}

// Balance returns what [Client.Balances] returns for an asset, and the part that is neither in savings nor locked by orders.
func (c ClosingClient) Balance(ctx context.Context, asset string) (total, available money.Amount, err error) {
	s, rows, err := c.readBalances(ctx)
	if err != nil {
		return total, available, err
	}
	sums, err := sumBalances(s, rows, []string{asset})
	return sums[asset], s.ReadAvailable(rows, asset), err
}

// readBalances returns the first list of balances to which the key has access.
func (c Client) readBalances(ctx context.Context) (s *accountspec.BalanceSpec, rows []expr.Row, err error) {
	err = c.unsupported("read balances")
	for _, s = range where(c.Profile.Account.Balances, func(s *accountspec.BalanceSpec) bool { return s.Request.ExistsIn(c.environment()) }) {
		if rows, err = c.read(ctx, &s.Request, accountspec.Arguments{}); !errors.Is(err, ErrNoAccess) {
			break
		}
	}
	return s, rows, err
}

func sumBalances(s *accountspec.BalanceSpec, rows []expr.Row, assets []string) (map[string]money.Amount, error) {
	balances, err := s.Read(rows, assets)
	sums := map[string]money.Amount{}
	for _, b := range balances {
		sums[b.Asset] = sums[b.Asset].Add(b.Amount)
	}
	return sums, err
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
