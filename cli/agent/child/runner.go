package child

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

	"warder/cli/agent/host"
	"warder/cli/agent/process"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
)

// Runner runs the user's programs, one at a time, and passes signals on to them.
type Runner struct {
	signals chan os.Signal
	wait    func(*exec.Cmd) error
	// wasTerminated means that the caller has sent SIGTERM, or SIGINT while the program was being stopped. Many programs survive a SIGINT.
	wasTerminated  bool
	ignoresHangups bool // as under nohup
}

// NewRunner takes over the signals until Close is called. So no signal is lost between two programs.
func NewRunner(h *host.Host) *Runner {
	r := &Runner{signals: make(chan os.Signal, 32), wait: h.WaitForProgram, ignoresHangups: signal.Ignored(syscall.SIGHUP)}
	signal.Notify(r.signals, process.EndingSignals...)
	if h.OwnsProcess {
		signal.Notify(r.signals, process.ForwardedSignals...)
	}
	return r
}

// Close gives the signals back.
func (r *Runner) Close() { signal.Stop(r.signals) }

// Exit says how a program has ended.
type Exit struct {
	// Code is that of a shell if a signal has ended the program: 128 plus the signal's number.
	Code         int
	WasStopped   bool
	WasSignalled bool // the caller has sent a signal that may ask the program to end
	isExpected   bool // it was one that certainly does

	signalAll func(syscall.Signal) error // nil if no child can be left
	patience  time.Duration
}

// stoppingSignals are never used to ask for a reload, or for new log files.
var stoppingSignals = []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT}

// hasFailedAfterSignal reports whether the program has survived a signal, and then exited with an error of its own.
func (e *Exit) hasFailedAfterSignal() bool {
	const bySignal = 128
	hasOwnError := e.Code > 0 && e.Code < bySignal
	return e.WasSignalled && !e.isExpected && hasOwnError
}

// Run runs a program. When stop delivers, it sends SIGTERM, and SIGKILL after patience. stop may be nil.
//
// These two signals also reach the program's children, which have its secrets too. They also reach the children that a program leaves
// when a signal has ended it.
func (r *Runner) Run(program *exec.Cmd, stop <-chan struct{}, patience time.Duration) (exit Exit, err error) {
	terminal := input.IsTerminal(program.Stdin)
	signalAll := process.PrepareSignals(program, stop != nil, terminal)
	if err := r.start(program); err != nil {
		return exit, failure.New("check the command after --", "%w", startError{err})
	}
	defer process.TieGroup(program)()
	exit.signalAll, exit.patience = signalAll, patience
	ended := make(chan error, 1)
	go func() { ended <- process.Wait(program, r.wait) }()
	var kill <-chan time.Time
	var job process.JobControl
	for { // an error from a signal means that the program has exited
		select {
		case received := <-r.signals:
			if job.Handle(received, program.Process) {
				continue
			}
			if received == syscall.SIGTERM || (received == syscall.SIGINT && exit.WasStopped) {
				r.wasTerminated = true
			}
			exit.WasSignalled = exit.WasSignalled || slices.Contains(process.EndingSignals, received)
			exit.isExpected = exit.isExpected || slices.Contains(stoppingSignals, received)
			// After Ctrl-C, the terminal has sent the signal to the program too. Many skip their clean shutdown on a second signal.
			if fromTerminal := terminal && (received == syscall.SIGINT || received == syscall.SIGQUIT); !fromTerminal {
				_ = program.Process.Signal(received)
			}
		case <-stop:
			stop, kill, exit.WasStopped = nil, time.After(patience), true
			_ = signalAll(syscall.SIGTERM)
		case <-kill:
			kill, _ = nil, signalAll(syscall.SIGKILL)
		case err := <-ended:
			if exit.WasStopped {
				exit.awaitChildren(kill)
			} else if exit.WasSignalled { // as "npm start" and a shell do
				exit.EndChildren()
			}
			exit.Code, err = exitCode(program, err)
			return exit, err
		}
	}
}

func exitCode(program *exec.Cmd, err error) (int, error) {
	if _, hasExited := errors.AsType[*exec.ExitError](err); err != nil && !hasExited {
		return 0, fmt.Errorf("run the program: %w", err)
	}
	if status, ok := program.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return program.ProcessState.ExitCode(), nil
}

// EndChildren stops the children that the program has left.
func (e *Exit) EndChildren() {
	if e.signalAll != nil && e.signalAll(syscall.SIGTERM) == nil {
		e.awaitChildren(time.After(e.patience))
	}
}

// awaitChildren waits until the children have ended, or kill delivers. kill is nil if they have been killed.
func (e *Exit) awaitChildren(kill <-chan time.Time) {
	for kill != nil && e.signalAll(0) == nil {
		select {
		case <-kill:
			kill, _ = nil, e.signalAll(syscall.SIGKILL)
		case <-time.After(20 * time.Millisecond):
		}
	}
	e.signalAll = nil
}

func (r *Runner) start(program *exec.Cmd) error {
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
