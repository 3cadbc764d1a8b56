//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// corruption is a way in which a disk can damage a file.
type corruption struct {
	name  string
	apply func(path string, size int64) error
}

func corruptions() []corruption {
	return []corruption{
		{"bit flipped near the start", func(path string, size int64) error { return flipBit(path, size/16) }},
		{"bit flipped in the middle", func(path string, size int64) error { return flipBit(path, size/2) }},
		{"last quarter cut off", func(path string, size int64) error { return os.Truncate(path, size*3/4) }},
	}
}

func flipBit(path string, offset int64) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	value := make([]byte, 1)
	if _, err := file.ReadAt(value, offset); err != nil {
		return err
	}
	value[0] ^= 0x10
	_, err = file.WriteAt(value, offset)
	return err
}

// dataFiles returns the files in a data folder, without the software token, which stands for the HSM.
func dataFiles(t testing.TB, dir string) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err == nil && entry.Type().IsRegular() && info.Size() > 0 && !strings.HasPrefix(name, "software-token") && filepath.Base(name) != "LOCK" {
			files = append(files, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestDamagedFilesAreNeverServed damages each file of a stopped node in turn, and starts the node. It must return everything that was
// acknowledged, or name the damage and stop.
func TestDamagedFilesAreNeverServed(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	load := workload.Start(t, cluster)
	load.WaitForWrites(t, 50)
	load.Stop()
	victim := cluster.Nodes[2]
	cluster.WaitReady(t, victim)
	victim.Kill()
	results := map[string]int{}
	for i, file := range dataFiles(t, victim.Data) {
		for j, corruption := range corruptions() {
			if testing.Short() && (i+j)%3 != 0 {
				continue
			}
			t.Run(file+": "+corruption.name, func(t *testing.T) {
				results[startDamaged(t, cluster, load, victim, file, corruption)]++
			})
		}
	}
	t.Logf("results: %v", results)
	if results["rebuilt"] == 0 || results["refused"] == 0 {
		t.Errorf("the node did not notice any damage: %v", results)
	}
}

// startDamaged damages a file and starts the node. It returns "refused" if the node named the damage and stopped, "rebuilt" if it
// replaced the damaged files, "undamaged" if the damage had no effect, or "deleted" if the node had already deleted the file.
func startDamaged(t testing.TB, cluster *testcluster.Cluster, load *workload.Workload, victim *testcluster.Node, file string, corruption corruption) string {
	t.Helper()
	backup := filepath.Join(victim.Dir, "backup")
	copyDir(t, victim.Data, backup)
	path := filepath.Join(victim.Data, file)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "deleted"
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := corruption.apply(path, info.Size()); err != nil {
		t.Fatal(err)
	}
	victim.Launch(t)
	defer victim.Kill()
	node := cluster.Dial(t, victim)
	refused := false
	testcluster.Eventually(t, "the node is ready or stops", time.Minute, func() error {
		err := victim.Exited()
		if err == nil {
			return testcluster.CheckReady(t, node)
		}
		if !strings.Contains(err.Error(), "damaged") {
			return testcluster.Permanent(fmt.Errorf("the node stopped, but does not name the damage: %w", err))
		}
		refused = true
		return nil
	})
	if refused { // restore the backup, as an operator would
		copyDir(t, backup, victim.Data)
		victim.Start(t)
		cluster.WaitReady(t, victim)
		return "refused"
	}
	load.CheckNode(t, victim)
	if strings.Contains(victim.LogTail(), "is set aside and rebuilt") {
		return "rebuilt"
	}
	return "undamaged"
}

// copyDir replaces the folder to with a copy of from. File modes and sparse files are preserved.
func copyDir(t testing.TB, from, to string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("cp", "-a", "--sparse=always", from, to).CombinedOutput(); err != nil {
		t.Fatalf("copy %s: %v\n%s", from, err, out)
	}
}
