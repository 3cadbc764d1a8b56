package process

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// ProtectMemory keeps this process out of core dumps, and its memory from other processes of its user (PR_SET_DUMPABLE in prctl(2)).
// Unlike RLIMIT_CORE, the setting does not pass to the programs that the process starts.
//
// It also hides the variables by which an outer "warder exec" finds its program's processes. So the process shows each of them as the name
// of an abstract socket, which accepts no connection and lasts as long as the process.
func ProtectMemory() error {
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "WARDER_EXEC_") {
			continue
		}
		if socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0); err == nil {
			_ = unix.Bind(socket, &unix.SockaddrUnix{Name: socketName(strconv.Itoa(os.Getpid()), variable)}) // a sandbox may forbid it
		}
	}
	return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
}

// socketName is a hash, because all users see the name, and must not be able to derive that for another process.
func socketName(pid, variable string) string {
	return fmt.Sprintf("@warder-%x", sha256.Sum256([]byte(pid+" "+variable)))
}

// startedWith returns a function that reports whether a process was started with a variable, which is given as NAME=VALUE.
func startedWith(variable string) func(pid string) bool {
	readSockets := sync.OnceValues(func() ([]byte, error) { return os.ReadFile("/proc/net/unix") })
	return func(pid string) bool {
		variables, err := os.ReadFile("/proc/" + pid + "/environ") //nolint:gosec // pid is an entry of /proc
		if !os.IsPermission(err) {
			return bytes.Contains(variables, []byte(variable))
		}
		sockets, _ := readSockets() // otherwise no socket is known
		return bytes.Contains(sockets, []byte(socketName(pid, variable)))
	}
}
