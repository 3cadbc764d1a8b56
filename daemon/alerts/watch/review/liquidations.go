package review

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// liquidationTime is how far [Reviewer.FindLiquidations] looks back. The liquidations of a symbol within one such period share an alert.
const liquidationTime = 6 * time.Minute

// FindLiquidations reports the latest liquidations in a part of an account, without waiting for its review.
func (r *Reviewer) FindLiquidations(ctx context.Context, of credential.Handle, in account.Filter) error {
	v := &review{Reviewer: r, account: Account{Credential: of}, now: r.cfg.Clock().UTC()}
	_ = try(ctx, "the liquidations", func(ctx context.Context) error { // the review reads them too, and reports its failures
		client, err := r.cfg.Open(ctx, of)
		if err != nil {
			return err
		}
		orders, err := client.ForcedOrders(ctx, in, v.now.Add(-liquidationTime))
		v.reportLiquidations(ctx, orders)
		return err
	})
	return v.raiseFindings(ctx)
}

// reportLiquidations dates each finding as its order. So a later reading of the same order raises no alert again.
func (v *review) reportLiquidations(ctx context.Context, orders []trade.ListedOrder) {
	ctx, cancel := context.WithTimeout(ctx, priceTimeout)
	defer cancel()
	for i := range orders {
		if o := &orders[i]; o.Forced && !o.Created.IsZero() {
			listed, at := v.withValue(ctx, o), o.Created.UTC()
			v.findings = append(v.findings, detect.Finding{
				Kind: detect.Liquidation, Credential: v.account.Credential.String(), Symbol: listed.Symbol, Moved: listed.Symbol,
				Event: at.Truncate(liquidationTime).Format(time.RFC3339), Time: at,
				Summary: fmt.Sprintf("The exchange has liquidated, deleveraged or settled a position of %s at %s, with the order %s to %s. "+
					"Check the account's margin, and the bot's open trades.", v.account.Credential, at.Format(time.RFC3339), listed.ID, listed.Describe()),
			})
		}
	}
}
