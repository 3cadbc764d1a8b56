//go:build e2e

package speed_test

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// preciseTimer waits with a timer of the kernel (timerfd_create(2)). In an idle process, time.Sleep returns up to a millisecond late.
// That delay would count as latency, and it is longer than most requests.
type preciseTimer struct {
	descriptor int
	file       *os.File
}

func newPreciseTimers(t testing.TB, count int) (timers []preciseTimer, closeAll func()) {
	t.Helper()
	for range count {
		descriptor, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
		expectNoError(t, err)
		timers = append(timers, preciseTimer{descriptor, os.NewFile(uintptr(descriptor), "timer")})
	}
	return timers, func() {
		for _, timer := range timers {
			expectNoError(t, timer.file.Close())
		}
	}
}

func (p preciseTimer) sleepUntil(due time.Time) error {
	wait := time.Until(due)
	if wait <= 0 {
		return nil
	}
	if err := unix.TimerfdSettime(p.descriptor, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(wait.Nanoseconds())}, nil); err != nil {
		return err
	}
	var expirations [8]byte
	_, err := p.file.Read(expirations[:])
	return err
}
