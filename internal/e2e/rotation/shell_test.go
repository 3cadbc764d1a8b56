//go:build e2e

package rotation_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

func TestMain(m *testing.M) {
	if name := os.Getenv(sqlReplicaEnv); name != "" {
		runSQLReplica(name)
		return
	}
	if clock := testcluster.NodeClock(); clock != nil {
		os.Exit(runDaemon(clock))
	}
	os.Exit(testcluster.Main(m))
}

// shell runs scripts as the first operator of a cluster that may reach databases on loopback.
type shell struct {
	*testing.T
	cluster *testcluster.Cluster
	dir     string
	env     []string
}

func newShell(t *testing.T, nodes int) *shell { return newPreparedShell(t, nodes, nil) }

func newPreparedShell(t *testing.T, nodes int, prepare func(testing.TB, int, *testcluster.Node)) *shell {
	config := func(testing.TB, *testcluster.Node) string {
		return "dev: true\ndatabases:\n  private_networks: [127.0.0.1/32]\nnotify:\n  private_networks: [127.0.0.1/32]\n"
	}
	cluster := testcluster.New(t, testcluster.Options{Nodes: nodes, RoundTrip: "100ms", Config: config, Prepare: prepare})
	s := &shell{T: t, cluster: cluster, dir: t.TempDir()}
	s.env = []string{"HOME=" + s.dir, "PATH=" + s.dir + ":" + os.Getenv("PATH"), "WARDER_CONTEXT=" + cluster.ContextFile()}
	s.run("ln -s " + os.Getenv(testcluster.BinaryEnv) + " warder")
	s.run("warder operator product trading off; warder operator product devices off") // secrets need neither
	return s
}

func (s *shell) command(script string) *exec.Cmd {
	command := exec.Command("bash", "-euo", "pipefail", "-c", script) //nolint:gosec // the test's own script
	command.Dir, command.Env = s.dir, s.env
	return command
}

func (s *shell) run(script string) string {
	s.Helper()
	output, err := s.command(script).CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

func (s *shell) write(name, text string) {
	s.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
}

// start runs a command in the background. stop ends it, and returns its output.
func (s *shell) start(script string) (stop func() string) {
	var output strings.Builder
	command := s.command("exec " + script)
	command.Stdout, command.Stderr = &output, &output
	if err := command.Start(); err != nil {
		s.Fatal(err)
	}
	stop = sync.OnceValue(func() string {
		_, _ = command.Process.Signal(syscall.SIGTERM), command.Wait() // it may have ended
		return output.String()
	})
	s.Cleanup(func() {
		if output := stop(); s.Failed() {
			s.Logf("%s:\n%s", script, output)
		}
	})
	return stop
}

// await repeats a script until it succeeds.
func (s *shell) await(script string) {
	s.Helper()
	testcluster.Eventually(s, script, 3*time.Minute, func() error {
		if output, err := s.command(script).CombinedOutput(); err != nil {
			testcluster.Sleep(s, 300*time.Millisecond)
			return fmt.Errorf("%w\n%s", err, output)
		}
		return nil
	})
}
