//go:build e2e

package e2e_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestChecksFindViolations shows that the workload and its checks find broken promises. The workload records its operations as if the
// nodes had four faults.
func TestChecksFindViolations(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.StartWithFakeViolations(t, cluster)
	load.WaitForWrites(t, 150)
	testcluster.Sleep(t, 4*time.Second) // until a temporary workload's rights have been revoked
	findings := errors.Join(load.CollectViolations(t)...)
	if findings == nil {
		t.Fatal("the checks found nothing")
	}
	for fault, want := range map[string]string{
		"linearizable reads are stale":       "the register did not have this value",
		"revocations are ignored":            "succeeded after the revoke",
		"tokens can be used once more":       "token ",
		"some requests have no audit record": "has 0 records in its audit log",
	} {
		if !strings.Contains(findings.Error(), want) {
			t.Errorf("the checks did not find that %s", fault)
		}
	}
}

// TestChecksFindLostWrites makes a cluster lose acknowledged writes, and shows that the checks find this. Nodes cannot detect this case:
// one node's disk is replaced with an older copy while the other node that has the latest writes is down.
func TestChecksFindLostWrites(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.Start(t, cluster)
	load.WaitForWrites(t, 50)
	leader := cluster.Leader(t)
	restored, outdated := cluster.Others(leader)[0], cluster.Others(leader)[1]
	outdated.Stop()
	backup := filepath.Join(restored.Dir, "backup")
	restored.Pause() // so that all files are copied at the same moment
	copyDir(t, restored.Data, backup)
	restored.Resume()
	load.WaitForWrites(t, 20)
	kill(leader, restored)
	copyDir(t, backup, restored.Data)
	restored.Launch(t)
	outdated.Launch(t)
	testcluster.Eventually(t, "the checks find the lost writes", time.Minute, func() error {
		if load.Linearizable() {
			return errors.New("the history is still linearizable")
		}
		return nil
	})
}
