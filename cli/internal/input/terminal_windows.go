package input

import (
	"time"

	"golang.org/x/sys/windows"
)

// waitingInput returns how many characters arrive at once, and so are a part of an earlier paste.
func waitingInput(terminal int) int {
	time.Sleep(100 * time.Millisecond)
	var events uint32
	if err := windows.GetNumberOfConsoleInputEvents(windows.Handle(terminal), &events); err != nil {
		return 0
	}
	return int(events / 2) // releasing a key is an event too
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
