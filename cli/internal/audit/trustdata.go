package audit

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// auditTrustData contains the public keys and the anchors (sizes and root hashes that the cluster stores) of the nodes' audit logs,
// and the lost logs that operators have acknowledged. The maps' keys are node IDs.
type auditTrustData struct {
	keys         map[string][]ed25519.PublicKey
	anchors      map[string][]verify.Anchor
	acknowledged map[string][]verify.Acknowledgement
	deletions    map[string]*warderv1.AuditDeletion // by origin
}

// fetchAuditTrustData reads the members' audit keys, the anchors and the acknowledged losses from every endpoint. The reads are
// linearizable, because a lagging node may lack the newest anchor. Without that anchor, a truncated log could go unnoticed.
// fetchAuditTrustData skips endpoints that do not answer; verifyNodeLog reports them.
func fetchAuditTrustData(ctx context.Context, c *session.Client, nodes []session.Node) (known auditTrustData, err error) {
	known = auditTrustData{map[string][]ed25519.PublicKey{}, map[string][]verify.Anchor{}, map[string][]verify.Acknowledgement{}, nil}
	reported := map[verify.Acknowledgement]int{}
	answered := 0
	for _, node := range nodes {
		at, cancel := context.WithTimeout(client.Linearizable(client.At(ctx, node.Endpoint)), 5*time.Second)
		members, failed := c.Cluster.ListMembers(at, &warderv1.ListMembersRequest{})
		var kept *warderv1.ListAuditAnchorsResponse
		if failed == nil {
			kept, failed = c.Audit.ListAuditAnchors(at, &warderv1.ListAuditAnchorsRequest{})
		}
		cancel()
		if failed != nil {
			err = failed
			continue
		}
		reportedHere := map[string]*warderv1.AuditDeletion{}
		for _, d := range kept.GetDeletions() {
			reportedHere[d.GetOrigin()] = d
		}
		if answered++; answered == 1 {
			known.deletions = reportedHere
		}
		for origin, d := range known.deletions { // the smallest counts, so that no node can excuse its own loss
			if reportedHere[origin].GetEntries() < d.GetEntries() {
				known.deletions[origin] = reportedHere[origin]
			}
		}
		for _, m := range members.GetMembers() {
			if key := m.GetAuditPublicKey(); len(key) == ed25519.PublicKeySize { // else the member has not reported its key yet
				known.keys[m.GetId()] = append(known.keys[m.GetId()], key)
			}
		}
		if err := addAnchors(known.anchors, kept.GetAnchors()); err != nil {
			return auditTrustData{}, fmt.Errorf("read the audit log anchors from %s: %w", node.Endpoint, err)
		}
		for _, one := range kept.GetAcknowledgements() {
			a, err := toAcknowledgement(one)
			if err != nil {
				return auditTrustData{}, fmt.Errorf("read the acknowledged losses from %s: %w", node.Endpoint, err)
			}
			reported[a]++
		}
	}
	if answered == 0 {
		if err == nil {
			err = errors.New("the cluster lists no members")
		}
		return auditTrustData{}, err
	}
	for member := range known.keys { // one node could have left a member out of its list
		if !slices.ContainsFunc(nodes, func(node session.Node) bool { return node.ID == member }) {
			return auditTrustData{}, failure.Refusal("verify again; if nobody has added or removed a node, run warder diagnose", "the nodes disagree whether %s is a member", member)
		}
	}
	for a, times := range reported {
		if times == answered { // every endpoint must report the acknowledgement, so that no node can excuse its own loss
			known.acknowledged[a.Origin.Node] = append(known.acknowledged[a.Origin.Node], a)
		}
	}
	return known, nil
}

func toAcknowledgement(one *warderv1.AuditAcknowledgement) (verify.Acknowledgement, error) {
	origin, err := verify.ParseOrigin(one.GetOrigin())
	return verify.Acknowledgement{
		Origin: origin, Entries: one.GetEntries(), Time: one.GetAcknowledgedAt().AsTime(), By: output.Principal(one.GetAcknowledgedBy()), Reason: one.GetReason(),
	}, err
}

// addAnchors parses each element of kept and adds it to the anchors map, keyed by node ID.
func addAnchors(anchors map[string][]verify.Anchor, kept []*warderv1.AuditAnchor) error {
	for _, one := range kept {
		origin, err := verify.ParseOrigin(one.GetOrigin())
		if err != nil {
			return fmt.Errorf("anchor of node %s: %w", one.GetNodeId(), err)
		}
		if len(one.GetRootHash()) != len(verify.Hash{}) {
			return fmt.Errorf("anchor of node %s: the root hash has the wrong length (%d bytes)", one.GetNodeId(), len(one.GetRootHash()))
		}
		anchors[one.GetNodeId()] = append(anchors[one.GetNodeId()], verify.Anchor{
			Origin: origin, Size: one.GetSize(), Root: verify.Hash(one.GetRootHash()), Time: one.GetAnchoredAt().AsTime(), Note: one.GetCheckpoint(),
		})
	}
	return nil
}

// verifierKeys returns each key once, because a verifier refuses duplicates.
func verifierKeys(node string, keys []ed25519.PublicKey) (texts []string, err error) {
	if len(keys) == 0 {
		return nil, fmt.Errorf("the cluster knows no audit key of node %s", node)
	}
	for _, key := range keys {
		text, err := verify.VerifierKey(node, key)
		if err != nil {
			return nil, fmt.Errorf("audit key of node %s: %w", node, err)
		}
		texts = append(texts, text)
	}
	return input.Unique(texts), nil
}
