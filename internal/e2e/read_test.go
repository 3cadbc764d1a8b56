//go:build e2e && root

package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestReadErrors makes all reads from one node's disk fail under load, while the node runs or when it starts. If the node needs the data, it
// must name the error and stop or refuse requests. The other nodes must continue.
func TestReadErrors(t *testing.T) {
	cluster := newDiskCluster(t, func() *testcluster.Disk { return testcluster.NewFaultyDisk(t, "ext4", 300) })
	load := workload.Start(t, cluster.Cluster)
	for _, test := range []struct {
		name    string
		leader  bool
		running bool
		folder  string // not in the page cache; below the data folder
	}{
		{"running leader", true, true, ""},
		{"running follower", false, true, ""},
		{"at the start, all data", false, false, ""},
		{"at the start, the state", false, false, "state"},
		{"at the start, the Raft log", false, false, "raft"},
		{"at the start, the audit log", false, false, "audit"},
	} {
		t.Run(test.name, func(t *testing.T) {
			load.WaitForWrites(t, 50)
			victim := cluster.Leader(t)
			if !test.leader {
				victim = cluster.Others(victim)[0]
			}
			disk, logBefore := cluster.disks[victim], len(victim.FullLog(t))
			defer disk.FailReads(t, false)
			if !test.running {
				victim.Stop()
				disk.FillCache(t, victim.Data)
			}
			disk.DropCache(t, victim, filepath.Join(victim.Data, test.folder))
			disk.FailReads(t, true)
			if !test.running {
				disk.WaitUntilUnreadable(t, victim, filepath.Join(victim.Data, test.folder))
				victim.Launch(t)
			}
			logged := func(texts ...string) bool {
				log := victim.FullLog(t)[logBefore:]
				return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(log, text) })
			}
			// A failed read of a mapped file is a memory fault. In Badger's own goroutines, it ends the process with the Go runtime's message.
			stopped := func() bool { return logged("the store stopped", "unexpected fault address") }
			named := func() bool { return stopped() || logged("input/output error") }
			if !test.running {
				testcluster.Eventually(t, "the node names the error, and stops or refuses requests", time.Minute, func() error {
					if !named() {
						return fmt.Errorf("the log does not name the error:\n%s", victim.LogTail())
					}
					return errorIfHealthy(t, cluster, victim)
				})
			}
			load.WaitForWrites(t, 60)
			// A running node may have everything that it needs in memory. Then it need not notice the error.
			if failing := errorIfHealthy(t, cluster, victim) == nil; test.running && (failing && !named() || stopped() && !failing) {
				t.Errorf("the node fails: %t; the log names the error: %t; the store has stopped: %t\n%s", failing, named(), stopped(), victim.LogTail())
			}
			t.Logf("the node has exited: %t", victim.Exited() != nil)
			victim.Kill()
			disk.FailReads(t, false)
			disk.Unmount(t)
			disk.Mount(t)
			victim.Start(t)
			cluster.WaitReady(t, victim)
		})
	}
	load.Finish(t)
}

// errorIfHealthy returns an error if a node answers and reports no problem. It returns nil if the node has exited, does not answer or
// reports a problem.
func errorIfHealthy(t *testing.T, cluster *diskCluster, n *testcluster.Node) error {
	if n.Exited() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	status, err := cluster.Dial(t, n).System.GetStatus(client.Linearizable(ctx), &warderv1.GetStatusRequest{})
	if err == nil && len(status.GetProblems()) == 0 {
		return errors.New("the node reports no problem")
	}
	return nil
}
