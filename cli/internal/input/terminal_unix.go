//go:build unix

package input

import (
	"errors"

	"golang.org/x/sys/unix"
)

// waitingInput returns how many bytes arrive at once, and so are a part of an earlier paste.
func waitingInput(terminal int) int {
	const milliseconds = 100
	watched := []unix.PollFd{{Fd: int32(terminal), Events: unix.POLLIN}}
	for {
		if _, err := unix.Poll(watched, milliseconds); !errors.Is(err, unix.EINTR) {
			size, _ := unix.IoctlGetInt(terminal, countInput) // 0 if the input is only a Ctrl-D
			return size
		}
	}
}

// awaitInput waits until a read of the file would not block, or until interrupted is closed.
func awaitInput(file int, interrupted <-chan struct{}) error {
	const milliseconds = 100
	watched := []unix.PollFd{{Fd: int32(file), Events: unix.POLLIN}}
	for !isClosed(interrupted) {
		if ready, err := unix.Poll(watched, milliseconds); ready != 0 && !errors.Is(err, unix.EINTR) {
			return nil // after an error, the read decides
		}
	}
	return ErrInterrupted
}

// stopEcho hides what is typed at a terminal, until restore is called.
func stopEcho(terminal int) (restore func()) {
	before, err := unix.IoctlGetTermios(terminal, getTerminal)
	if err != nil {
		return func() {} // reading the password fails for the same reason
	}
	hidden := *before
	hidden.Lflag &^= unix.ECHO
	_ = unix.IoctlSetTermios(terminal, setTerminal, &hidden)
	return func() { _ = unix.IoctlSetTermios(terminal, setTerminal, before) }
}
