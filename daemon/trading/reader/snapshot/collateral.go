package snapshot

import (
	"context"
	"strings"

	"warder/daemon/trading/account"
)

// readCollateral reads what the account holds. A failure leaves the reading whole, because it must stop only the entries that need this.
func (g *reading) readCollateral(ctx context.Context) {
	var err error
	switch held, e := &g.s.Collateral, g.s.Equity; {
	case !g.Needs.Collateral:
	case e != nil && e.HasCollateral && !g.Needs.ObservesLoss: // an enforced loss limit admits no entry in another wallet
		held.Value = e.Collateral
	default:
		if held.Value, err = account.Collateral(g.exchange.Equity(ctx, account.Filter{})); err != nil {
			held.Value, held.Unread = g.Before.Reading.Collateral.Value, strings.ToValidUTF8(err.Error(), "?")
		}
	}
}
