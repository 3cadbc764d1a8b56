package listener

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"warder/internal/sockets"
	"warder/internal/unixpeer"
)

// maxSocketPath is the longest path of a Unix socket, in bytes (unix(7), sockaddr_un without the terminating zero).
const maxSocketPath = 107

// listenSocket opens the Unix socket with mode 0600. It replaces a socket that a dead process left.
func listenSocket(network sockets.Network, path string, logger *slog.Logger) (net.Listener, error) {
	if len(path) > maxSocketPath {
		return nil, fmt.Errorf("unix socket %s: the path has %d bytes, but only %d are allowed: choose a shorter data directory", path, len(path), maxSocketPath)
	}
	if err := removeDeadSocket(network, path); err != nil {
		return nil, err
	}
	listener, err := network.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("listen on the unix socket: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(fmt.Errorf("unix socket: %w", err), listener.Close())
	}
	return &ownerOnlyListener{listener, logger}, nil
}

// removeDeadSocket removes a socket that no process listens on. It removes nothing else.
func removeDeadSocket(network sockets.Network, path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("unix socket: %w", err)
	}
	if info.Mode().Type() != fs.ModeSocket {
		return fmt.Errorf("unix socket: %s exists and is not a socket: move it away", path)
	}
	conn, err := network.Dialer(net.Dialer{Timeout: time.Second}).DialContext(context.Background(), "unix", path)
	if err == nil {
		return errors.Join(fmt.Errorf("unix socket: another process listens on %s: stop it first", path), conn.Close())
	}
	if !errors.Is(err, unix.ECONNREFUSED) {
		return fmt.Errorf("unix socket: %w", err)
	}
	return os.Remove(path)
}

// ownerOnlyListener accepts connections of root and of the daemon's own user, and closes all others.
type ownerOnlyListener struct {
	net.Listener
	logger *slog.Logger
}

// Accept implements net.Listener.
func (l *ownerOnlyListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		uid, err := unixpeer.UID(conn)
		if err == nil && (uid == 0 || int(uid) == os.Geteuid()) {
			return conn, nil
		}
		l.logger.Warn("unix socket: connection refused: only root and the daemon's own user may connect", "uid", uid, "error", err)
		_ = conn.Close() // nothing was written, so the error does not matter
	}
}
