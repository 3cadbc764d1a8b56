// Package plugin connects watching to a node: it feeds the detectors, raises alerts, carries out their responses, and serves AlertService.
package plugin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"warder/api/verify"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/alerts/watch/review"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/keystore/keyring"
)

const (
	// maxUnraised is how many findings wait on a node while it cannot store them.
	maxUnraised = 1024
	// stepTimeout bounds the transactions of one step.
	stepTimeout = 20 * time.Second
	stopTimeout = time.Second
	// maxNote is the longest text that the audit log stores, in bytes.
	maxNote = 128
)

// Watching is the feature. Opening it sets Alerts, so later features in the node's list can use that.
type Watching struct {
	Alerts *watch.Store

	trading     *builtin.Trading
	node        *feature.Node
	collector   *detect.Collector
	feeds       detect.Feeds
	raised      *prometheus.CounterVec
	reviewer    *review.Reviewer
	wake        chan struct{} // a finding or a transfer waits to be stored
	reviewIsDue chan struct{}
	hasReviewed chan struct{}
	misused     map[string]bool          // the lease misuses that were reported
	audited     map[string]policy.Action // the responses that are recorded and have no outcome yet, by the alert's ID

	mu       sync.Mutex
	unraised map[string]detect.Finding // by subject; guarded by mu
}

// New returns the feature that watches trading. It must come after trading in the node's list.
func New(trading *builtin.Trading) *Watching {
	w := &Watching{
		trading: trading, unraised: map[string]detect.Finding{}, audited: map[string]policy.Action{},
		wake: make(chan struct{}, 1), reviewIsDue: make(chan struct{}, 1), hasReviewed: make(chan struct{}, 1),
	}
	trading.Watcher = w
	return w
}

// Feature returns the feature.
func (w *Watching) Feature() feature.Feature {
	return feature.New("watching", w.open, watch.FindRevocations)
}

func (w *Watching) open(n *feature.Node) (feature.Parts, error) {
	w.node, w.Alerts, w.collector = n, watch.New(n.DB, n.Clock), detect.NewCollector(n.Self.Node)
	w.raised = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "warder_alerts_raised_total", Help: "Alerts that this node has raised."}, []string{"kind"})
	for _, kind := range detect.Kinds() {
		w.raised.WithLabelValues(string(kind.Kind))
	}
	w.reviewer = review.New(review.Config{DB: n.DB, Leads: n.Leads, Clock: n.Clock, Open: w.trading.Account, Collector: w.collector, Raise: w.raise})
	n.Access.Watch(w)
	return feature.Parts{
		Services: []*rpc.Service{newAlertService(w.Alerts, w.trading.Credentials, n.Identities)},
		Loops:    []func(context.Context) error{w.raiseAndRespond, w.analyse, w.reviewAccounts},
		Jobs: []feature.Job{
			{Every: time.Hour, When: n.Leads, Run: w.Alerts.DeleteOld},
			{Every: review.Interval, When: n.Leads, Run: func(context.Context) error { signal(w.reviewIsDue); return nil }},
		},
		Metrics: []prometheus.Collector{
			w.raised,
			feature.Gauge("warder_alerts_open", "Alerts that nobody has acknowledged.", func() float64 { return float64(len(w.Alerts.Open())) }),
			feature.Gauge("warder_watch_unreviewed_accounts", "Accounts at exchanges whose last two reviews have failed.", w.countUnreviewed),
			prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "warder_watch_dropped_total", Help: "Requests that this node has not watched, because too many identities were active."},
				func() float64 { return float64(w.collector.Dropped()) }),
		},
		Status: w.addStatus,
		Close:  w.Alerts.Close,
	}, nil
}

// queue keeps findings until they are stored.
func (w *Watching) queue(findings ...detect.Finding) {
	if len(findings) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range findings {
		if _, isQueued := w.unraised[f.Subject()]; !isQueued && len(w.unraised) < maxUnraised {
			w.unraised[f.Subject()] = f
		}
	}
	signal(w.wake)
}

// signal wakes a loop, and does not wait for it.
func signal(loop chan<- struct{}) {
	select {
	case loop <- struct{}{}:
	default:
	}
}

// step runs a part of a loop, and logs the first of a series of errors.
func (w *Watching) step(ctx context.Context, timeout time.Duration, hasFailed *bool, run func(context.Context) error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := run(limited)
	if err != nil && !*hasFailed && ctx.Err() == nil && !errors.Is(err, keyring.ErrSealed) && !errors.Is(err, watch.ErrFeatureOff) {
		w.node.Logger.Warn("watching is interrupted; will retry", "error", err)
	}
	*hasFailed = err != nil
}

func (w *Watching) analyse(ctx context.Context) error {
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
			_ = analyst.Stop(last) // the node may be sealed or alone; the baselines are then a few minutes old
			return nil
		case <-tick.C:
		case <-w.hasReviewed:
		}
		w.step(ctx, stepTimeout, &hasFailed, func(ctx context.Context) error {
			findings, err := analyst.Step(ctx)
			w.queue(findings...)
			return err
		})
	}
}

func (w *Watching) raiseAndRespond(ctx context.Context) error {
	tick, hasFailed := time.NewTicker(time.Second), false
	defer tick.Stop()
	for {
		w.step(ctx, stepTimeout, &hasFailed, func(ctx context.Context) error {
			if err := w.Alerts.Refresh(ctx); err != nil {
				return err
			}
			return errors.Join(w.reviewer.StoreTransfers(ctx), w.raiseQueued(ctx), w.respond(ctx))
		})
		select {
		case <-ctx.Done():
			return nil
		case <-w.wake:
		case <-w.Alerts.Changed():
		case <-tick.C:
			w.queue(w.feeds.Step(w.node.Clock())...)
			w.queue(w.newLeaseMisuses()...)
		}
	}
}

func (w *Watching) raiseQueued(ctx context.Context) error {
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
func (w *Watching) raise(ctx context.Context, f detect.Finding) error {
	a, err := w.Alerts.Raise(ctx, f)
	if err != nil && !errors.Is(err, watch.ErrFeatureOff) {
		return fmt.Errorf("raise an alert: %w", err)
	}
	if a == nil {
		return nil
	}
	w.raised.WithLabelValues(string(f.Kind)).Inc()
	w.node.Logger.Warn("an alert is raised", "alert", a.ID, "kind", f.Kind, "identity", f.Identity, "credential", f.Credential)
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
