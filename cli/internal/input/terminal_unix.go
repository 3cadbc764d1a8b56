//go:build unix

package input

import (
	"errors"

	"golang.org/x/sys/unix"
)

// hasInput reports whether another line arrives at once, and so is a part of the same paste.
func hasInput(terminal int) bool {
	const milliseconds = 100
	watched := []unix.PollFd{{Fd: int32(terminal), Events: unix.POLLIN}}
	for {
		if ready, err := unix.Poll(watched, milliseconds); !errors.Is(err, unix.EINTR) {
			size, _ := unix.IoctlGetInt(terminal, countInput) // 0 if the input is only a Ctrl-D
			return ready > 0 && size > 0
		}
	}
}
