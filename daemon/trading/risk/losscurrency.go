package risk

import (
	"context"
	"errors"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/timing"
)

// CheckEquityIsRead refuses a new limit on losses or on the equity, if the account's currency or mode rules that out. If the broker does
// not answer, the limit is accepted: each reading checks this too, and entries need a reading.
func (s *LimitStore) CheckEquityIsRead(ctx context.Context, l, previous *Limit, p *broker.Profile) error {
	open := func(ctx context.Context) (reader.Source, error) { return s.accounts.Reader(l.Credential).Open(ctx) }
	return CheckEquityIsReadAt(ctx, l, previous, p, open)
}

// CheckEquityIsReadAt is [LimitStore.CheckEquityIsRead] for an account whose key need not be stored.
func CheckEquityIsReadAt(
	ctx context.Context, l, previous *Limit, p *broker.Profile, open func(context.Context) (reader.Source, error),
) error {
	boundsEquity := !l.MaxEquity.IsZero() && previous.MaxEquity.IsZero()
	if !boundsEquity && (!l.limitsLoss() || previous.limitsLoss() || !p.Account.HasAccountCurrencies()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	opened, err := open(ctx)
	if err == nil {
		_, err = account.Collateral(opened.Equity(ctx, account.Filter{}))
	}
	if boundsEquity && (errors.Is(err, account.ErrNoCollateral) || errors.Is(err, account.ErrUnsupported) || errors.Is(err, accountspec.ErrNotInDollars)) {
		return invalid("%s; leave out --max-equity", err.Error())
	}
	if errors.Is(err, accountspec.ErrNotInDollars) {
		return invalid("a limit on losses counts dollars, and %s; leave out --max-daily-loss and --max-drawdown", err.Error())
	}
	return nil
}
