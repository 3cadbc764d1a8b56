package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/api/verify"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk/book"
	"warder/keystore/keyring"
)

const (
	// stepTimeout bounds the transactions of one step.
	stepTimeout = 20 * time.Second
	stopTimeout = 3 * time.Second
	// maxNote is the longest text that the audit log stores, in bytes.
	maxNote = 128
)

// watcher turns what its observer has seen into alerts, and carries out their responses.
type watcher struct {
	*Observer
	node        *feature.Node
	credentials *exchangekey.Store
	trading     *trading.Trading
	raised      *prometheus.CounterVec
	reviewer    *review.Reviewer
	reviewFails bool
	analysedAt  atomic.Int64                          // Unix time of the last analysis as the leader
	questions   map[credential.Handle][]book.Question // at the last look
	ledSince    time.Time                             // of the first look as the leader
	misused     map[string]bool                       // the lease misuses that were reported
	audited     map[string]policy.Action              // the responses that are recorded and have no outcome yet, by the alert's ID

	followed       map[credential.Handle]*followedAccount
	followingFails bool
	undecided      []string // see [watch.Analyst.Undecided]; guarded by mu
}

func watchParts(n *feature.Node, observer *Observer, credentials *exchangekey.Store, trade *trading.Trading) feature.Parts {
	w := &watcher{Observer: observer, node: n, credentials: credentials, trading: trade, audited: map[string]policy.Action{}}
	w.raised = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "warder_alerts_raised_total", Help: "Alerts that this node has raised."}, []string{"kind"})
	for _, kind := range detect.Kinds() {
		w.raised.WithLabelValues(string(kind.Kind))
	}
	w.reviewer = review.New(review.Config{
		DB: n.DB, Leads: n.Leads, Clock: n.Clock, Open: w.openAccount, Worth: trade.Risk.Accounts.Worth,
		Collector: w.collector, CheckReadings: w.checkReadings, Raise: w.raise,
		SteadyClock: n.SteadyClock,
	})
	return feature.Parts{
		Name:     "watching",
		Services: []*rpc.Service{newAlertService(observer, w.credentials, n.Identities, trade.Risk.Halts.All)},
		Loops:    []func(context.Context) error{w.raiseAndRespond, w.analyse},
		Jobs: []feature.Job{
			n.CleanUp(time.Hour, w.alerts.DeleteOld),
			{Every: review.Interval, When: n.WhileOn(product.Trading, n.Leads), Slow: true, Run: w.reviewAccounts},
			{Every: followInterval, When: n.WhileOn(product.Trading, n.Leads), Slow: true, Run: w.followReadings},
			{Every: watch.ReportInterval, When: n.WhileOn(product.Trading, nil), Slow: true, Run: w.checkSuspectKeys},
		},
		Metrics: []prometheus.Collector{
			w.raised,
			feature.Gauge("warder_alerts_open", "Alerts that nobody has acknowledged.", func() float64 { return float64(len(w.alerts.Open())) }),
			feature.Gauge("warder_watch_unreviewed_accounts", "Exchange accounts whose last two reconciliations failed.", w.countUnreviewed),
			feature.Gauge("warder_watch_analysed_timestamp_seconds", "When this node, as the leader, has last analysed the activity of bots; 0 if it never has.",
				func() float64 { return float64(w.analysedAt.Load()) }),
			prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "warder_watch_dropped_total", Help: "Requests that this node has not watched, because too many identities were active."},
				func() float64 { return float64(w.collector.Dropped()) }),
		},
		Attention: attention.Sources{attention.From(attention.Status, w.warnings)},
		Close:     w.alerts.Close,
	}
}

// step runs a part of a loop, and logs the first of a series of errors.
func (w *watcher) step(ctx context.Context, timeout time.Duration, hasFailed *bool, run func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := run(limited)
	isExpected := ctx.Err() != nil || errors.Is(err, keyring.ErrSealed)
	if err != nil && !*hasFailed && !isExpected {
		w.node.Logger.Warn("watching is interrupted; will retry", "error", err)
	}
	*hasFailed = err != nil
}

