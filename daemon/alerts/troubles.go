package alerts

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/alerts/uptime"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/core/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// troubleInterval is how often the leader asks the features for their troubles.
const troubleInterval = 10 * time.Second

// troubleReporter tells the receivers of the troubles of all features, and that this node was down.
type troubleReporter struct {
	node     *feature.Node
	member   Member
	notifier *notify.Notifier
	seen     map[string]notify.Sightings // by feature
}

func (r *troubleReporter) step(ctx context.Context) (failures error) {
	before := r.seen
	if r.seen = map[string]notify.Sightings{}; !r.node.Leads() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	receivers, err := r.notifier.List(ctx, identity.Name{})
	if err != nil {
		return err
	}
	for _, parts := range r.member.Features() {
		if parts.Troubles == nil {
			continue
		}
		var found []feature.Trouble
		var err error
		if len(receivers) > 0 {
			found, err = parts.Troubles(ctx)
		}
		if err == nil {
			r.seen[parts.Name], err = r.notifier.NoteTroubles(ctx, parts.Name, toTroubles(found), before[parts.Name])
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("look for troubles of the feature %q: %w", parts.Name, err))
		}
	}
	return failures
}

func toTroubles(found []feature.Trouble) (troubles []notify.Trouble) {
	for _, t := range found {
		event := notify.Event{Message: channel.Message{
			ID: notify.EventID(t.Kind, t.Subject), Event: notify.Alert, Title: "Warder: " + t.Title, Text: t.Text, Details: map[string]string{"kind": t.Kind},
		}}
		if !t.Namespace.IsZero() {
			event.Namespaces, event.Details["namespace"] = []identity.Name{t.Namespace}, t.Namespace.String()
		}
		troubles = append(troubles, notify.Trouble{Event: event, Patience: t.Patience})
	}
	return troubles
}

func (r *troubleReporter) trackUptime(ctx context.Context) error {
	n := r.node
	return uptime.Run(ctx, uptime.Config{
		Dir: n.Config.DataDir, Shortest: feature.DownTime, Ready: r.member.Ready, Report: r.announceOutage, Clock: n.Clock, Logger: n.Logger,
		IsEnabled: func(ctx context.Context) bool {
			isEnabled, _ := kvread.View(ctx, n.DB, func(tx *kv.Tx) (bool, error) { return upgrade.Enabled(tx, version.Notifications) }) // the next call may know
			return isEnabled
		},
	})
}

func (r *troubleReporter) announceOutage(ctx context.Context, o uptime.Outage) error {
	if receivers, err := r.notifier.List(ctx, identity.Name{}); err != nil || len(receivers) == 0 {
		return err
	}
	const kind = "node-was-down"
	name, from, to := r.node.Self.Node, o.From.UTC().Format(time.RFC3339), o.To.UTC().Format(time.RFC3339)
	return r.notifier.Announce(ctx, kind+" "+name, notify.Event{Message: channel.Message{
		ID: notify.EventID(kind, name, o.From.UnixNano()), Event: notify.Alert, Time: o.To.UTC(), Title: fmt.Sprintf("Warder: node %s was down, and is back", name),
		Text:    fmt.Sprintf("The node %s was down or not ready for %s, from %s to %s. %s\nwarder diagnose", name, max(o.To.Sub(o.From), time.Second).Round(time.Second), from, to, o.Cause),
		Details: map[string]string{"kind": kind, "node": name, "from": from, "to": to},
	}})
}
