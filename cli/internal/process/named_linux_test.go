package process_test

import (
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

func TestSignalReachesOnlyAProgramFromBeforeTheChange(t *testing.T) {
	name := rand.Text()
	send, err := process.Signaller("HUP:" + name)
	if err != nil {
		t.Fatal(err)
	}
	if err := send(time.Now()); !errors.Is(err, process.ErrNotRunning) {
		t.Fatalf("without the program: %v", err)
	}
	path := filepath.Join(t.TempDir(), name)
	if err := os.Symlink("/bin/sleep", path); err != nil {
		t.Fatal(err)
	}
	for changedAgo, want := range map[time.Duration]syscall.Signal{0: syscall.SIGHUP, time.Hour: syscall.SIGTERM} {
		program := exec.CommandContext(t.Context(), path, "1000")
		if err := program.Start(); err != nil {
			t.Fatal(err)
		}
		err := process.ErrNotRunning
		for errors.Is(err, process.ErrNotRunning) { // it gets its name just after Start has returned
			err = send(time.Now().Add(-changedAgo))
		}
		if err := errors.Join(err, program.Process.Signal(syscall.SIGTERM)); err != nil {
			t.Fatal(err)
		}
		_ = program.Wait() // a signal has ended it
		if status, _ := program.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != want {
			t.Errorf("a change %s ago: the program has ended by %s, want %s", changedAgo, status.Signal(), want)
		}
	}
}
