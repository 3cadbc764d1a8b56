package process

import (
	"os"
	"os/exec"
	"syscall"
)

// EndingSignals usually ask a program to end.
var EndingSignals = ForwardedSignals

// ForwardedSignals are passed on to a program. The console sends these to the program too.
var ForwardedSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM}

// PrepareSignals returns the function that signals the program once it runs. Windows can only kill it.
func PrepareSignals(program *exec.Cmd, _, _ bool) func(syscall.Signal) error {
	return func(signal syscall.Signal) error {
		if signal == 0 {
			return os.ErrProcessDone // it has no group to ask about
		}
		return program.Process.Kill()
	}
}
