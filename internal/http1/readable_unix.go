//go:build unix

package http1

import (
	"errors"
	"net"
	"syscall"

	"warder/internal/sockets"
)

// isReadable reports whether a read from the socket would return at once, with data or with an error. ok is false if conn is not a socket.
func isReadable(conn net.Conn) (readable, ok bool) {
	if replaced, ok := conn.(sockets.Conn); ok {
		readable, _ = replaced.Poll()
		return readable, true
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false, false
	}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) {
			var first [1]byte
			_, _, err := syscall.Recvfrom(int(fd), first[:], syscall.MSG_PEEK) // Go's sockets never block
			readable = !errors.Is(err, syscall.EAGAIN)
		})
	}
	return readable || err != nil, true
}
