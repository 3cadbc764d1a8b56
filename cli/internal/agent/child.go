package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/process"
	"warder/cli/internal/session"
)

// childRunner runs the user's programs, one at a time, and passes signals on to them.
type childRunner struct {
	signals chan os.Signal
	wait    func(*exec.Cmd) error
	// wasTerminated means that the caller has sent SIGTERM, or SIGINT while the program was being stopped. Many programs survive a SIGINT.
	wasTerminated  bool
	ignoresHangups bool // as under nohup
	wasSignalled   bool // the caller has asked the last program to end
	// startsAgain, if set, reports whether a program that ends now is started again. Its children must then end too.
	startsAgain func(hasError bool) bool
}

// newChildRunner takes over the signals until close is called. So no signal is lost between two programs.
func newChildRunner(env session.Env) *childRunner {
	r := &childRunner{signals: make(chan os.Signal, 32), wait: env.WaitForProgram, ignoresHangups: signal.Ignored(syscall.SIGHUP)}
	signal.Notify(r.signals, process.EndingSignals...)
	if env.Exit != nil { // the command has the process to itself
		signal.Notify(r.signals, process.ForwardedSignals...)
	}
	return r
}

func (r *childRunner) close() { signal.Stop(r.signals) }

// run runs a program and returns its exit code. If a signal has ended it, the code is that of a shell: 128 plus the signal's number.
// When stop delivers, run sends SIGTERM, and SIGKILL after patience. stop may be nil.
//
// These two signals also reach the program's children, which have its secrets too. They also reach the children that a program leaves
// when a signal has ended it.
func (r *childRunner) run(program *exec.Cmd, stop <-chan struct{}, patience time.Duration) (code int, wasStopped bool, err error) {
	terminal := input.IsTerminal(program.Stdin)
	signalAll := process.PrepareSignals(program, stop != nil, terminal)
	if err := r.start(program); err != nil {
		return 0, false, failure.New("check the command after --", "%w", startError{err})
	}
	defer process.TieGroup(program)()
	ended := make(chan error, 1)
	go func() { ended <- process.Wait(program, r.wait) }()
	var kill <-chan time.Time
	r.wasSignalled = false
	var job process.JobControl
	for { // an error from a signal means that the program has exited
		select {
		case received := <-r.signals:
			if job.Handle(received, program.Process) {
				continue
			}
			r.wasTerminated = r.wasTerminated || received == syscall.SIGTERM || received == syscall.SIGINT && wasStopped
			r.wasSignalled = r.wasSignalled || slices.Contains(process.EndingSignals, received)
			// After Ctrl-C, the terminal has sent the signal to the program too. Many skip their clean shutdown on a second signal.
			if fromTerminal := terminal && (received == syscall.SIGINT || received == syscall.SIGQUIT); !fromTerminal {
				_ = program.Process.Signal(received)
			}
		case <-stop:
			stop, kill, wasStopped = nil, time.After(patience), true
			_ = signalAll(syscall.SIGTERM)
		case <-kill:
			kill, _ = nil, signalAll(syscall.SIGKILL)
		case err := <-ended:
			endsChildren := r.startsAgain != nil && r.startsAgain(err != nil) || r.wasSignalled
			if endsChildren && !wasStopped && signalAll(0) == nil { // as "npm start" and a shell do
				kill, _ = time.After(patience), signalAll(syscall.SIGTERM)
			}
			for kill != nil && signalAll(0) == nil { // its children are still running
				select {
				case <-kill:
					kill, _ = nil, signalAll(syscall.SIGKILL)
				case <-time.After(20 * time.Millisecond):
				}
			}
			if _, hasExited := errors.AsType[*exec.ExitError](err); err != nil && !hasExited {
				return 0, wasStopped, fmt.Errorf("run the program: %w", err)
			}
			if status, ok := program.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
				return 128 + int(status.Signal()), wasStopped, nil
			}
			return program.ProcessState.ExitCode(), wasStopped, nil
		}
	}
}

func (r *childRunner) start(program *exec.Cmd) error {
	if r.ignoresHangups { // a program inherits an ignored signal, but not a handled one
		signal.Ignore(syscall.SIGHUP)
		defer signal.Notify(r.signals, syscall.SIGHUP)
	}
	return process.Start(program)
}

// startError means that the program could not be started.
type startError struct{ cause error }

func (e startError) Error() string { return "start the program: " + e.cause.Error() }

// withShellExitCode gives a startError the exit code of a shell: 127 if the program does not exist, and otherwise 126.
func withShellExitCode(err error) error {
	switch failed, ok := errors.AsType[startError](err); {
	case !ok:
		return err
	case errors.Is(failed.cause, exec.ErrNotFound) || errors.Is(failed.cause, fs.ErrNotExist):
		return failure.WithExitCode(err, 127)
	}
	return failure.WithExitCode(err, 126)
}
