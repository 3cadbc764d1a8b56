//go:build e2e

package certificates_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shell runs programs in a folder, as the cluster's operator. A proxy at which nothing listens keeps them from other hosts.
type shell struct {
	t   *testing.T
	dir string
	env []string
}

func newShell(t *testing.T, context string) shell {
	bin, err := filepath.Abs("../../../.build/bin")
	must(t, err)
	dir, proxy := t.TempDir(), "http://"+testcluster.FreeAddress(t)
	path := []string{dir, filepath.Dir(os.Getenv(testcluster.BinaryEnv)), bin, os.Getenv("PATH"), "/usr/sbin", filepath.Join(bin, "programs", "bin")}
	return shell{t, dir, []string{
		"HOME=" + dir, "WARDER_CONTEXT=" + context, "PATH=" + strings.Join(path, ":"), "http_proxy=" + proxy, "https_proxy=" + proxy, "no_proxy=127.0.0.1",
	}}
}

func (s shell) with(env ...string) shell { return shell{s.t, s.dir, slices.Concat(s.env, env)} }

func (s shell) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

func (s shell) try(script string) (string, error) {
	out, err := s.command(script).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (s shell) run(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

// fails returns the groups of a pattern in the output of a script that must fail.
func (s shell) fails(script, pattern string) []string {
	s.t.Helper()
	out, err := s.try(script)
	match := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if err == nil || match == nil {
		s.t.Fatalf("%s: %v; want a failure with %q:\n%s", script, err, pattern, out)
	}
	return match
}

// start runs a server until stop or the test's end. Its output goes to the file NAME.log.
func (s shell) start(name, command string) (stop func()) {
	cmd := s.command("exec " + command + " >" + name + ".log 2>&1")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	must(s.t, cmd.Start())
	stop = func() {
		_ = cmd.Cancel()
		_ = cmd.Wait()
	}
	s.t.Cleanup(func() {
		stop()
		if s.t.Failed() {
			log := s.read(name + ".log")
			s.t.Logf("%s:\n%s", name, log[max(0, len(log)-4000):])
		}
	})
	return stop
}

func (s shell) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

func (s shell) write(name, text string) {
	must(s.t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o700))
}
