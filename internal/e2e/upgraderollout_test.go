//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// failedRollout has two replicas under "warder exec --restart".
// One has failed with the value "bad" of shop/api, and runs with "good" again.
type failedRollout struct {
	t       *testing.T
	cluster *testcluster.Cluster
	dir     string
	starts  []string // see startsOfReplicas
}

var replicaNames = []string{"first", "second"}

// startFailedRollout uses the program for the commands and for the replicas.
func startFailedRollout(t *testing.T, c *testcluster.Cluster, program releaseProgram) *failedRollout {
	r := &failedRollout{t: t, cluster: c, dir: t.TempDir()}
	r.store(program, "put", "good")
	program.run(t, c, 0, "identity", "create", "workload:shop/api", "--out", filepath.Join(r.dir, "api"))
	program.run(t, c, 0, "secret", "allow", "shop/api", "workload:shop/api", "--linearizable")
	for _, name := range replicaNames {
		r.startReplica(program, name)
	}
	r.awaitStarts("good", "good")
	program.run(t, c, 0, "rotation", "wait", "shop/api")

	r.store(program, "update", "bad")
	r.awaitStarts("good", "good bad good")
	r.wantStopped(program)
	return r
}

func (r *failedRollout) store(program releaseProgram, command, value string) {
	r.t.Helper()
	file := filepath.Join(r.dir, "value")
	if err := os.WriteFile(file, []byte(value), 0o600); err != nil {
		r.t.Fatal(err)
	}
	program.run(r.t, r.cluster, 0, "secret", command, "shop/api", "--field", "token=@"+file)
}

func (r *failedRollout) startReplica(program releaseProgram, name string) {
	const script = `echo "$TOKEN" >> "$0"; test "$TOKEN" != bad && exec sleep 86400`
	replica := exec.Command(program.path, "exec", "--context", "api/context.yaml", "--restart", "--env", "TOKEN=shop/api:token",
		"--", "sh", "-c", script, name)
	var output strings.Builder
	replica.Dir, replica.Stdout, replica.Stderr = r.dir, &output, &output
	if err := replica.Start(); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() {
		_ = replica.Process.Signal(syscall.SIGTERM)
		_ = replica.Wait() // the exit code shows an earlier end
		if code := replica.ProcessState.ExitCode(); code != 128+int(syscall.SIGTERM) || r.t.Failed() {
			r.t.Errorf("the %s replica has ended with the code %d; its output was:\n%s", name, code, &output)
		}
	})
}

// startsOfReplicas returns the values that each replica has started with, such as "good bad good", in sorted order.
func (r *failedRollout) startsOfReplicas() (starts []string) {
	for _, name := range replicaNames {
		values, _ := os.ReadFile(filepath.Join(r.dir, name)) // a replica that has not started has no file
		starts = append(starts, strings.Join(strings.Fields(string(values)), " "))
	}
	return slices.Sorted(slices.Values(starts))
}

func (r *failedRollout) awaitStarts(want ...string) {
	r.t.Helper()
	r.starts = slices.Sorted(slices.Values(want))
	testcluster.Eventually(r.t, "the replicas start", 3*time.Minute, func() error {
		if got := r.startsOfReplicas(); !slices.Equal(got, r.starts) {
			return fmt.Errorf("they have started with %q; want %q", got, r.starts)
		}
		return nil
	})
}

// wantStopped checks that there is no all-clear, and that no replica has started again.
func (r *failedRollout) wantStopped(program releaseProgram) {
	r.t.Helper()
	wantPhrases(r.t, program.run(r.t, r.cluster, 1, "rotation", "wait", "shop/api"), "has failed with version 2")
	if got := r.startsOfReplicas(); !slices.Equal(got, r.starts) {
		r.t.Fatalf("the replicas have started with %q; want %q", got, r.starts)
	}
}

// finish stores a value that works. Both replicas must switch to it, and the all-clear must come.
func (r *failedRollout) finish(program releaseProgram) {
	r.t.Helper()
	r.wantStopped(program)
	r.store(program, "update", "mended")
	r.awaitStarts("good mended", "good bad good mended")
	program.run(r.t, r.cluster, 0, "rotation", "wait", "shop/api")
}
