//go:build e2e && root

package e2e_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"warder/internal/testkit/testcluster"
)

// TestDiagnoseDiskFaults gives one node a small disk, and then makes it nearly full, slow, and full.
func TestDiagnoseDiskFaults(t *testing.T) {
	disk := testcluster.NewDisk(t, "ext4", 600)
	cluster := testcluster.New(t, testcluster.Options{Prepare: func(_ testing.TB, number int, n *testcluster.Node) {
		if number == 2 {
			n.Data = filepath.Join(disk.Dir, "data")
		}
	}})
	d, n3 := diagnoser{cluster: cluster}, cluster.Nodes[2]
	d.await(t, 0, `warning \(disk\) on n3: .*MiB free`)

	if out, err := exec.Command("fallocate", "-l", "300M", filepath.Join(disk.Dir, "large")).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d.await(t, 2, `fault \(disk\) on n3: .*MiB free.*next: enlarge the disk`)

	n3.Stop()
	n3.Wrapper = straceInject("fsync,fdatasync", "delay_enter=100000")
	n3.Start(t)
	d.await(t, 2, `warning \(disk\) on n3: the disk is slow.*next: .*SSD`)

	disk.Fill(t) // the node refuses requests, or stops
	d.await(t, 2, `fault .* on n3: .*next: .*(disk is full|says why in its log)`)
}
