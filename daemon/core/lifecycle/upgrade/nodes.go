package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"warder/cluster"
	"warder/daemon/core/base/attention"
	"warder/internal/version"
)

// maxDescription is the size of the largest description that a node accepts from another one, in bytes.
const maxDescription = 64 << 10

// Description is what a node publishes about its program. Members ask each other for it, and never store it: a stored
// description would be wrong as soon as somebody replaces the program. Releases may add fields, but never change these.
type Description struct {
	Version     string   `json:"version"`
	Features    []string `json:"features,omitempty"`
	SealType    string   `json:"seal_type,omitempty"`     // empty if the node cannot open its HSM
	RootKeyBits int      `json:"root_key_bits,omitempty"` // of the keys that it generates; 0 if it does not say
	Ready       bool     `json:"ready"`                   // the node can serve callers, or only waits for the migration
	Applied     uint64   `json:"applied,omitempty"`       // the last log index that the node has applied
	// HasSales means that the node has passed sales without quorum, and has not merged them.
	HasSales bool `json:"has_sales,omitempty"`
	// Fit means that the node would run the cluster's jobs as the leader. Otherwise WhyUnfit says why not.
	Fit      bool   `json:"fit,omitempty"`
	WhyUnfit string `json:"why_unfit,omitempty"`
	// Refusals is nil until the node has searched its audit log, and once the feature of release 0.10.0 is on.
	Refusals *Refusals `json:"refusals,omitempty"`
}

// ParseDescription decodes the result of [Description.Encode], and reports whether it is valid.
func ParseDescription(text []byte) (Description, bool) {
	var description Description
	if len(text) > maxDescription || json.Unmarshal(text, &description) != nil {
		return Description{}, false
	}
	return description, true
}

// IsFit reports whether the node would run the cluster's jobs as the leader. A node before release 0.9.0 says only that it is ready.
// It counts as fit, so that a node that was upgraded too early leaves the leadership to it.
func (d Description) IsFit() bool {
	if d.WhyUnfit != "" {
		return false
	}
	return d.Fit || d.Ready
}

// Encode returns the bytes that the node sends to other members.
func (d Description) Encode() []byte {
	text, _ := json.Marshal(d) // strings and a bool always have an encoding
	return text
}

// Node is a member with its description.
type Node struct {
	cluster.Member
	Description
	Answers bool // if false, Description is empty
}

// Nodes asks all members for their descriptions. The result is sorted by ID.
func (m *Manager) Nodes(ctx context.Context) ([]Node, error) {
	answers := m.cfg.Cluster.Descriptions(ctx)
	members, err := m.cfg.Cluster.Members(ctx) // afterwards, so that a member that joined meanwhile is not overlooked
	if err != nil {
		return nil, fmt.Errorf("list the cluster's members: %w", err)
	}
	nodes := make([]Node, len(members))
	for i, member := range members {
		nodes[i].Member = member
		nodes[i].Description, nodes[i].Answers = ParseDescription(answers[member.ID])
	}
	return nodes, nil
}

// delay is why a feature must wait for a node. Later values are worse.
type delay int

const (
	noDelay delay = iota
	notReady
	noAnswer
	olderProgram
)

// delayOf returns why a feature must wait for the node.
//
// A voter must support the feature and be ready, so that the operator can still go back to the old program if the new one cannot unseal
// the node. A non-voter that does not answer causes no delay. One that answers with an old program does, because the feature would stop it.
func (n Node) delayOf(feature version.Feature) delay {
	switch {
	case n.Answers && !slices.Contains(n.Features, feature.Name):
		return olderProgram
	case !n.Voter:
		return noDelay
	case !n.Answers:
		return noAnswer
	case !n.Ready:
		return notReady
	}
	return noDelay
}

// explainDelay describes a node that delays a feature, for the operator of a node that runs release.
func (n Node) explainDelay(feature version.Feature, release string) attention.Condition {
	switch n.delayOf(feature) {
	case olderProgram:
		remedy := fmt.Sprintf("stop all nodes, install %s on each, and start them; or start this node's earlier program again, "+
			"and upgrade node by node to %s first", release, feature.Release)
		return attention.New(remedy, "node %s runs release %s", n.ID, n.Version)
	case noAnswer:
		remedy := fmt.Sprintf("install %s on all nodes, and start them; or start this node's earlier program again; "+
			"if a node is lost for good, run warder operator remove NODE", release)
		return attention.New(remedy, "node %s is stopped, or runs a release that is too old to answer", n.ID)
	default:
		return attention.New("run warder status at that node", "node %s is not ready", n.ID)
	}
}