func (w *watcher) analyse(ctx context.Context) error {
	analyst := watch.NewAnalyst(watch.AnalystConfig{
		DB: w.node.DB, Node: w.node.Self.Node, Collector: w.collector, Leads: w.node.Leads, Clock: w.node.Clock,
		HoldsPosition: func(identity, credential string) bool { return w.holdsPosition(ctx, identity, credential) },
	})
	tick, hasFailed := time.NewTicker(watch.ReportInterval), false
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
			defer cancel()
			findings, err := analyst.Stop(last)
			if w.queue(findings...); err == nil && w.node.Current() {
				err = w.raiseQueued(last)
			}
			if err != nil && !errors.Is(err, keyring.ErrSealed) {
				w.node.Logger.Warn("the stopping node cannot store what it has watched", "error", err)
			}
			return nil
		case <-tick.C:
		case <-w.hasNews:
		}
		w.step(ctx, stepTimeout, &hasFailed, func(ctx context.Context) error {
			findings, err := analyst.Step(ctx)
			for i := range findings {
				w.addAdviceOnSilence(ctx, &findings[i])
			}
			if w.queue(findings...); err == nil && analyst.IsAnalysing() {
				w.analysedAt.Store(w.node.Clock().Unix())
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			w.undecided = analyst.Undecided()
			return err
		})
	}
}

func (w *watcher) raiseAndRespond(ctx context.Context) error {
	tick, hasFailed := time.NewTicker(time.Second), false
	defer tick.Stop()
	for {
		w.step(ctx, stepTimeout, &hasFailed, func(ctx context.Context) error {
			if err := w.alerts.Refresh(ctx); err != nil {
				return err
			}
			return errors.Join(w.transfers.StoreTransfers(ctx), w.raiseQueued(ctx), w.respond(ctx))
		})
		select {
		case <-ctx.Done():
			return nil
		case <-w.wake:
		case <-w.alerts.Changed():
		case <-tick.C:
			w.queue(w.feeds.Step(w.node.Clock())...)
			w.queue(w.newLeaseMisuses()...)
			w.queue(w.newQuestions(ctx)...)
			w.queue(w.blockades.findings(w.node.Clock(), w.nodeName, w.trading.Risk.Halts.All())...)
		}
	}
}

func (w *watcher) raiseQueued(ctx context.Context) error {
	w.mu.Lock()
	findings := slices.Collect(maps.Values(w.unraised))
	w.mu.Unlock()
	for _, f := range findings {
		if err := w.raise(ctx, f); err != nil {
			return err
		}
		w.mu.Lock()
		delete(w.unraised, f.Subject())
		w.mu.Unlock()
	}
	return nil
}

// raise stores a finding. The audit record follows, because only then does the node know that the alert is new in the cluster.
func (w *watcher) raise(ctx context.Context, f detect.Finding) error {
	a, err := w.alerts.Raise(ctx, f)
	if err != nil {
		return fmt.Errorf("raise an alert: %w", err)
	}
	if a == nil {
		return nil
	}
	w.raised.WithLabelValues(string(f.Kind)).Inc()
	w.node.Logger.Warn("an alert is raised", "alert", a.ID, "kind", f.Kind, "identity", f.Identity, "credential", f.Credential, "summary", a.Summary)
	return w.node.AuditOwnStep(context.WithoutCancel(ctx), stepFor(a, "RaiseAlert", "", policy.Resource{Type: policy.Namespace, Namespace: a.Namespace}))
}

// stepFor describes a step because of an alert. Its request ID is the alert's, so that one search finds all steps.
func stepFor(a *watch.Alert, name string, action policy.Action, on policy.Resource) feature.OwnStep {
	facts := map[string]any{verify.NoteAlert: a.ID, verify.NoteAlertKind: string(a.Kind), verify.NoteAlertResponse: string(a.Response)}
	if a.Identity != (identity.Principal{}) {
		who := a.Identity.String()
		facts[verify.NoteAlertIdentity] = who[:min(len(who), maxNote)]
	}
	return feature.OwnStep{Name: name, ID: a.ID, Action: action, Resource: on, Facts: facts}
}

func (w *watcher) newLeaseMisuses() (findings []detect.Finding) {
	known := w.misused
	w.misused = map[string]bool{}
	for _, m := range w.trading.Leases.Misuses() {
		key := m.Lease.String() + m.By.String()
		if w.misused[key] = true; !known[key] {
			findings = append(findings, detect.Finding{
				Kind: detect.TwoPlaces, Identity: m.Owner.String(), Time: m.Time,
				Summary:  fmt.Sprintf("The lease %s of %s was presented by %s and refused; usually only its owner has it.", m.Lease, m.Owner, m.By),
				Evidence: []detect.Evidence{{Node: w.node.Self.Node, Request: m.Request, Time: m.Time}},
			})
		}
	}
	return findings
}
