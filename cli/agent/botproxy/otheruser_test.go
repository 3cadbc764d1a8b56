//go:build root

package botproxy

import (
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestOtherUsersAreRefused opens a connection as another user, and then one as the agent's own. Only the second may be accepted.
func TestOtherUsersAreRefused(t *testing.T) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := listener.Addr().(*net.TCPAddr).Port
	const other = 65534
	connected := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlock it: the thread keeps the user's rights, so it must end with the goroutine
		err := unix.Setfsuid(other)
		socket, err1 := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		connected <- errors.Join(err, err1, unix.Connect(socket, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}))
	}()
	if err := <-connected; err != nil {
		t.Fatal(err)
	}
	own, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	var log string
	limited := newLimitedListener(listener, false, func(format string, args ...any) { log += fmt.Sprintf(format, args...) })
	accepted, err := limited.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	if accepted.RemoteAddr().String() != own.LocalAddr().String() || !strings.Contains(log, "user 65534 was refused") || len(limited.slots) != 1 {
		t.Errorf("accepted the connection from %s; %d connections count; the log says %q", accepted.RemoteAddr(), len(limited.slots), log)
	}
}
