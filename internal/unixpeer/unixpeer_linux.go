// Package unixpeer finds the user at the other end of a Unix socket.
package unixpeer

import (
	"errors"
	"net"

	"golang.org/x/sys/unix"

	"warder/internal/sockets"
)

// UID returns the user ID of the process that connected (SO_PEERCRED, unix(7)).
func UID(conn net.Conn) (uint32, error) {
	if local, ok := conn.(sockets.Conn); ok {
		return local.PeerUID(), nil
	}
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return 0, errors.New("not a unix connection")
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	var user *unix.Ucred
	var failed error
	err = raw.Control(func(fd uintptr) { user, failed = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if err := errors.Join(err, failed); err != nil {
		return 0, err
	}
	return user.Uid, nil
}
