package process

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file is the init that [LeaveProcessOne] leaves as process 1. Programs can read its memory, so it must never get a secret.

// Like the launcher, the init needs nothing that the rest of the program sets up.
func init() {
	if len(os.Args) != 3 || os.Args[0] != initName {
		return
	}
	command, commandErr := strconv.Atoi(os.Args[1])
	socket, socketErr := strconv.Atoi(os.Args[2])
	if commandErr == nil && socketErr == nil {
		os.Exit(runInit(command, socket))
	}
}

// runInit returns the command's exit code. If a signal has ended it, the code is that of a shell: 128 plus the signal's number.
// The init's goroutines end with the process.
func runInit(command, socket int) int {
	signals := make(chan os.Signal, 32)
	signal.Notify(signals, ForwardedSignals...)
	signal.Reset(unix.SIGCHLD) // it is about the init's own children
	go func() {
		for received := range signals {
			_ = unix.Kill(command, received.(syscall.Signal)) // an error means that the command has exited
		}
	}()
	go func() {
		err := serveRedirections(socket)
		if err != nil {
			fmt.Fprintln(os.Stderr, "warder: redirect the output of process 1:", err)
		}
		_ = unix.Close(socket) // so that the command does not wait for a response
	}()
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, unix.WUNTRACED, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			fmt.Fprintln(os.Stderr, "warder: wait for the command:", err)
			return 1
		case pid != command: // an orphan
		case status.Stopped(): // after Ctrl-Z, a container has no shell that could continue the group
			_ = unix.Kill(-command, unix.SIGCONT) // a command in a shell's group has none of its own
		case status.Signaled():
			return 128 + int(status.Signal())
		default:
			return status.ExitStatus()
		}
	}
}

// serveRedirections responds to [RedirectInit] until the command ends.
func serveRedirections(socket int) error {
	const descriptorSize = 4
	control := make([]byte, unix.CmsgSpace(2*descriptorSize))
	for unix.Send(socket, []byte{0}, unix.MSG_NOSIGNAL) == nil {
		_, size, _, _, err := unix.Recvmsg(socket, make([]byte, 1), control, 0)
		if err != nil || size == 0 {
			return nil //nolint:nilerr // the command has ended
		}
		header, data, _, err := unix.ParseOneSocketControlMessage(control[:size])
		if err != nil {
			return err
		}
		files, err := unix.ParseUnixRights(&unix.SocketControlMessage{Header: header, Data: data})
		if err != nil {
			return err
		}
		for i, file := range files {
			if err := errors.Join(unix.Dup3(file, unix.Stdout+i, 0), unix.Close(file)); err != nil {
				return err
			}
		}
	}
	return nil
}
