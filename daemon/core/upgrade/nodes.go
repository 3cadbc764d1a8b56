package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"warder/cluster"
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
	Ready       bool     `json:"ready"`                   // the node can serve callers
	Applied     uint64   `json:"applied,omitempty"`       // the last log index that the node has applied; 0 from release 0.2.0
	// HasSales means that the node has passed sales without quorum, and has not merged them.
	HasSales bool `json:"has_sales,omitempty"`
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
		var description Description
		if text := answers[member.ID]; len(text) <= maxDescription && json.Unmarshal(text, &description) == nil {
			nodes[i].Description, nodes[i].Answers = description, true
		}
	}
	return nodes, nil
}

// delays reports whether a feature must wait for the node.
//
// A voter must support the feature and be ready, so that the operator can still go back to the old program if the new one cannot unseal
// the node. A non-voter that is down causes no delay. A non-voter that runs an old program does, because the feature would stop that node.
func (n Node) delays(feature string) bool {
	supports := slices.Contains(n.Features, feature)
	if n.Voter {
		return !supports || !n.Ready
	}
	return n.Answers && !supports
}
