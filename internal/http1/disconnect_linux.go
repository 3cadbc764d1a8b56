package http1

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"

	"warder/internal/sockets"
)

// isClosedByPeer reports whether the other side has closed the socket, even if unread data remains. It does not block.
func isClosedByPeer(conn net.Conn) (closed bool) {
	if replaced, ok := conn.(sockets.Conn); ok {
		_, closed = replaced.Poll()
		return closed
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) {
			events := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}} //nolint:gosec // descriptors are small
			_, _ = unix.Poll(events, 0)                                      // after an error, Revents stays 0
			closed = events[0].Revents != 0
		})
	}
	return closed || err != nil
}
