//go:build e2e

package e2e_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestMovesUnderLoad follows docs/operate/set-up.md, first one node at a time and then for all at once.
// The clients keep their endpoints, so only the addresses between the nodes change.
func TestMovesUnderLoad(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.Start(t, cluster)
	announce := func(moved ...string) {
		for _, n := range cluster.Nodes {
			n.Moved = moved
			cluster.Reconfigure(t, n)
			n.Reload()
		}
	}
	move := func(stop func(*testcluster.Node), nodes ...*testcluster.Node) {
		load.WaitForWrites(t, 20)
		var moved []string
		for _, n := range nodes {
			n.Peer = testcluster.FreeAddress(t)
			moved = append(moved, n.ID+"="+n.Peer)
		}
		announce(moved...)
		for _, n := range nodes {
			stop(n)
		}
		for _, n := range nodes {
			n.Start(t)
		}
		for _, n := range nodes {
			cluster.WaitReady(t, n)
			testcluster.Eventually(t, "the members have the new address of "+n.ID, time.Minute, func() error {
				if status, err := cluster.TryRun("operator", "status"); !strings.Contains(status, n.Peer) {
					return fmt.Errorf("%s: %w", status, err)
				}
				return nil
			})
		}
		announce()
	}
	move((*testcluster.Node).Stop, cluster.Leader(t))
	move((*testcluster.Node).Kill, cluster.Others(cluster.Leader(t))[0])
	move((*testcluster.Node).Kill, cluster.Nodes...)
	load.WaitForWrites(t, 20)
	load.Finish(t)
}
