package transport

import (
	"maps"
	"time"

	"warder/internal/wait"
)

// admitInterval is the time between two calls of TLS.Admit for an open connection.
const admitInterval = time.Second

// closeRefusedConnections closes the connections that TLS.Admit no longer accepts, until the network is closed. A node that has just
// started does not know the members yet. An intruder who connects in that moment must not keep the connection.
func (t *tlsNetwork) closeRefusedConnections() {
	for wait.Sleep(t.ctx, wait.UntilTick(admitInterval)) == nil {
		t.closeIf(func(conn *trackedConn) bool { return t.tls.Admit(conn.peer, conn.state.PeerCertificates[0]) != nil })
	}
}

// closeIf closes the open connections for which the condition holds.
func (t *tlsNetwork) closeIf(condition func(*trackedConn) bool) {
	t.mu.Lock()
	open := maps.Clone(t.streams) // the condition may wait for the disk
	t.mu.Unlock()
	for conn := range open {
		if condition(conn) {
			closeNow(conn.Conn)
		}
	}
}
