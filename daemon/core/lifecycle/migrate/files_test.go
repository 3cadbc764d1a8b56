package migrate_test

import (
	"context"
	"crypto/sha256"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/migrate"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// oldDataDir returns a data directory that the old program has written. It lacks the large files of the Raft log, which no step reads.
func oldDataDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must(t, exec.CommandContext(t.Context(), "tar", "--no-same-owner", "--exclude=*.wal",
		"-xzf", "../../../testdata/releases/3136432.tar.gz", "-C", dir,
		"./node.json", "./raft", "./state", "./audit").Run())
	return dir
}

// hashFiles returns the hashes of the files in dir, without the folder of the copy.
func hashFiles(t *testing.T, dir string) map[string][32]byte {
	t.Helper()
	hashes := map[string][32]byte{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(path, migrate.KeptFolder) {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, path))
		hashes[path] = sha256.Sum256(content)
		return err
	}))
	return hashes
}

// crashingHandler panics at a line of the log. Files logs a line before each step.
type crashingHandler struct {
	slog.Handler
	linesLeft int
}

func (h *crashingHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h *crashingHandler) Handle(context.Context, slog.Record) error {
	if h.linesLeft--; h.linesLeft < 0 {
		panic(h)
	}
	return nil
}

func TestFilesSurviveACrashAtEveryStep(t *testing.T) {
	for step, crashed := 0, true; crashed; step++ {
		dir := oldDataDir(t)
		old := hashFiles(t, dir)
		func() {
			defer func() { _, crashed = recover().(*crashingHandler) }()
			must(t, migrate.Files(dir, "one", slog.New(&crashingHandler{slog.DiscardHandler, step})))
		}()
		if now := hashFiles(t, dir); now["node.json"] == old["node.json"] {
			delete(now, "raft/eligibility") // the old program ignores it
			if !maps.Equal(now, old) {
				t.Errorf("a crash at step %d has changed the old program's files", step)
			}
		}
		if _, err := os.Stat(filepath.Join(dir, migrate.KeptFolder)); err == nil && !maps.Equal(hashFiles(t, filepath.Join(dir, migrate.KeptFolder)), old) {
			t.Errorf("a crash at step %d has left an incomplete copy", step)
		}
		must(t, migrate.Files(dir, "one", slog.New(slog.DiscardHandler)))
		if _, err := os.Stat(filepath.Join(dir, migrate.KeptFolder+".partial")); err == nil {
			t.Errorf("the partial copy of a crash at step %d is still there", step)
		}
		saved, err := seal.LoadNodeIdentity(dir)
		must(t, err)
		if !saved.Migrated || len(saved.KeyringBinding) == 0 || hashFiles(t, dir)["raft/eligibility"] != old["raft/standing"] {
			t.Errorf("after a crash at step %d, the files are not converted", step)
		}
		kept := hashFiles(t, filepath.Join(dir, migrate.KeptFolder))
		if delete(kept, "raft/eligibility"); !maps.Equal(kept, old) {
			t.Errorf("after a crash at step %d, the copy differs from the old files", step)
		}
		if !crashed && step < 8 {
			t.Errorf("the test has found only %d steps", step)
		}
	}
}

func TestFilesRefuse(t *testing.T) {
	for want, prepare := range map[string]func(dir string) (node string){
		"belongs to node": func(string) string { return "two" },
		"stop the node first": func(dir string) string {
			lock, err := os.Open(filepath.Join(dir, "state", "lock"))
			must(t, err)
			t.Cleanup(func() { must(t, lock.Close()) })
			must(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))
			return "one"
		},
		"restore everything": func(dir string) string {
			must(t, os.Rename(filepath.Join(dir, "raft", "standing"), filepath.Join(dir, "raft", "eligibility")))
			return "one"
		},
	} {
		dir := oldDataDir(t)
		node := prepare(dir)
		before := hashFiles(t, dir)
		if err := migrate.Files(dir, node, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if !maps.Equal(hashFiles(t, dir), before) {
			t.Errorf("the refusal %q has changed files", want)
		}
	}
}
