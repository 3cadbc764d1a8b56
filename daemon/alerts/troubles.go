package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/uptime"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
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
		var found []notify.Trouble
		var err error
		sources := slices.DeleteFunc(slices.Clone(parts.Attention), func(s attention.Source) bool { return s.For&attention.Messages == 0 })
		if len(receivers) > 0 {
			found, err = findTroubles(ctx, sources)
		}
		if err == nil && len(sources) > 0 {
			r.seen[parts.Name], err = r.notifier.NoteTroubles(ctx, parts.Name, found, before[parts.Name])
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("look for troubles of the feature %q: %w", parts.Name, err))
		}
	}
	return failures
}

func findTroubles(ctx context.Context, sources attention.Sources) (troubles []notify.Trouble, failures error) {
	for _, s := range sources {
		found, err := s.Find(ctx)
		failures = errors.Join(failures, err)
		for _, c := range slices.DeleteFunc(found, func(c attention.Condition) bool { return c.Kind == attention.NoMessage }) {
			event := notify.Event{
				ID: notify.EventID(c.Kind.String(), c.Subject), Event: notify.Alert, Title: "Warder: " + c.Title, Text: c.Warning(),
				Details: map[string]string{"kind": c.Kind.String()},
			}
			if !c.Namespace.IsZero() {
				event.Namespaces, event.Details["namespace"] = []identity.Name{c.Namespace}, c.Namespace.String()
			}
			troubles = append(troubles, notify.Trouble{Event: event, Patience: c.Patience})
		}
	}
	return troubles, failures
}

func (r *troubleReporter) trackUptime(ctx context.Context) error {
	n := r.node
	return uptime.Run(ctx, uptime.Config{
		Dir: n.Config.DataDir, Shortest: feature.DownTime, Ready: r.member.Ready, Report: r.announceOutage, Clock: n.Clock, Logger: n.Logger,
	})
}

func (r *troubleReporter) announceOutage(ctx context.Context, o uptime.Outage) error {
	if receivers, err := r.notifier.List(ctx, identity.Name{}); err != nil || len(receivers) == 0 {
		return err
	}
	kind := attention.NodeWasDown.String()
	name, from, to := r.node.Self.Node, o.From.UTC().Format(time.RFC3339), o.To.UTC().Format(time.RFC3339)
	return r.notifier.Announce(ctx, kind+" "+name, notify.Event{
		ID: notify.EventID(kind, name, o.From.UnixNano()), Event: notify.Alert, Time: o.To.UTC(), Title: fmt.Sprintf("Warder: node %s was down, and is back", name),
		Text:    fmt.Sprintf("The node %s was down or not ready for %s, from %s to %s. %s\nwarder diagnose", name, max(o.To.Sub(o.From), time.Second).Round(time.Second), from, to, o.Cause),
		Details: map[string]string{"kind": kind, "node": name, "from": from, "to": to},
	})
}
