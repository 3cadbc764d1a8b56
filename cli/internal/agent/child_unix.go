//go:build unix

package agent

import (
	"os"
	"os/exec"
	"syscall"
)

var forwardedSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// prepareSignals returns the function that signals the program once it runs, and with ownGroup also its children.
func prepareSignals(program *exec.Cmd, ownGroup bool) func(syscall.Signal) error {
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: ownGroup}
	return func(signal syscall.Signal) error {
		if ownGroup {
			return syscall.Kill(-program.Process.Pid, signal)
		}
		return program.Process.Signal(signal)
	}
}
