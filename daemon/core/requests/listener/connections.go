package listener

import (
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"

	"warder/internal/connlimit"
)

// remoteNetwork returns the IP prefix whose limits apply to a remote ip:port. It returns the zero value for the Unix socket.
func remoteNetwork(address string) netip.Prefix {
	remote, _ := netip.ParseAddrPort(address)
	return connlimit.ClientSubnet(remote.Addr())
}

// limitedListener closes new connections while too many are open, and none gives way.
type limitedListener struct {
	net.Listener
	open   *connlimit.Limiter
	logger *slog.Logger
}

// Accept implements net.Listener.
func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if slot := l.open.Admit(conn); slot != nil {
			return &countedConn{Conn: conn, slot: slot}, nil
		}
		l.logger.Debug("connection refused, because too many are open", "from", conn.RemoteAddr())
		_ = conn.Close() // nothing was written, so the error does not matter
	}
}

// countedConn is a connection that counts against the connection limit until it is closed.
type countedConn struct {
	net.Conn
	slot *connlimit.Slot
}

// NetConn returns the wrapped connection, so that the server can check its socket for a disconnect.
func (c *countedConn) NetConn() net.Conn { return c.Conn }

// Close implements net.Conn.
func (c *countedConn) Close() error {
	c.slot.Release()
	return c.Conn.Close()
}

// connStartContextKey is the context key of the time at which a connection began.
type connStartContextKey struct{}

// shouldReconnect reports whether the client should connect again. A client presents a renewed certificate only on a new connection, and
// renews it when a third of its validity period is left. So no connection outlives its certificate if each is closed after a
// twelfth of that period.
func shouldReconnect(r *http.Request, now time.Time) bool {
	start, ok := r.Context().Value(connStartContextKey{}).(time.Time)
	if !ok || r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return false
	}
	certificate := r.TLS.PeerCertificates[0]
	return now.After(certificate.NotAfter) || now.Sub(start) > certificate.NotAfter.Sub(certificate.NotBefore)/12
}

// isUntrusted reports whether the request has a client certificate for which Config.Untrusted is true.
func (s *Server) isUntrusted(r *http.Request) bool {
	return s.cfg.Untrusted != nil && r.TLS != nil && len(r.TLS.PeerCertificates) > 0 && s.cfg.Untrusted(r.TLS.PeerCertificates[0])
}
