package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/attention"
	"warder/internal/version"
	"warder/internal/wait"
)

// The feature of release 0.10.0 narrows stored policies. It waits while it would refuse a recent request. Each node has its own audit log,
// so each searches that, and publishes the result in its [Description].

const (
	// maxRefusals keeps a description below maxDescription.
	maxRefusals = 40
	// restFactor is how many times longer than a search the pause after it is. A new hold, or its end, cuts the pause short.
	restFactor = 10
)

// Refusals is the result of a node's last search.
type Refusals struct {
	// Hold is the hold when the search began. After a hold has ended, only a new search covers the requests up to that moment.
	Hold     string   `json:"hold,omitempty"`
	Requests []string `json:"requests,omitempty"`
}

// OwnRefusals returns this node's [Description.Refusals].
func (m *Manager) OwnRefusals() *Refusals { return m.refusals.Load() }

// WatchRefusals repeats the search for refusals while the feature is off. It returns when ctx ends.
func (m *Manager) WatchRefusals(ctx context.Context) error {
	changes := m.cfg.DB.Watch(StateKey())
	defer changes.Close()
	var restUntil time.Time
	return wait.Repeat(ctx, cmp.Or(m.cfg.CheckInterval, time.Second), changes.C(), func() error {
		state, err := m.State(ctx)
		if err != nil || !m.IsMigrated() {
			return nil //nolint:nilerr // Run logs it
		}
		if state.uses(version.Release0100) {
			m.refusals.Store(nil)
			_ = wait.For(ctx, changes.C()) // Repeat notices the end of ctx
			return nil
		}
		if began := time.Now(); !m.OwnRefusals().isFor(state) || !began.Before(restUntil) {
			m.refusals.Store(&Refusals{Hold: state.Hold, Requests: m.searchRefusals(ctx)})
			restUntil = time.Now().Add(restFactor * time.Since(began))
			_, _ = m.advance(ctx) // the other nodes may wait only for this result; Run repeats it, and logs its error
		}
		return nil
	})
}

func (r *Refusals) isFor(state State) bool { return r != nil && r.Hold == state.Hold }

// searchRefusals counts a failed search as a refusal, because the node cannot rule one out.
func (m *Manager) searchRefusals(ctx context.Context) []string {
	found, err := m.cfg.FindRefusals(ctx)
	if err != nil {
		return []string{fmt.Sprintf("unknown requests, because a node cannot search its audit log: %.200s", err)}
	}
	if len(found) > maxRefusals {
		return append(found[:maxRefusals:maxRefusals], fmt.Sprintf("%d more requests at one node", len(found)-maxRefusals))
	}
	return found
}

// Refusals returns the requests for which the feature of release 0.10.0 waits, and the nodes that are still searching for such requests.
// It leaves out the nodes that cannot search yet. Those that are voters delay the feature anyway.
func (m *Manager) Refusals(state State, nodes []Node) (requests, searching []string) {
	if !m.IsMigrated() { // the nodes search only afterwards, and the migration must not wait for them
		return nil, nil
	}
	if state.uses(version.Release0100) || state.StopsProgramsFor == version.Release0100 {
		return nil, nil
	}
	for _, n := range nodes {
		if !n.Ready || !slices.Contains(n.Features, version.Release0100) {
			continue
		}
		if n.Refusals.isFor(state) {
			requests = append(requests, n.Refusals.Requests...)
		} else {
			searching = append(searching, n.ID)
		}
	}
	slices.Sort(requests)
	return slices.Compact(requests), searching
}

// refusalObstacle returns a zero condition unless the feature waits for [Manager.Refusals].
func (m *Manager) refusalObstacle(state State, nodes []Node, feature version.Feature) (none attention.Condition) {
	if feature.Name != version.Release0100 || m.cfg.FindRefusals == nil {
		return none
	}
	if requests, searching := m.Refusals(state, nodes); len(requests)+len(searching) == 0 {
		return none
	}
	return attention.New("run warder upgrade check", "the feature %s may refuse recent requests", feature.Name)
}
