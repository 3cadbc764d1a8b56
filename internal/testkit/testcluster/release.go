package testcluster

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The first and the last published release, and the commits that have their source.
const (
	FirstRelease       = "0.1.0"
	firstReleaseCommit = "12c7dcfbdc470bbbd40d70ff63c3811fe6261433"
	LastRelease        = "0.9.0"
	LastReleaseCommit  = "386b5a892ae62881342bb05098ffef2053436e83"
)

// BuildFirstRelease builds the program of [FirstRelease] from the Git history, and returns its path.
func BuildFirstRelease(t testing.TB) (path string) {
	t.Helper()
	return BuildCommit(t, firstReleaseCommit)
}

// BuildLastRelease builds the program of [LastRelease] from the Git history, and returns its path.
func BuildLastRelease(t testing.TB) (path string) {
	t.Helper()
	return BuildCommit(t, LastReleaseCommit)
}

// BuildRelease080 builds the program of release 0.8.0, whose cluster needs the migration, and returns its path.
func BuildRelease080(t testing.TB) (path string) {
	t.Helper()
	return BuildCommit(t, "d7c1ff672538cb30003e94059f6204d5c6f3efdf")
}

// BuildCommit builds the program of a commit from the Git history, and returns its path.
func BuildCommit(t testing.TB, commit string) (path string) {
	t.Helper()
	run := func(dir, name string, args ...string) string {
		t.Helper()
		command := exec.CommandContext(t.Context(), name, args...)
		command.Dir = dir
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("cannot build commit %s; a shallow clone needs `git fetch --unshallow` first\n%s: %v\n%s", commit, command, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	run(run(".", "git", "rev-parse", "--show-toplevel"), "git", "archive", "--output", archive, commit)
	run(dir, "tar", "-xf", archive)
	run(dir, "go", "build", "-trimpath", "-buildvcs=false", "-o", "warder", "./cli/warder")
	// Linux can map a file that the linker has written with huge pages. That program would be faster than a release, which tar has unpacked.
	run(dir, "tar", "--remove-files", "-cf", archive, "warder")
	run(dir, "tar", "-xf", archive)
	return filepath.Join(dir, "warder")
}
