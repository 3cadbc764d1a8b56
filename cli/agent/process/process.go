// Package process starts the user's programs, signals them together with their children, and collects the orphans that they leave.
package process

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
)

// started has the programs whose exit code a caller waits for. Like the children themselves, it belongs to the whole process.
var started = struct {
	sync.Mutex
	pids map[int]bool
}{pids: map[int]bool{}}

// Start starts a program. The caller must call [Wait]. In a container's process 1, it begins to collect all other children that end. So
// a command that calls Start must not run programs in any other way afterwards.
func Start(program *exec.Cmd) error {
	watchOrphans()
	started.Lock()
	defer started.Unlock()
	if err := program.Start(); err != nil {
		return err
	}
	started.pids[program.Process.Pid] = true
	return nil
}

// Wait waits for a program with wait, or with [exec.Cmd.Wait] if that is nil.
func Wait(program *exec.Cmd, wait func(*exec.Cmd) error) error {
	if wait == nil {
		wait = (*exec.Cmd).Wait
	}
	err := wait(program)
	started.Lock()
	delete(started.pids, program.Process.Pid)
	started.Unlock()
	collectOrphans()
	return err
}

// NewRunID returns a new name for a run of this command, by which a later one can tell whether it [IsGone].
func NewRunID() string {
	return fmt.Sprintf("%d-%.8s%s", os.Getpid(), strings.ToLower(rand.Text()), scope())
}

// RunVariable returns the variable that marks the programs of a run, as NAME=VALUE.
func RunVariable(runID string) string {
	return "WARDER_EXEC_" + strings.ReplaceAll(runID, "-", "_") + "=1"
}
