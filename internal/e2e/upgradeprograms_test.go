//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

// releaseProgram is a warder program of a certain release.
type releaseProgram struct{ release, path string }

// thisRelease returns the program of this source.
func thisRelease() releaseProgram {
	return releaseProgram{version.Release, os.Getenv(testcluster.BinaryEnv)}
}

func buildFirstRelease(t *testing.T) releaseProgram {
	t.Helper()
	return releaseProgram{testcluster.FirstRelease, testcluster.BuildFirstRelease(t)}
}

func buildLastRelease(t *testing.T) releaseProgram {
	t.Helper()
	return releaseProgram{testcluster.LastRelease, testcluster.BuildLastRelease(t)}
}

// command returns a command of this program that runs as the cluster's first operator. Its timeout is enough for a busy machine.
func (p releaseProgram) command(t *testing.T, c *testcluster.Cluster, args ...string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), p.path, append(args, "--timeout", "3m")...)
	command.Env = append(os.Environ(), "WARDER_CONTEXT="+c.ContextFile())
	return command
}

// run runs a command of this program, checks its exit code, and returns its output.
func (p releaseProgram) run(t *testing.T, c *testcluster.Cluster, wantCode int, args ...string) string {
	t.Helper()
	command := p.command(t, c, args...)
	out, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != wantCode {
		t.Fatalf("warder %s %v: %v; want the exit code %d\n%s", p.release, args, err, wantCode, out)
	}
	return string(out)
}

// awaitCheckPasses repeats "upgrade check" until it finds no obstacle, and returns the plan. On a busy machine, a node can need more
// than a second to answer another node. The check then reports that it does not answer.
func (p releaseProgram) awaitCheckPasses(t *testing.T, c *testcluster.Cluster) string {
	t.Helper()
	var plan []byte
	testcluster.Eventually(t, "the upgrade check of release "+p.release+" passes", time.Minute, func() (err error) {
		if plan, err = p.command(t, c, "upgrade", "check").CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, plan)
		}
		return nil
	})
	return string(plan)
}
