//go:build e2e && root

package e2e_test

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestUnwritableDisk makes one node's disk full or read-only under load. The node must name the problem, and stop or refuse requests.
// After a repair and a restart, it must work again.
func TestUnwritableDisk(t *testing.T) {
	cluster := newDiskCluster(t, func() *testcluster.Disk { return testcluster.NewDisk(t, "ext4", 300) })
	load := workload.Start(t, cluster.Cluster)
	for name, inject := range map[string]func(t *testing.T, d *testcluster.Disk) (repair func()){
		"full": func(t *testing.T, d *testcluster.Disk) func() { return d.Fill(t) },
		"read-only": func(t *testing.T, d *testcluster.Disk) func() {
			// The kernel makes a file system read-only after an error. remount,ro would fail while files are open.
			if out, err := exec.Command("mount", "-o", "remount,abort", d.Dir).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			return func() {}
		},
	} {
		t.Run(name, func(t *testing.T) {
			victim := cluster.Leader(t)
			repair := inject(t, cluster.disks[victim])
			testcluster.Eventually(t, "the node stops or reports a problem", time.Minute, func() error {
				reported, err := problems(t, cluster.Dial(t, victim))
				if victim.Exited() == nil && err == nil && reported == "" {
					return errors.New("the node reports no problem")
				}
				return nil
			})
			load.WaitForWrites(t, 20)
			log := victim.FullLog(t)
			if !strings.Contains(log, "space") && !strings.Contains(log, "read-only") && !strings.Contains(log, "input/output") {
				t.Errorf("the log does not name the problem of the disk:\n%s", victim.LogTail())
			}
			repair()
			victim.Kill()
			cluster.disks[victim].Unmount(t)
			cluster.disks[victim].Mount(t)
			victim.Start(t)
			cluster.WaitReady(t, victim)
		})
	}
	load.Finish(t)
}

// TestSyncErrors makes the syncs of one node fail or hang. A node whose sync fails must stop, because it cannot know what is on its disk.
// If the leader's sync hangs, another node must become the leader.
func TestSyncErrors(t *testing.T) {
	for name, fault := range map[string]string{
		"sync fails":             "error=EIO:when=200+",
		"sync takes ten seconds": "delay_enter=10000000:when=200",
	} {
		t.Run(name, func(t *testing.T) {
			cluster := testcluster.New(t, testcluster.Options{})
			load := workload.Start(t, cluster)
			victim := cluster.Leader(t)
			victim.Stop()
			victim.Wrapper = straceInject("fsync,fdatasync", fault)
			victim.Start(t)
			if name == "sync fails" {
				testcluster.Eventually(t, "the node stops", 2*time.Minute, func() error {
					if victim.Exited() == nil {
						return errors.New("the node is still running")
					}
					return nil
				})
				if !strings.Contains(victim.FullLog(t), "input/output error") {
					t.Errorf("the log does not name the error:\n%s", victim.LogTail())
				}
			}
			load.WaitForWrites(t, 40)
			testcluster.Sleep(t, 12*time.Second)
			victim.Kill()
			victim.Wrapper = nil
			victim.Start(t)
			cluster.WaitReady(t, victim)
			load.Finish(t)
		})
	}
}
