//go:build e2e

package e2e_test

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestPause pauses nodes (SIGSTOP) under load. Meanwhile, the other nodes elect a leader if necessary, acknowledge writes and revoke
// rights. When the node continues, it finds waiting requests. It must not answer them from old data, unless that is allowed.
func TestPause(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.Start(t, cluster)
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			for count := range shortOrLong(2, 10) {
				victim := cluster.Leader(t)
				if role == "follower" {
					victim = cluster.Others(victim)[0]
				}
				pauseNode(t, cluster, load, victim, fmt.Sprintf("%s-%d", role, count), count%2 == 1)
				cluster.WaitReady(t, victim)
				load.WaitForWrites(t, 10)
			}
		})
	}
	load.Finish(t)
}

// pauseNode pauses a node while the others acknowledge writes and revoke rights, and lets it continue with many waiting requests. If
// long is true, the pause is longer than the staleness bound. name must be new.
func pauseNode(t testing.TB, cluster *testcluster.Cluster, load *workload.Workload, victim *testcluster.Node, name string, long bool) {
	t.Helper()
	revocation := load.StartRevocation(t, name)
	defer revocation.Stop()
	load.WaitForWrites(t, 10)
	victim.Pause()
	defer victim.Resume()
	revocation.Revoke(t, cluster.Others(victim)...)
	load.WaitForWrites(t, 10)
	if long {
		testcluster.Sleep(t, workload.StalenessBound+time.Second)
	}
	load.WaitForWrites(t, 2)
	load.BurstReads(victim, 32)
	testcluster.Sleep(t, 200*time.Millisecond) // until the requests are sent
	victim.Resume()
	testcluster.Sleep(t, time.Second) // the revoked workloads try again
}
