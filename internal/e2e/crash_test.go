//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestNoRequestFailsWithoutFaults runs the workload without faults. Tests that run at the same time could
// slow the nodes down, so it is not parallel.
func TestNoRequestFailsWithoutFaults(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.Start(t, cluster)
	testcluster.Sleep(t, time.Duration(shortOrLong(5, 20))*time.Second)
	load.Finish(t)
	load.RequireNoFaults(t)
}

// TestCrash kills nodes (kill -9) under load and restarts them. Every acknowledged change must survive on every node. The cluster
// takes snapshots often, so that kills also interrupt those.
//
//suite:smoke leader
func TestCrash(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{SnapshotEntries: 64})
	load := workload.Start(t, cluster)
	for _, test := range []struct {
		name  string
		count int
		kill  func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) (killed []*testcluster.Node)
	}{
		{"any node", shortOrLong(2, 60), func(_ *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return kill(cluster.Nodes[random.IntN(len(cluster.Nodes))])
		}},
		{"leader", shortOrLong(2, 20), func(t *testing.T, cluster *testcluster.Cluster, _ *rand.Rand) []*testcluster.Node {
			return kill(cluster.Leader(t))
		}},
		{"follower", shortOrLong(1, 15), func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return kill(cluster.Others(cluster.Leader(t))[random.IntN(2)])
		}},
		{"all nodes", shortOrLong(2, 30), func(_ *testing.T, cluster *testcluster.Cluster, _ *rand.Rand) []*testcluster.Node {
			return kill(cluster.Nodes...)
		}},
		{"while writing a snapshot", shortOrLong(2, 20), killDuringSnapshot},
		{"while installing a snapshot", shortOrLong(1, 8), killDuringSnapshotInstall},
		{"during a root key rotation", shortOrLong(2, 10), func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return killDuringRotation(t, cluster, random, startRootRotation)
		}},
		{"during a data key rotation", shortOrLong(2, 10), func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return killDuringRotation(t, cluster, random, startDataRotation)
		}},
		{"while a node joins", shortOrLong(2, 6), func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return killDuringJoin(t, cluster, load, random)
		}},
		{"while a node is removed", shortOrLong(1, 2), func(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
			return killDuringRemoval(t, cluster, load, random)
		}},
	} {
		passed := t.Run(test.name, func(t *testing.T) {
			random := seedtest.Rand(t)
			for range test.count {
				testcluster.Sleep(t, time.Duration(random.IntN(500))*time.Millisecond) // kill at a random moment
				killed := test.kill(t, cluster, random)
				if 2*len(killed) < len(cluster.Nodes) {
					load.WaitForWrites(t, 2)
				}
				for _, n := range killed {
					n.Launch(t)
				}
				for _, n := range killed {
					cluster.WaitReady(t, n)
				}
				load.WaitForWrites(t, 10)
			}
		})
		if !passed {
			break // the cluster may not be usable any more
		}
	}
	verifyAuditLog(t, cluster, cluster.Nodes[0], cluster.Nodes)
	load.Finish(t)
}

func kill(nodes ...*testcluster.Node) []*testcluster.Node {
	for _, n := range nodes {
		n.Kill()
	}
	return nodes
}

// killDuringSnapshot kills a node while its folder contains an unfinished snapshot.
func killDuringSnapshot(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
	t.Helper()
	victim := cluster.Nodes[random.IntN(len(cluster.Nodes))]
	waitClosely(t, victim, "writes a snapshot", func() bool { return listFiles(t, victim, "raft/snapshots/*.tmp") != "" })
	return kill(victim)
}

