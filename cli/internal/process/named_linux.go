package process

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Fields of [readStat], and the unit of the start's time since the boot: see proc_pid_stat(5).
const (
	startField, blockedField, caughtField = 19, 29, 31
	clockTick                             = 10 * time.Millisecond
)

// Signaller parses SIGNAL:NAME. The function signals each process with that name, except the workers that such a process has started.
// It leaves out one that has started after a change, because that has read the new files.
// It returns [ErrNotRunning] if no process has the name, or if one does not handle the signal yet.
func Signaller(text string) (send func(changed time.Time) error, _ error) {
	signalName, name, _ := strings.Cut(text, ":")
	signal := unix.SignalNum("SIG" + strings.TrimPrefix(signalName, "SIG"))
	if signal == 0 || name == "" {
		return nil, errors.New("it needs a signal, and the name of a process")
	}
	hasName := func(pid string) bool {
		own, _ := os.ReadFile("/proc/" + pid + "/comm")      //nolint:gosec // it is a number; the process may have ended
		return string(own) == name[:min(len(name), 15)]+"\n" // see proc_pid_comm(5)
	}
	return func(changed time.Time) error {
		var uptime unix.Timespec
		age := time.Since(changed)
		if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime); err != nil {
			return fmt.Errorf("read the time since the boot: %w", err)
		}
		var results []error
		entries, _ := os.ReadDir("/proc") // otherwise no process is known
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			stat := readStat(pid)
			if err != nil || len(stat) <= caughtField || stat[0] == "Z" || !hasName(entry.Name()) || hasName(stat[1]) {
				continue
			}
			ticks, _ := strconv.Atoi(stat[startField]) // otherwise it counts as old
			switch {
			case time.Duration(ticks)*clockTick > time.Duration(uptime.Nano())-age:
			case isExpected(signal, stat):
				err = unix.Kill(pid, signal)
			default:
				err = fmt.Errorf("%w: process %d does not handle %s", ErrNotRunning, pid, unix.SignalName(signal))
			}
			results = append(results, err)
		}
		if len(results) == 0 {
			return fmt.Errorf("%w: no process has the name %s; a pod needs shareProcessNamespace", ErrNotRunning, name)
		}
		return errors.Join(results...)
	}, nil
}

// isExpected reports whether a process catches or awaits a signal, or the signal is meant to end it.
func isExpected(signal unix.Signal, stat []string) bool {
	blocked, _ := strconv.ParseUint(stat[blockedField], 10, 64) // otherwise it has none
	caught, _ := strconv.ParseUint(stat[caughtField], 10, 64)
	return (blocked|caught)>>(signal-1)&1 == 1 || signal == unix.SIGTERM || signal == unix.SIGKILL
}
