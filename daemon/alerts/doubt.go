package alerts

import (
	"fmt"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk/book"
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

// newQuestions returns a finding for each question of the books that this leader has not reported yet.
func (w *watcher) newQuestions() (findings []detect.Finding) {
	if !w.node.Leads() {
		return nil
	}
	current := map[string]bool{}
	for of, questions := range w.trading.Risk.Ledger().Questions() {
		for _, q := range questions {
			f := detect.Finding{Kind: detect.SaleInDoubt, Identity: q.Owner.String(), Credential: of.String(), Time: w.node.Clock(), Summary: q.Text}
			switch q.Topic {
			case book.Oversold:
				f.Kind, f.Summary = detect.Oversold, fmt.Sprintf(`%s has sold %s more of %s than its confirmed coins, so its entries are refused. `+
					`Check the account, and run "warder limit assign %s --identity %[1]s %[3]s=QUANTITY" with what the bot still has.`, q.Owner, q.Qty, q.Symbol, of)
			case book.LostBudget:
				f.Kind, f.Identity, f.Summary = detect.LostBudget, "", fmt.Sprintf("In %s, %s", of, q.Text)
			case book.InDoubt:
			}
			current[f.Summary] = true
			if !w.questions[f.Summary] {
				findings = append(findings, f)
			}
		}
	}
	w.questions = current
	return findings
}
