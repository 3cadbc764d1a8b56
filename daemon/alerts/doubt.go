package alerts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/attention"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk/book"
	"warder/internal/remedy"
)

// saleInDoubt returns the finding about a request that has sold coins in doubt.
func saleInDoubt(o *gateway.Observed, node string, now time.Time) detect.Finding {
	of, bot, name := o.Credential.String(), o.Sender.String(), soldSymbol(o)
	c := attention.Condition{
		Problem: fmt.Sprintf("%s sent a sale of %s at %s for coins that it does not have for certain, because the state of an earlier order is unknown",
			bot, name, now.UTC().Format(time.RFC3339)),
		Remedy: fmt.Sprintf(`see "%s". If the doubt stays, check the account, and run "%s"`,
			remedy.ShowLimit(of, nameOf(o.LimitOwner)), remedy.Assign(of, bot, name, remedy.Quantity)),
	}
	return detect.Finding{
		Kind: detect.SaleInDoubt, Identity: bot, Credential: of, Time: now, Summary: c.Summary(watch.MaxSummary),
		Evidence: []detect.Evidence{{Node: node, Request: o.ID, Time: now}},
	}
}

// loadingTime is how long a new leader may take to load the books and their limits. What it finds until then can have its alert already.
const loadingTime = time.Minute

// newQuestions returns a finding for each question of the books that the owner has not got yet.
func (w *watcher) newQuestions(ctx context.Context) (findings []detect.Finding) {
	before := w.questions
	if !w.node.Leads() {
		w.questions, w.ledSince = nil, time.Time{}
		return nil
	}
	w.questions, w.ledSince = w.trading.Risk.Reports.Questions(), cmp.Or(w.ledSince, time.Now())
	for of, questions := range w.questions {
		for _, q := range questions {
			if slices.ContainsFunc(before[of], func(other book.Question) bool { return other.Problem == q.Problem }) {
				continue
			}
			f := detect.Finding{Kind: detect.SaleInDoubt, Identity: nameOf(q.Owner), Credential: of.String(), Time: w.node.Clock()}
			switch q.Topic {
			case book.Oversold:
				f.Kind = detect.Oversold
			case book.LostBudget:
				f.Kind, q.Problem = detect.LostBudget, fmt.Sprintf("in %s, %s", of, q.Problem)
			case book.HighEquity:
				f.Kind, f.Event = detect.HighEquity, q.Problem
			case book.InDoubt:
			}
			f.Summary = q.Summary(watch.MaxSummary)
			if time.Since(w.ledSince) > loadingTime || !w.hasAlert(ctx, of, &f) {
				findings = append(findings, f)
			}
		}
	}
	return findings
}

// hasAlert reports whether a stored alert, open or not, says the same as a finding.
func (w *watcher) hasAlert(ctx context.Context, of credential.Handle, f *detect.Finding) bool {
	all, _ := w.alerts.List(ctx, of.Namespace) // a second alert is better than none
	return slices.ContainsFunc(all, func(a watch.Alert) bool { return a.Subject == f.Subject() && a.Summary == f.Summary })
}
