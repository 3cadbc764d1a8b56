package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Many programs in containers log to /proc/1/fd/1, which they can open only if process 1 is dumpable (proc_pid_fd(5)). So a command that
// starts as process 1 moves to a child, and process 1 becomes an init without secrets:
//
//	1 warder-init       dumpable; forwards signals, reaps orphans, and ends with the command's exit code
//	└─ warder exec …    not dumpable
//	   └─ the program
//
// A socket connects the two. The init sends one byte when it is ready, and one after it has taken over two files as its output.
const (
	initName       = "warder-init"
	socketVariable = "WARDER_INIT_SOCKET"
)

// initSocket is the command's end of the socket, or nil without an init.
var initSocket *os.File

// LeaveProcessOne moves a command that is process 1 to a child. It returns only in the process that must run the command, also after an
// error. Call it at the start of main, after [ProtectMemory].
func LeaveProcessOne() error {
	if socket, err := strconv.Atoi(os.Getenv(socketVariable)); err == nil && os.Getppid() == 1 {
		return joinInit(socket)
	}
	if os.Getpid() != 1 {
		return nil
	}
	executable, err := os.Executable()
	if err != nil {
		return nil //nolint:nilerr // without /proc, no program can open the files of process 1
	}
	command, socket, err := startCommand(executable)
	if err != nil {
		return fmt.Errorf("start a second process: %w", err)
	}
	// Only a new program has no trace of this one's variables, such as WARDER_TOKEN. It is dumpable again.
	args := []string{initName, strconv.Itoa(command), strconv.Itoa(socket)}
	err = syscall.Exec("/proc/self/exe", args, []string{"GOMAXPROCS=1"}) //nolint:gosec // the arguments are numbers
	fmt.Fprintln(os.Stderr, "warder: programs cannot open /proc/1/fd: start the init:", err)
	os.Exit(runInit(command, socket))
	return nil
}

// startCommand starts this command again. It returns the process ID, and the init's end of the socket, which survives execve.
func startCommand(executable string) (command, socket int, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET, 0)
	if err != nil {
		return 0, 0, err
	}
	socket, commandsEnd := ends[0], ends[1]
	defer func() { _ = unix.Close(commandsEnd) }() // the command has its own copy
	unix.CloseOnExec(socket)

	attributes := &syscall.ProcAttr{
		Env:   append([]string{fmt.Sprintf("%s=%d", socketVariable, commandsEnd)}, os.Environ()...),
		Files: []uintptr{0, 1, 2}, // other inherited files keep their numbers too
	}
	// In a shared process group, the command would get Ctrl-C twice. The init leaves the group, unless it is the leader and cannot.
	if unix.Getpgrp() == 1 {
		attributes.Sys = &syscall.SysProcAttr{Setsid: true}
		if terminal, err := os.Open("/dev/tty"); err == nil {
			defer terminal.Close()
			attributes.Sys = &syscall.SysProcAttr{Foreground: true, Ctty: int(terminal.Fd())} //nolint:gosec // a descriptor is an int
		}
	}
	command, err = syscall.ForkExec(executable, os.Args, attributes) //nolint:gosec // it is this command
	if err != nil {
		return 0, 0, errors.Join(err, unix.Close(socket))
	}
	_, _ = unix.Setsid()                                   // fails for a leader
	_, _ = unix.FcntlInt(uintptr(socket), unix.F_SETFD, 0) //nolint:gosec // fails only for a closed descriptor
	return command, socket, nil
}

// joinInit takes over what was meant for process 1, and waits until the init forwards signals.
func joinInit(socket int) error {
	initSocket = os.NewFile(uintptr(socket), "socket") //nolint:gosec // a descriptor is not negative
	unix.CloseOnExec(socket)
	problems := []error{os.Unsetenv(socketVariable)}
	for _, name := range pidVariables {
		if os.Getenv(name) == "1" {
			problems = append(problems, os.Setenv(name, strconv.Itoa(os.Getpid())))
		}
	}
	return errors.Join(append(problems, awaitInit())...)
}

func awaitInit() error {
	if _, err := io.ReadFull(initSocket, make([]byte, 1)); err != nil {
		return fmt.Errorf("wait for process 1: %w", err)
	}
	return nil
}

// RedirectInit makes /proc/1/fd/1 and /proc/1/fd/2 lead to these files, if [LeaveProcessOne] has started an init. The init keeps them
// open until the next call.
func RedirectInit(stdout, stderr *os.File) error {
	if initSocket == nil {
		return nil
	}
	socket, files := int(initSocket.Fd()), unix.UnixRights(int(stdout.Fd()), int(stderr.Fd())) //nolint:gosec // a descriptor is an int
	if err := unix.Sendmsg(socket, []byte{0}, files, nil, unix.MSG_NOSIGNAL); err != nil {
		return fmt.Errorf("redirect the output of process 1: %w", err)
	}
	return awaitInit()
}
