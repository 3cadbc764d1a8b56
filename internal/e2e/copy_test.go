//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestCopiedNode starts a copy of a node's disk and HSM token beside the node, under load. The copy must name the problem and stop.
// Until then, no client may notice it. The copy's audit log is not checked.
func TestCopiedNode(t *testing.T) {
	t.Parallel()
	hsm := testcluster.NewSoftHSM(t)
	cluster := testcluster.New(t, testcluster.Options{Config: hsm.Config})
	load := workload.Start(t, cluster)
	for _, role := range []string{"leader", "follower"}[:shortOrLong(1, 2)] {
		t.Run(role, func(t *testing.T) {
			load.WaitForWrites(t, 50)
			original := cluster.Leader(t)
			if role == "follower" {
				original = cluster.Others(original)[0]
			}
			duplicate := cluster.CopyNode(t, original, hsm.CopyToken)
			load.WaitForWrites(t, 20)
			duplicate.Launch(t)
			load.UseCopiedNode(t, duplicate)
			load.WaitForWrites(t, 50)
			waitForDuplicateToStop(t, duplicate)
		})
	}
	t.Run("instead of its original", func(t *testing.T) { testCopyWithOutdatedNode(t, cluster, load, hsm) })
	load.Finish(t)
}

// testCopyWithOutdatedNode runs an old copy of a node while its original and the leader are down. The copy and the third node would be a
// majority, but neither has the latest acknowledged writes. They must not answer clients.
func testCopyWithOutdatedNode(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, hsm *testcluster.SoftHSM) {
	t.Helper()
	leader := cluster.Leader(t)
	original, outdated := cluster.Others(leader)[0], cluster.Others(leader)[1]
	outdated.Stop()
	duplicate := cluster.CopyNode(t, original, hsm.CopyToken)
	load.WaitForWrites(t, 20)
	kill(leader, original)
	duplicate.Launch(t)
	outdated.Launch(t)
	load.UseCopiedNode(t, duplicate)
	waitForDuplicateToStop(t, duplicate)
	testcluster.Sleep(t, 5*time.Second) // the workload notices if the outdated node answers
	leader.Launch(t)
	original.Launch(t)
	for _, n := range cluster.Nodes {
		cluster.WaitReady(t, n)
	}
	load.WaitForWrites(t, 20)
}

// waitForDuplicateToStop waits until a copy stops, and checks that its log gives the reason.
func waitForDuplicateToStop(t *testing.T, duplicate *testcluster.Node) {
	t.Helper()
	testcluster.Eventually(t, "the copy stops", 20*time.Second, func() error {
		if duplicate.Exited() == nil {
			return errors.New("the copy is still running")
		}
		return nil
	})
	if !strings.Contains(duplicate.FullLog(t), "a copy") {
		t.Errorf("the log does not say that the node is a copy:\n%s", duplicate.LogTail())
	}
}

// TestRestoredOldDisk replaces a node's data with an older copy. The cluster must not lose acknowledged changes. The node's newer audit
// records are lost, because only this node had them. If an anchor covers them, the node must report that. Otherwise the checks must find it.
func TestRestoredOldDisk(t *testing.T) {
	t.Parallel()
	t.Run("records without an anchor", func(t *testing.T) {
		cluster, load, victim := restoreOldDisk(t, (*testcluster.Node).Kill)
		checkOnlyAuditRecordsAreLost(t, cluster, load, victim, "was answered by node "+victim.ID+", but has 0 records")
	})
	t.Run("records with an anchor", func(t *testing.T) {
		cluster, load, victim := restoreOldDisk(t, (*testcluster.Node).Stop) // a node that stops stores an anchor
		node := cluster.Dial(t, victim)
		testcluster.Eventually(t, "the node reports its lost log", time.Minute, func() error {
			status, err := node.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
			if warnings := strings.Join(status.GetWarnings(), "; "); err == nil && !strings.Contains(warnings, "audit log of this node is lost") {
				err = fmt.Errorf("its warnings are %q", warnings)
			}
			return err
		})
		checkOnlyAuditRecordsAreLost(t, cluster, load, victim, "this node has lost an earlier log")
	})
}

// restoreOldDisk copies a follower's data under load, lets it answer more requests, ends it, and starts it with the copy.
func restoreOldDisk(t *testing.T, end func(*testcluster.Node)) (*testcluster.Cluster, *workload.Workload, *testcluster.Node) {
	t.Helper()
	hsm := testcluster.NewSoftHSM(t) // a software token is on the disk, and its old copy would lack a rotated root key
	cluster := testcluster.New(t, testcluster.Options{Config: func(t testing.TB, n *testcluster.Node) string {
		return hsm.Config(t, n) + "audit:\n  anchor_interval: 10m\n" // so a node stores anchors only when it starts or stops
	}})
	load := workload.Start(t, cluster)
	victim := cluster.Others(cluster.Leader(t))[0]
	testcluster.Eventually(t, "the node has stored its first anchor", time.Minute, func() error {
		stored, err := cluster.Client.Audit.ListAuditAnchors(t.Context(), &warderv1.ListAuditAnchorsRequest{NodeId: victim.ID})
		if err == nil && len(stored.GetAnchors()) == 0 {
			err = errors.New("there is none")
		}
		return err
	})
	load.WaitForWrites(t, 20)
	backup := filepath.Join(victim.Dir, "backup")
	victim.Pause()
	copyDir(t, victim.Data, backup)
	victim.Resume()
	const metric = "warder_audit_own_records_total"
	copied := victim.Metric(t, metric)
	testcluster.Eventually(t, "the node answers requests, whose records will be lost", time.Minute, func() error {
		if records := victim.Metric(t, metric) - copied; records < 50 {
			return fmt.Errorf("only %.0f", records)
		}
		return nil
	})
	end(victim)
	copyDir(t, backup, victim.Data)
	victim.Start(t)
	return cluster, load, victim
}

// checkOnlyAuditRecordsAreLost checks that one violation contains the wanted text, and that all others concern the audit log too.
func checkOnlyAuditRecordsAreLost(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, victim *testcluster.Node, want string) {
	t.Helper()
	cluster.WaitReady(t, victim)
	load.WaitForWrites(t, 20)
	findings := load.CollectViolations(t)
	for _, finding := range findings {
		if !strings.Contains(finding.Error(), "audit") {
			t.Error(finding)
		}
	}
	if !slices.ContainsFunc(findings, func(finding error) bool { return strings.Contains(finding.Error(), want) }) {
		t.Errorf("the checks found %v, want %q", findings, want)
	}
}
