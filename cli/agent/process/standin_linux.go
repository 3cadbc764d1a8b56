package process

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file lets a command stand in for its program, towards a shell and systemd.

// platformSignals returns the signals of job control, and the real-time signals that the C library leaves to programs (signal(7)).
func platformSignals() []os.Signal {
	signals := []os.Signal{syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGCONT, syscall.SIGCHLD, syscall.SIGPWR}
	for number := 35; number <= 64; number++ {
		signals = append(signals, syscall.Signal(number))
	}
	return signals
}

// JobControl stops this process when a signal that it has passed on stops the program. A shell waits for that after Ctrl-Z.
type JobControl struct{ mayStop bool }

// Handle passes a signal on if it belongs to job control, and reports whether it does.
func (j *JobControl) Handle(signal os.Signal, program *os.Process) bool {
	switch signal {
	case syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGCONT:
		j.mayStop = signal != syscall.SIGCONT
		_ = program.Signal(signal) // an error means that the program has exited
	case syscall.SIGCHLD:
	default:
		return false
	}
	const state, terminal = 0, 4
	if stat := readStat(program.Pid); j.mayStop && len(stat) > terminal && stat[state] == "T" && stat[terminal] != "0" {
		j.mayStop = false
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // a process may always signal itself
	}
	return true
}

// readStat returns the fields after a process's name, see proc_pid_stat(5). A process that has ended has none.
func readStat(pid int) []string {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
}

// launcher is the name under which this executable only sets the variables with a process ID, and then becomes the program.
const launcher = "warder-exec-launcher"

// pidVariables name the process for which systemd has passed sockets or a watchdog: see sd_listen_fds(3) and sd_watchdog_enabled(3).
var pidVariables = []string{"LISTEN_PID", "WATCHDOG_PID"}

// StandIn makes a program end when this process is killed, and gives it what systemd has passed to this process.
func StandIn(program *exec.Cmd) {
	program.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	namesThisProcess := func(name string) bool { return os.Getenv(name) == strconv.Itoa(os.Getpid()) }
	if _, err := exec.LookPath(program.Path); err == nil && slices.ContainsFunc(pidVariables, namesThisProcess) {
		program.Path, program.Args = "/proc/self/exe", append([]string{launcher, program.Path}, program.Args...)
	}
}

// TieGroup extends [StandIn] to the process group of a started program, if it has its own, until untie is called. When this process
// dies, the kernel closes one end of a pipe, and signals the owner of the other: see F_SETSIG in fcntl(2).
func TieGroup(program *exec.Cmd) (untie func()) {
	var ends [2]int
	if a := program.SysProcAttr; a == nil || !a.Setpgid || a.Pdeathsig == 0 || unix.Pipe2(ends[:], unix.O_CLOEXEC) != nil {
		return func() {}
	}
	set := func(command, value int) {
		for _, end := range ends {
			_, _ = unix.FcntlInt(uintptr(end), command, value) //nolint:gosec // it fails only if the group has ended
		}
	}
	set(unix.F_SETOWN, -program.Process.Pid)
	set(unix.F_SETSIG, int(unix.SIGKILL))
	set(unix.F_SETFL, unix.O_ASYNC)
	return func() {
		set(unix.F_SETFL, 0)
		_, _ = unix.Close(ends[0]), unix.Close(ends[1]) // nothing was written
	}
}

// Only an init function is certain to run on the first thread, which alone has the signal for its parent's death.
func init() {
	if len(os.Args) < 3 || os.Args[0] != launcher {
		return
	}
	variables := slices.DeleteFunc(os.Environ(), func(text string) bool { return strings.HasPrefix(text, "LISTEN_PIDFDID=") })
	for _, name := range pidVariables {
		if i := slices.Index(variables, fmt.Sprintf("%s=%d", name, os.Getppid())); i >= 0 {
			variables[i] = fmt.Sprintf("%s=%d", name, os.Getpid())
		}
	}
	err := syscall.Exec(os.Args[1], os.Args[2:], variables) //nolint:gosec // the user has named the program
	fmt.Fprintln(os.Stderr, "warder exec: start the program:", err)
	os.Exit(126)
}

// AnyHas reports whether a running process was started with a variable, which is given as NAME=VALUE.
func AnyHas(variable string) bool {
	entries, _ := os.ReadDir("/proc") // otherwise no process is known
	has := startedWith(variable)
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool { return has(entry.Name()) })
}

// scope identifies the processes that this one can see: those of its user, in its namespace, since the machine's start. It may be "".
var scope = sync.OnceValue(func() string {
	boot, bootErr := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, err := os.Readlink("/proc/self/ns/pid")
	if bootErr != nil || err != nil {
		return ""
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(boot, "%s %d", namespace, os.Geteuid())))
})

// IsGone reports whether a run has ended, with all processes that have its [RunVariable]. It reports false if it cannot see that run.
func IsGone(runID string) bool {
	number, _, _ := strings.Cut(runID, "-")
	pid, err := strconv.Atoi(number)
	if err != nil || scope() == "" || !strings.HasSuffix(runID, scope()) {
		return false
	}
	isZombie := slices.Index(readStat(pid), "Z") == 0
	return (isZombie || errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)) && !AnyHas(RunVariable(runID))
}
