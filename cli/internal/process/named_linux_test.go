package process_test

import (
	"bufio"
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"warder/cli/internal/process"
)

func TestSignalReachesOnlyAProgramThatNeedsAndHandlesIt(t *testing.T) {
	name := rand.Text()
	path := filepath.Join(t.TempDir(), name)
	send, err := process.Signaller("USR1:" + name)
	if err := errors.Join(err, os.Symlink("/bin/sh", path)); err != nil {
		t.Fatal(err)
	}
	if err := send(time.Now()); !errors.Is(err, process.ErrNotRunning) {
		t.Fatalf("without the program: %v", err)
	}
	const handler = "trap 'exit 1' USR1; "
	for _, c := range []struct {
		setUp      string
		changedAgo time.Duration
		wantErr    error
		wantCode   int
	}{{handler, 0, nil, 1}, {handler, time.Hour, nil, 2}, {"", 0, process.ErrNotRunning, 2}} {
		program := exec.CommandContext(t.Context(), path, "-c", c.setUp+"trap 'exit 2' TERM; echo ready; while :; do :; done")
		stdout, err := program.StdoutPipe()
		if err != nil || program.Start() != nil || !bufio.NewScanner(stdout).Scan() {
			t.Fatal("the program has not started", err)
		}
		err = send(time.Now().Add(-c.changedAgo))
		if c.wantCode == 2 {
			_ = program.Process.Signal(syscall.SIGTERM) // its exit code is checked
		}
		_ = program.Wait()
		if code := program.ProcessState.ExitCode(); code != c.wantCode || !errors.Is(err, c.wantErr) {
			t.Errorf("%+v: the exit code is %d, and the error %v", c, code, err)
		}
	}
}
