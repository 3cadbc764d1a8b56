package workload

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// errStatesDiffer means that two nodes applied the same log entries and have different states.
var errStatesDiffer = errors.New("two nodes have different states after the same log entry")

// compareStates polls the nodes until each has reported its state hash for the same log index, and compares these hashes.
func (w *Workload) compareStates(t testing.TB) []error {
	t.Helper()
	nodes := map[string]*client.Client{}
	for _, n := range w.cluster.Nodes {
		nodes[n.ID] = w.cluster.Dial(t, n)
	}
	hashes := map[uint64]map[string][]byte{} // log index -> node ID -> state hash
	var violations []error
	testcluster.Eventually(t, "all nodes have applied the same log entry", time.Minute, func() error {
		for id, node := range nodes {
			status, err := node.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
			if err != nil {
				return err
			}
			index := status.GetStateIndex()
			if hashes[index] == nil {
				hashes[index] = map[string][]byte{}
			}
			hashes[index][id] = status.GetStateHash()
			for other, hash := range hashes[index] {
				if !bytes.Equal(hash, status.GetStateHash()) {
					violations = append(violations, fmt.Errorf("%w: after entry %d, node %s has the state hash %x, but node %s has %x", errStatesDiffer, index, id, status.GetStateHash(), other, hash))
					return nil
				}
			}
			if len(hashes[index]) == len(nodes) {
				return nil
			}
		}
		return errors.New("the nodes have applied different numbers of log entries")
	})
	return violations
}
