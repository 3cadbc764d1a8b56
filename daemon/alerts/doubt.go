package alerts

import (
	"fmt"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/trading/gateway"
)

// saleInDoubt returns the finding about a request that has sold coins in doubt.
func saleInDoubt(o *gateway.Observed, node string, now time.Time) detect.Finding {
	name := "SYMBOL"
	for _, order := range o.Call.Orders() {
		if order.Side == "sell" {
			name = detect.Shorten(order.Symbol)
		}
	}
	return detect.Finding{
		Kind: detect.SaleInDoubt, Identity: o.Sender.String(), Credential: o.Credential.String(), Time: now,
		Summary: fmt.Sprintf(`%s sent a sale of %s at %s for coins that it does not have for certain, because the state of an earlier order is unknown. `+
			`See "warder limit show %s". If the doubt stays, check the account, and run "warder limit assign %s --identity %[1]s %[2]s=QUANTITY".`,
			o.Sender, name, now.UTC().Format(time.RFC3339), limitOf(o), o.Credential),
		Evidence: []detect.Evidence{{Node: node, Request: o.ID, Time: now}},
	}
}

// newOversales returns a finding for each amount of oversold coins that this leader has not reported yet.
func (w *watcher) newOversales() (findings []detect.Finding) {
	if !w.node.Leads() {
		return nil
	}
	current := map[string]bool{}
	for _, o := range w.trading.Risk.Ledger().Oversales() {
		summary := fmt.Sprintf(`%s has sold %s more of %s than its confirmed coins, so its entries are refused. `+
			`Check the account, and run "warder limit assign %s --identity %[1]s %[3]s=QUANTITY" with what the bot still has.`, o.Owner, o.Qty, o.Symbol, o.Credential)
		if current[summary] = true; !w.oversales[summary] {
			findings = append(findings, detect.Finding{Kind: detect.Oversold, Identity: o.Owner.String(), Credential: o.Credential.String(), Time: w.node.Clock(), Summary: summary})
		}
	}
	w.oversales = current
	return findings
}
