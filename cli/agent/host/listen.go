package host

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"

	"warder/cli/internal/failure"
)

// ListenLocally listens on a loopback address or on a Unix socket. It refuses other addresses: anyone who reaches the agent could trade.
func (h *Host) ListenLocally(ctx context.Context, flag, address string) (net.Listener, error) {
	hint := "give " + flag + " a loopback address such as 127.0.0.1:8450, or unix:///path"
	network := "tcp"
	if path, found := strings.CutPrefix(address, "unix://"); found {
		network, address = "unix", path
		if conn, err := h.Network.Dial(context.WithoutCancel(ctx), network, path); err == nil {
			_ = conn.Close()
			return nil, failure.New("stop the other agent, or choose another path", "another agent listens on %s", path)
		} else if info, err := os.Lstat(path); err == nil && info.Mode().Type() == os.ModeSocket {
			_ = os.Remove(path) // a stale socket of a killed agent; if the removal fails, so does Listen
		}
	} else {
		host, _, err := net.SplitHostPort(address)
		if ip := net.ParseIP(host); err != nil || host != "localhost" && !ip.IsLoopback() {
			return nil, failure.New(hint, "the agent cannot listen on %q: other machines could use it", address)
		}
	}
	listener, err := h.Network.Listen(network, address)
	if err != nil {
		return nil, failure.New("give "+flag+" an address that is free", "listen: %w", err)
	}
	if network == "unix" { // the agent keeps other users out itself
		if err := os.Chmod(address, 0o666); err != nil { //nolint:gosec // see above
			return nil, errors.Join(failure.New(hint, "listen: %w", err), listener.Close())
		}
	}
	return listener, nil
}
