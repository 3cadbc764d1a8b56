//go:build e2e

package erasure_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/hashicorp/raft"

	"warder/cluster"
	"warder/cluster/logstore"
	"warder/daemon/core/lifecycle/erasure"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

const childVariable = "WARDER_TEST_ERASE"

// The child erases in init, which stays on the first thread. strace counts the system calls of one thread.
func init() {
	if dir := os.Getenv(childVariable); dir != "" {
		_ = erase(dir) // the parent examines the files
		os.Exit(0)
	}
}

type state struct{ *kv.Store }

func (s state) Snapshot() (cluster.Snapshot, error) { return s.Store.Snapshot() }

func erase(dir string) error {
	e := erasure.Eraser{
		StateDir: filepath.Join(dir, "state"), RaftDir: filepath.Join(dir, "raft"), SpoolDir: filepath.Join(dir, "backup-spool"),
		Free: func(string) (uint64, error) { return 1 << 40, nil }, Logger: slog.New(slog.DiscardHandler),
	}
	store, err := kv.OpenStore(kv.StoreConfig{Dir: e.StateDir})
	if err != nil {
		return err
	}
	return errors.Join(e.Erase(state{store}), store.Close())
}

// content is what must survive.
type content struct {
	hash    [32]byte
	entries []raft.Log
	members raft.Configuration
}

func readContent(t *testing.T, dir string) (c content) {
	t.Helper()
	store, err := kv.OpenStore(kv.StoreConfig{Dir: filepath.Join(dir, "state")})
	testnode.FailOn(t, err)
	_, c.hash = store.StateHash()
	log, err := logstore.Open(logstore.Config{Dir: filepath.Join(dir, "raft")})
	testnode.FailOn(t, err)
	first, _ := log.Log.FirstIndex()
	last, _ := log.Log.LastIndex()
	c.entries = make([]raft.Log, last-first+1)
	for i := range c.entries {
		testnode.FailOn(t, log.Log.GetLog(first+uint64(i), &c.entries[i]))
	}
	snapshots, err := log.Snapshots.List()
	testnode.FailOn(t, errors.Join(err, store.Close(), log.Close()))
	c.members = snapshots[0].Configuration
	return c
}

// TestFaultAtEachStepOfTheErasure kills the process before each system call that changes a file, or lets that call and all later
// ones of its kind fail as on a full disk. The next start must reach the same result as an undisturbed one.
//
//suite:short-full
func TestFaultAtEachStepOfTheErasure(t *testing.T) {
	original, work := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "data")
	copyTo := func(t *testing.T, from, to string) {
		testnode.FailOn(t, errors.Join(os.RemoveAll(to), exec.CommandContext(t.Context(), "cp", "-a", "--sparse=always", from, to).Run()))
	}
	var sealed []byte
	t.Run("prepare", func(t *testing.T) {
		testnode.Subtest(t, "node", func(t *testing.T) {
			var p probe
			f := testnode.NewBackupFixture(t, p.feature())
			f.Warder("operator rotate data --yes")
			restart(f) // leaves a snapshot, which the next erasure must replace
			f.Warder("operator rotate data --yes")
			f.PutSecret("after")
			sealed = p.keyring(t)
			stopAndSearch(f, &p, true)
			copyTo(t, f.Node.Config.DataDir, original)
		})
	})
	copyTo(t, original, work)
	before := readContent(t, work)
	testnode.FailOn(t, erase(work))
	want := readContent(t, work)
	if before.entries = before.entries[len(before.entries)-len(want.entries):]; !reflect.DeepEqual(before, want) {
		t.Fatal("an undisturbed erasure changes the content")
	}
	for _, fault := range []string{"signal=KILL:when=%d", "error=ENOSPC:when=%d+"} {
		for _, call := range []string{"mkdirat", "write", "pwrite64", "ftruncate", "fallocate", "fsync", "/^renameat", "unlinkat"} {
			for step := 1; ; step++ {
				copyTo(t, original, work)
				inject := "inject=" + call + ":" + fmt.Sprintf(fault, step)
				child := exec.CommandContext(t.Context(), "strace", "-e", "trace="+call, "-e", inject, os.Args[0])
				child.Env = append(os.Environ(), childVariable+"="+work)
				trace, err := child.CombinedOutput()
				if !bytes.Contains(trace, []byte("(INJECTED)")) && !bytes.Contains(trace, []byte("killed by SIGKILL")) {
					if err != nil || step == 1 {
						t.Fatalf("%s had no effect: %v\n%s", inject, err, trace)
					}
					t.Logf("%s: %d steps", call, step-1)
					break
				}
				if err := erase(work); err != nil {
					t.Errorf("the start after %s: %v", inject, err)
					continue
				}
				if found := filesWithEarlierKeyrings(t, work, sealed); len(found) > 0 || !reflect.DeepEqual(readContent(t, work), want) {
					t.Errorf("after %s, the content differs, or earlier keyrings are in %v", inject, found)
				}
			}
		}
	}
}
