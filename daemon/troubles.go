package daemon

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
)

// catchUpTime is how long a node that does not vote yet may take to become ready.
const catchUpTime = 30 * time.Minute

// troubles returns the members that serve no requests, and the certificates that the cluster has failed to renew.
func (m *member) troubles(ctx context.Context) (found []attention.Condition, err error) {
	nodes, err := m.upgrades.Nodes(ctx)
	for _, node := range nodes {
		t := attention.Condition{
			Kind: attention.NodeDown, Subject: node.ID, Title: fmt.Sprintf("node %s is down", node.ID), Patience: feature.DownTime,
		}
		switch {
		case node.Ready:
			continue
		case !node.Answers:
			t.Problem = fmt.Sprintf("the node %s does not answer the leader", node.ID)
			t.Remedy = "start it, or repair the network; warder diagnose shows whether the cluster can lose another node"
		default:
			t.Problem, t.Remedy = fmt.Sprintf("the node %s runs, but refuses requests, for example because it is sealed", node.ID), "warder diagnose says why"
			if !node.Voter {
				t.Patience = catchUpTime
			}
		}
		found = append(found, t)
	}
	// Another node renews its certificate whenever it is ready.
	for _, overdue := range m.overdueCertificates() {
		t := attention.New(overdue.Remedy, "on node %s, %s", m.cfg.Node, overdue.Problem)
		t.Kind, t.Subject, t.Title = attention.CertificateEnding, overdue.Warning(), "a certificate of the cluster was not renewed"
		t.Namespace, t.Patience = policy.SystemNamespace(), time.Minute
		found = append(found, t)
	}
	return found, err
}

// overdueCertificates returns a warning for the node's and the authority's certificate, if its renewal is long overdue.
func (m *member) overdueCertificates() (found []attention.Condition) {
	const remedy = "make sure that the node is unsealed, reaches a leader and has the right time"
	now := m.program.Clock()
	if expiry := m.identity.certificateExpiry(); expiry.Sub(now) < pki.NodeTTL/4 {
		found = append(found, attention.New(remedy, "the node's certificate was not renewed, and is valid only until %s", expiry.Format(time.RFC3339)))
	}
	if expiry := m.identity.authorityExpiry(); expiry.Sub(now) < pki.RootTTL/4 {
		found = append(found, attention.New(remedy, "the authority was not rotated, and is valid only until %s", expiry.Format(time.RFC3339)))
	}
	return found
}
