package input

import (
	"time"

	"golang.org/x/sys/windows"
)

// hasInput reports whether another line arrives at once, and so is a part of the same paste.
func hasInput(terminal int) bool {
	time.Sleep(100 * time.Millisecond)
	var events uint32
	err := windows.GetNumberOfConsoleInputEvents(windows.Handle(terminal), &events)
	return err == nil && events > 1 // releasing the Enter key is an event too
}

// awaitInput does not wait, because Ctrl-C itself ends a read of the console.
func awaitInput(_ int, interrupted <-chan struct{}) error {
	if isClosed(interrupted) {
		return ErrInterrupted
	}
	return nil
}

// stopEcho leaves that to the read of the password, which begins at once.
func stopEcho(int) (restore func()) { return func() {} }
