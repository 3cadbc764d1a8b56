package alerts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/daemon/alerts/notify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading"
)

// outageReporter tells the receivers that this node has no quorum, and which halts root has stored on it. No leader can do that.
type outageReporter struct {
	node     *feature.Node
	trading  *trading.Trading
	notifier *notify.Notifier

	since    time.Time // when the node has noticed the present outage; zero if there is none
	attempts notify.Attempts
}

// step sends what is due. It waits for one more staleness bound, because a node that has just started is out of date too.
func (r *outageReporter) step(ctx context.Context) error {
	now := r.node.Clock()
	if !errors.Is(r.node.Access.CheckNodeCurrent(), access.ErrStale) {
		r.since = time.Time{}
	} else if r.since.IsZero() {
		r.since, r.attempts = now, notify.Attempts{}
	} else if now.Sub(r.since) >= r.node.Config.Staleness {
		r.notifier.SendDirectly(ctx, r.events(now), r.attempts)
	}
	return nil
}

func (r *outageReporter) events(now time.Time) (events []notify.Event) {
	name, namespaces := r.node.Self.Node, map[identity.Name]bool{}
	problem, remedy := "has no quorum", "Start the other nodes, or repair the network."
	if r.node.Cluster.Err() != nil { // a member outlasts no other failure
		problem, remedy = "has a full disk", "Free some space."
	}
	for of := range r.trading.Risk.Rules.TimesWithoutQuorum() {
		namespaces[of.Namespace] = true
	}
	for namespace := range namespaces {
		lines := r.trading.DescribeOutage(now, func(of credential.Handle) bool { return of.Namespace == namespace })
		ended := strings.Count(strings.Join(lines, ""), trading.TimeIsOver) // each end is news
		events = append(events, notify.Event{Namespaces: []identity.Name{namespace},
			ID: notify.EventID(notify.Alert, name, namespace, r.since.Unix(), ended), Event: notify.Alert, Time: now.UTC(),
			Title:   fmt.Sprintf("Warder: node %s %s", name, problem),
			Text:    strings.Join(lines[:min(len(lines), maxOutageLines)], "\n") + "\n" + remedy,
			Details: map[string]string{"namespace": namespace.String(), "kind": attention.NoQuorum.String(), "node": name},
		})
	}
	// The other receivers learn it later. A node that knows a leader only catches up, and the leader reports it.
	if leader, _ := r.node.Cluster.Leader(); leader == "" && now.Sub(r.since) >= feature.DownTime {
		if len(namespaces) > 0 {
			namespaces[policy.SystemNamespace()] = true
		}
		events = append(events, notify.Event{Except: slices.Collect(maps.Keys(namespaces)),
			ID: notify.EventID(notify.Alert, name, r.since.Unix()), Event: notify.Alert, Time: now.UTC(), Title: fmt.Sprintf("Warder: node %s %s", name, problem),
			Text:    fmt.Sprintf("The node %s has refused requests since %s, also the exits of your bots.\n%s", name, r.since.UTC().Format(time.RFC3339), remedy),
			Details: map[string]string{"kind": attention.NoQuorum.String(), "node": name},
		})
	}
	for _, h := range r.trading.Risk.Halts.All() {
		if h.IsLocal {
			events = append(events, haltEvent(&h))
		}
	}
	return events
}

// maxOutageLines is how many credentials a message names.
const maxOutageLines = 8