// killDuringSnapshotInstall stops a follower until the others no longer have the log entries that it misses, restarts it, and
// kills it while it installs the snapshot that the leader sends.
func killDuringSnapshotInstall(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand) []*testcluster.Node {
	t.Helper()
	victim := cluster.Others(cluster.Leader(t))[random.IntN(2)]
	for range 4 { // the leader keeps the entries of a member that was lagging at its last report
		victim.Kill()
		newest := func() string { return listFiles(t, cluster.Leader(t), "raft/snapshots/*.snap*") }
		for range 2 { // the first may have started before the kill
			before := newest()
			testcluster.Eventually(t, "the leader takes a snapshot", time.Minute, func() error {
				if newest() == before {
					return errors.New("the leader has no new snapshot")
				}
				return nil
			})
		}
		before := listFiles(t, victim, "state/gen-*")
		victim.Launch(t)
		if happensSoon(func() bool { return listFiles(t, victim, "state/gen-*") != before }) {
			return kill(victim)
		}
		cluster.WaitReady(t, victim)
	}
	t.Fatalf("node %s never installs a snapshot:\n%s", victim.ID, victim.LogTail())
	return nil
}

// waitClosely waits until a node does something that takes only a few milliseconds. Eventually checks too rarely for that.
func waitClosely(t testing.TB, n *testcluster.Node, action string, check func() bool) {
	t.Helper()
	if !happensSoon(check) {
		t.Fatalf("waited a minute until node %s %s:\n%s", n.ID, action, n.LogTail())
	}
}

func happensSoon(check func() bool) bool {
	for deadline := time.Now().Add(time.Minute); !check(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// listFiles returns the names of the files in a node's data folder that match a pattern.
func listFiles(t testing.TB, n *testcluster.Node, pattern string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(n.Data, pattern))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(found, " ")
}

// killDuringRotation starts a key rotation and kills a node meanwhile. The rotation must finish after the node's restart.
func killDuringRotation(t *testing.T, cluster *testcluster.Cluster, random *rand.Rand, start func(testing.TB, *testcluster.Cluster) (id string, err error)) []*testcluster.Node {
	t.Helper()
	victim, id := cluster.Nodes[random.IntN(len(cluster.Nodes))], ""
	testcluster.Eventually(t, "a rotation starts", time.Minute, func() (err error) {
		id, err = start(t, cluster)
		return err
	})
	testcluster.Sleep(t, time.Duration(random.IntN(800))*time.Millisecond)
	victim.Kill()
	testcluster.Sleep(t, time.Duration(random.IntN(500))*time.Millisecond)
	victim.Launch(t)
	cluster.WaitReady(t, victim)
	testcluster.Eventually(t, "the rotation finishes", time.Minute, func() error { return checkRotationDone(t, cluster, id) })
	return nil
}

func startRootRotation(t testing.TB, cluster *testcluster.Cluster) (string, error) {
	response, err := cluster.Client.Cluster.RotateRoot(t.Context(), &warderv1.RotateRootRequest{})
	return response.GetRotation().GetId(), err
}

func startDataRotation(t testing.TB, cluster *testcluster.Cluster) (string, error) {
	response, err := cluster.Client.Cluster.RotateData(t.Context(), &warderv1.RotateDataRequest{})
	return response.GetRotation().GetId(), err
}

// checkRotationDone returns an error while a rotation is in progress. A rotation is also done if a later one has started.
func checkRotationDone(t testing.TB, cluster *testcluster.Cluster, id string) error {
	response, err := cluster.Client.Cluster.GetRotation(t.Context(), &warderv1.GetRotationRequest{})
	if err != nil {
		return err
	}
	current := response.GetRotation()
	if current.GetPhase() == warderv1.RotationPhase_ROTATION_PHASE_FAILED {
		return testcluster.Permanent(fmt.Errorf("the rotation failed: %s", current.GetDetail()))
	}
	if current.GetId() == id && current.GetPhase() != warderv1.RotationPhase_ROTATION_PHASE_DONE {
		return fmt.Errorf("the rotation is in phase %s and waits for the nodes %v", current.GetPhase(), current.GetWaitingFor())
	}
	return nil
}
