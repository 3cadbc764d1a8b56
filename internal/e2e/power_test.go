//go:build e2e && root

package e2e_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// diskCluster is a cluster whose nodes each have their own disk. It contains the data folder and the software token.
type diskCluster struct {
	*testcluster.Cluster
	disks map[*testcluster.Node]*testcluster.Disk
}

// newDiskCluster starts a cluster. newDisk creates the disk of one node.
func newDiskCluster(t *testing.T, newDisk func() *testcluster.Disk) *diskCluster {
	t.Helper()
	c := &diskCluster{disks: map[*testcluster.Node]*testcluster.Disk{}}
	c.Cluster = testcluster.New(t, testcluster.Options{Prepare: func(_ testing.TB, _ int, n *testcluster.Node) {
		disk := newDisk()
		c.disks[n], n.Data = disk, filepath.Join(disk.Dir, "data")
	}})
	return c
}

// cutPower cuts the power of some nodes at the same moment, and mounts their disks again. The nodes do not run afterwards.
func (c *diskCluster) cutPower(t *testing.T, victims ...*testcluster.Node) {
	t.Helper()
	for _, n := range victims {
		c.disks[n].CutPower(t)
	}
	for _, n := range victims {
		n.Kill()
		c.disks[n].Unmount(t)
		c.disks[n].Mount(t)
	}
}

// TestPowerCut cuts the power of nodes at random moments under load. Every acknowledged change must survive, and every node must start
// again.
func TestPowerCut(t *testing.T) {
	for _, kind := range []string{"ext4", "xfs"} {
		t.Run(kind, func(t *testing.T) {
			cluster := newDiskCluster(t, func() *testcluster.Disk { return testcluster.NewDisk(t, kind, 400) })
			random := seedtest.Rand(t)
			load := workload.Start(t, cluster.Cluster)
			for round := range 12 {
				load.WaitForWrites(t, 10)
				testcluster.Sleep(t, time.Duration(random.IntN(400))*time.Millisecond)
				victims := cluster.Nodes
				switch round % 3 {
				case 0:
					victims = []*testcluster.Node{cluster.Leader(t)}
				case 1:
					victims = []*testcluster.Node{cluster.Nodes[random.IntN(len(cluster.Nodes))]}
				}
				cluster.cutPower(t, victims...)
				for _, n := range victims {
					n.Launch(t)
				}
				for _, n := range victims {
					cluster.WaitReady(t, n)
				}
			}
			load.Finish(t)
		})
	}
}

// TestPowerCutWithoutSync shows that TestPowerCut would notice a missing sync. strace makes every sync of the nodes succeed without doing
// anything. After a power cut of all nodes, either a node names the damage, or the workload finds lost writes.
func TestPowerCutWithoutSync(t *testing.T) {
	cluster := newDiskCluster(t, func() *testcluster.Disk { return testcluster.NewDisk(t, "ext4", 400) })
	for _, n := range cluster.Nodes {
		n.Stop()
		n.Wrapper = straceInject("fsync,fdatasync,msync,sync_file_range", "retval=0")
		n.Launch(t)
	}
	for _, n := range cluster.Nodes {
		cluster.WaitReady(t, n)
	}
	load := workload.Start(t, cluster.Cluster)
	load.WaitForWrites(t, 100)
	cluster.cutPower(t, cluster.Nodes...)
	for _, n := range cluster.Nodes {
		n.Wrapper = nil
		n.Launch(t)
	}
	testcluster.Eventually(t, "the loss is noticed", time.Minute, func() error {
		for _, n := range cluster.Nodes {
			if log := n.FullLog(t); strings.Contains(log, "were lost") || strings.Contains(log, "damaged") {
				return nil
			}
		}
		if !load.Linearizable() {
			return nil
		}
		return errors.New("no node names the damage, and no write is missing yet")
	})
}

// straceInject returns a command that runs a program and changes some of its system calls. fault is an option of strace's -e inject.
func straceInject(calls, fault string) []string {
	return []string{"strace", "-f", "-qq", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=" + calls, "-e", "inject=" + calls + ":" + fault}
}
