//go:build unix

package process

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// EndingSignals usually ask a program to end.
var EndingSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

// ForwardedSignals are passed on to a program. Go itself causes PIPE, PROF and URG, so these are missing.
var ForwardedSignals = slices.Concat(EndingSignals, platformSignals(), []os.Signal{
	syscall.SIGABRT, syscall.SIGALRM, syscall.SIGVTALRM, syscall.SIGWINCH, syscall.SIGIO, syscall.SIGXCPU, syscall.SIGXFSZ,
	syscall.SIGTRAP, syscall.SIGSYS, syscall.SIGILL, syscall.SIGSEGV, syscall.SIGBUS, syscall.SIGFPE,
})

// PrepareSignals returns the function that signals the program once it runs, and with withChildren also these. At a terminal, a process
// group of its own would keep the program from reading its input, so the function must search for them.
func PrepareSignals(program *exec.Cmd, withChildren, atTerminal bool) func(syscall.Signal) error {
	switch {
	case !withChildren:
		return func(signal syscall.Signal) error { return program.Process.Signal(signal) }
	case !atTerminal:
		program.SysProcAttr = cmp.Or(program.SysProcAttr, &syscall.SysProcAttr{})
		program.SysProcAttr.Setpgid = true
		return func(signal syscall.Signal) error { return syscall.Kill(-program.Process.Pid, signal) }
	}
	mark := "WARDER_EXEC_RUN=" + rand.Text()
	program.Env = append(program.Environ(), mark)
	family := map[int]bool{} // remembers the children whose parent has ended since the last call
	return func(signal syscall.Signal) error {
		if program.Process.Signal(syscall.Signal(0)) == nil {
			family[program.Process.Pid] = true
		}
		parents, marked := listProcesses(mark)
		maps.DeleteFunc(family, func(pid int, _ bool) bool { return len(parents) > 0 && parents[pid] == 0 })
		for _, pid := range marked {
			family[pid] = true
		}
		for known := 0; known < len(family); {
			known = len(family)
			for pid, parent := range parents {
				if family[parent] {
					family[pid] = true
				}
			}
		}
		err := os.ErrProcessDone
		for left := maps.Clone(family); len(left) > 0; {
			pid := slices.Min(slices.Collect(maps.Keys(left)))
			for range len(left) { // parents go first, because a shell would run its next command when a child ends
				if left[parents[pid]] {
					pid = parents[pid]
				}
			}
			delete(left, pid)
			if syscall.Kill(pid, signal) == nil {
				err = nil
			}
		}
		return err
	}
}

// listProcesses returns the parents of the running processes of this session, and those of them that have a variable. Without /proc, it
// cannot read variables.
func listProcesses(variable string) (parents map[int]int, marked []int) {
	parents = map[int]int{}
	session, _ := unix.Getsid(0)
	add := func(pid int, stateAndParent string) bool {
		var state string
		var parent int
		_, err := fmt.Sscan(stateAndParent, &state, &parent)
		if own, _ := unix.Getsid(pid); err != nil || own != session || state[0] == 'Z' {
			return false
		}
		parents[pid] = parent
		return true
	}
	if runtime.GOOS != "linux" {
		table, _ := exec.Command("/bin/ps", "-ax", "-o", "pid=", "-o", "state=", "-o", "ppid=").Output() // otherwise only the program is known
		for line := range strings.Lines(string(table)) {
			number, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
			if pid, err := strconv.Atoi(number); err == nil {
				add(pid, rest)
			}
		}
		return parents, nil
	}
	entries, _ := os.ReadDir("/proc") // as above
	has := startedWith(variable)
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat") // "PID (NAME) STATE PARENT …", see proc_pid_stat(5)
		if add(pid, string(stat[bytes.LastIndexByte(stat, ')')+1:])) && has(entry.Name()) {
			marked = append(marked, pid)
		}
	}
	return parents, marked
}
