// Package host is what an agent gets from the command that starts it: a [Host] for this machine, and a [Cluster] for the nodes.
// So no agent depends on flags, or on how its caller has signed in.
package host

import (
	"context"
	"io"
	"os/exec"
	"time"

	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/sockets"
)

// Host is an agent's process: its streams, its environment, and the way in which it runs the user's programs.
type Host struct {
	*output.Printer
	*input.Reader
	// Network is where the agent listens and dials.
	Network sockets.Network
	// RunShell runs a user's shell command with a time limit, unless it is empty. Its output goes to stderr.
	RunShell func(ctx context.Context, line string) error
	// RunProgram runs a user's program, and kills it with its children at the limit.
	RunProgram func(ctx context.Context, args []string, limit time.Duration, stdin io.Reader, stdout, stderr io.Writer) error
	// WaitForProgram replaces [exec.Cmd.Wait]. Only tests set it.
	WaitForProgram func(*exec.Cmd) error
	// OwnsProcess means that nothing else runs in the process, so the agent may take over all signals.
	OwnsProcess bool
	// HandleSignals says that the agent now ends within a bound of its own after a signal, and must not be ended earlier.
	HandleSignals func()
	// NotifyReady tells the service manager that the agent has started.
	NotifyReady func()
}
