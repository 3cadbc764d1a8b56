package risk

import (
	"context"
	"errors"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/timing"
)

// CheckLossCurrency refuses a new limit on losses for an account that is not kept in dollars. If the broker does not answer, the limit is
// accepted: each reading checks the currency too, and entries need a reading.
func (c *Controls) CheckLossCurrency(ctx context.Context, l, previous *Limit, p *broker.Profile) error {
	if !l.limitsLoss() || previous.limitsLoss() || !p.Account.HasAccountCurrencies() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	opened, err := c.Reader(l.Credential).Open(ctx)
	if err == nil {
		_, err = opened.Equity(ctx, account.Filter{})
	}
	if errors.Is(err, accountspec.ErrNotInDollars) {
		return invalid("a limit on losses counts dollars, and %s; leave out --max-daily-loss and --max-drawdown", err.Error())
	}
	return nil
}
