package workload

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"iter"
	"testing"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/workload/history"
)

// pageSize is the number of audit log entries in one request.
const pageSize = 1000

// checkAuditLogs verifies every node's audit log from its first entry, and checks that the log has exactly one record of each
// request that the node answered.
func (w *Workload) checkAuditLogs(t testing.TB) []error {
	t.Helper()
	var violations []error
	recorded := map[string]map[string]int{}
	for _, n := range w.cluster.Nodes {
		records, err := w.verifyAuditLog(t, w.cluster.Dial(t, n), n.ID)
		if err != nil {
			violations = append(violations, fmt.Errorf("audit log of node %s: %w", n.ID, err))
			continue
		}
		recorded[n.ID] = records
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return append(violations, history.CheckAuditCoverage(w.answered, recorded)...)
}

// verifyAuditLog verifies a node's log with the keys and anchors that the cluster stores. It returns the number of records for each
// request ID.
func (w *Workload) verifyAuditLog(t testing.TB, node *client.Client, id string) (map[string]int, error) {
	t.Helper()
	checkpoint, err := node.Audit.GetAuditCheckpoint(t.Context(), &warderv1.GetAuditCheckpointRequest{})
	if err != nil {
		return nil, err
	}
	evidence := verify.Evidence{Checkpoint: checkpoint.GetCheckpoint()}
	if evidence.Keys, err = w.auditKeys(t, id); err != nil {
		return nil, err
	}
	if evidence.Anchors, err = w.auditAnchors(t, id); err != nil {
		return nil, err
	}
	records := map[string]int{}
	_, err = verify.Log(auditEntries(t.Context(), node, evidence.Size(), records), evidence)
	return records, err
}

// auditKeys returns the public keys of a node's audit log.
func (w *Workload) auditKeys(t testing.TB, node string) ([]string, error) {
	t.Helper()
	members, err := w.cluster.Client.Cluster.ListMembers(client.Linearizable(t.Context()), &warderv1.ListMembersRequest{})
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, member := range members.GetMembers() {
		if member.GetId() == node {
			key, err := verify.VerifierKey(node, ed25519.PublicKey(member.GetAuditPublicKey()))
			if err != nil {
				return nil, err
			}
			keys = append(keys, key)
		}
	}
	return keys, nil
}

// auditAnchors returns the cluster's copies of a node's audit log checkpoints.
func (w *Workload) auditAnchors(t testing.TB, node string) ([]verify.Anchor, error) {
	t.Helper()
	stored, err := w.cluster.Client.Audit.ListAuditAnchors(client.Linearizable(t.Context()), &warderv1.ListAuditAnchorsRequest{NodeId: node})
	if err != nil {
		return nil, err
	}
	var anchors []verify.Anchor
	for _, anchor := range stored.GetAnchors() {
		origin, err := verify.ParseOrigin(anchor.GetOrigin())
		if err != nil {
			return nil, err
		}
		if len(anchor.GetRootHash()) != len(verify.Hash{}) {
			return nil, fmt.Errorf("the root hash of an anchor has %d bytes; want %d", len(anchor.GetRootHash()), len(verify.Hash{}))
		}
		anchors = append(anchors, verify.Anchor{Origin: origin, Size: anchor.GetSize(), Root: verify.Hash(anchor.GetRootHash()), Time: anchor.GetAnchoredAt().AsTime()})
	}
	return anchors, nil
}

// errMissingEntries means that a log is shorter than the node or an anchor says.
var errMissingEntries = errors.New("the audit log has fewer entries than the node reported or the cluster recorded")

// auditEntries iterates over a node's audit log. It stops at the log size that the first response reports, or at required if that is larger.
// For each entry, it increments records[request ID].
func auditEntries(ctx context.Context, node *client.Client, required uint64, records map[string]int) iter.Seq2[verify.Entry, error] {
	return func(yield func(verify.Entry, error) bool) {
		end := max(1, required)
		for next := uint64(0); next < end; {
			page, err := node.Audit.ListAuditEntries(ctx, &warderv1.ListAuditEntriesRequest{Start: next, Count: pageSize})
			if err == nil && len(page.GetLeaves()) == 0 {
				err = errMissingEntries
			}
			if err != nil {
				yield(verify.Entry{}, fmt.Errorf("read entries from %d: %w", next, err))
				return
			}
			if next == 0 {
				end = max(end, page.GetSize())
			}
			for _, leaf := range page.GetLeaves() {
				var record verify.Record
				if record.UnmarshalBinary(leaf) == nil {
					records[record.RequestID]++
				}
				if !yield(verify.Entry{Index: next, Leaf: leaf}, nil) {
					return
				}
				next++
			}
		}
	}
}
