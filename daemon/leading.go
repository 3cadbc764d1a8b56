package daemon

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/attention"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/wait"
)

// Only the leader runs the cluster's jobs: it ends database users, rotates, backs up and notifies. Raft does not know whether it can, so
// a leader that is unfit for them hands over to a fit voter. Being unfit does not change who may vote or campaign.

const (
	// unfitAfter is how long a node may be unable to run jobs before it is unfit. Unsealing and catching up after an election take less.
	unfitAfter = 5 * time.Second
	// fitnessInterval is the time between two checks.
	fitnessInterval = time.Second
)

// whyUnfit returns in a few words why this node would run no job as the leader, or "" if it would.
func (m *member) whyUnfit() string {
	if m.shared.Current() {
		return ""
	}
	if err := m.ready(); err != nil {
		return err.Error()
	}
	return "not ready"
}

// isFit implements [cluster.Config].IsFit.
func isFit(description []byte) bool {
	parsed, _ := upgrade.ParseDescription(description) // an invalid one is empty, and so unfit
	return parsed.IsFit()
}

// watchFitness hands the leadership over while this node is unfit, and notes for the status if no node is fit.
func (m *member) watchFitness(ctx context.Context) error {
	lastFit := time.Now()
	return wait.Repeat(ctx, fitnessInterval, nil, func() error {
		if m.shared.Current() {
			lastFit = time.Now()
		}
		awaitsMigration := len(m.upgrades.MigrationFaults()) > 0
		if time.Since(lastFit) < unfitAfter && !awaitsMigration {
			m.stoppedJobs.Store(nil)
			return nil
		}
		nodes, err := m.upgrades.Nodes(ctx)
		if err != nil {
			return nil //nolint:nilerr // the cluster layer has stopped, and reports that itself
		}
		voters := slices.DeleteFunc(nodes, func(node upgrade.Node) bool { return !node.Voter })
		m.stoppedJobs.Store(explainStoppedJobs(voters))
		if m.raft.IsLeader() && slices.ContainsFunc(voters, upgrade.Node.IsFit) {
			m.handOver()
		}
		return nil
	})
}

func (m *member) handOver() {
	why := m.whyUnfit()
	if why == "" {
		return // the node has recovered while it asked the others
	}
	m.logger.Warn("the node hands the leadership over, because it cannot run the cluster's jobs", "cause", why)
	if err := m.raft.HandOver(); err != nil {
		m.logger.Warn("cannot hand the leadership over; will retry", "error", err)
	}
}

// explainStoppedJobs returns why no voter runs the cluster's jobs. It returns nil if one is fit, or if one that this node cannot reach may
// be the leader.
func explainStoppedJobs(voters []upgrade.Node) *attention.Condition {
	if len(voters) == 0 || slices.ContainsFunc(voters, upgrade.Node.IsFit) {
		return nil
	}
	leaderAnswers := slices.ContainsFunc(voters, func(node upgrade.Node) bool { return node.Leader && node.Answers })
	allAnswer := !slices.ContainsFunc(voters, func(node upgrade.Node) bool { return !node.Answers })
	if !leaderAnswers && !allAnswer {
		return nil
	}
	var causes []string
	for _, node := range voters {
		cause := cmp.Or(node.WhyUnfit, "not ready")
		if !node.Answers {
			cause = "no response"
		}
		causes = append(causes, node.ID+": "+cause)
	}
	stopped := attention.New("until you repair a node, nothing is rotated, backed up or notified, and revoked database users stay",
		"the cluster's jobs have stopped, because no voter can run them (%s)", strings.Join(causes, "; "))
	stopped.IsFault = true
	return &stopped
}
