package process

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Signaller parses SIGNAL:NAME. The function signals each process with that name, except the workers that such a process has started.
// It fails if there is none.
func Signaller(text string) (send func() error, _ error) {
	signalName, name, _ := strings.Cut(text, ":")
	signal := unix.SignalNum("SIG" + strings.TrimPrefix(signalName, "SIG"))
	if signal == 0 || name == "" {
		return nil, errors.New("it needs a signal, and the name of a process")
	}
	hasName := func(pid string) bool {
		own, _ := os.ReadFile("/proc/" + pid + "/comm")      //nolint:gosec // it is a number; the process may have ended
		return string(own) == name[:min(len(name), 15)]+"\n" // see proc_pid_comm(5)
	}
	return func() error {
		var results []error
		entries, _ := os.ReadDir("/proc") // otherwise no process is known
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			if stat := readStat(pid); err == nil && len(stat) > 1 && stat[0] != "Z" && hasName(entry.Name()) && !hasName(stat[1]) {
				results = append(results, unix.Kill(pid, signal))
			}
		}
		if len(results) == 0 {
			return fmt.Errorf("no process has the name %s; a pod needs shareProcessNamespace", name)
		}
		return errors.Join(results...)
	}, nil
}
