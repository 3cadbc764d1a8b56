package ship

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"

	warderv1 "warder/api/warder/v1"
	"warder/internal/sockets"
)

// Conn is a connection to a syslog server.
type Conn interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// Server is a syslog server.
type Server struct {
	Address string          // host:port
	TLS     *tls.Config     // nil for plain TCP
	Network sockets.Network // optional; tests replace it
}

// Dial connects to the server.
func (s Server) Dial(ctx context.Context) (Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	socket, err := s.Network.Dial(ctx, "tcp", s.Address)
	if err != nil {
		return nil, err
	}
	if s.TLS == nil {
		return socket.(Conn), nil
	}
	conn := tls.Client(socket, s.TLS)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = socket.Close() // nothing was sent
		return nil, fmt.Errorf("TLS with %s: %w", s.Address, err)
	}
	return tlsConn{conn, socket}, nil
}

type tlsConn struct {
	*tls.Conn
	socket net.Conn
}

// Close does not wait for a server that reads nothing, as [tls.Conn.Close] does.
func (c tlsConn) Close() error { return c.socket.Close() }

// The priorities of allowed and refused requests: the facility "log audit" with the severities "informational" and "notice" (RFC 5424, section 6.2.1).
const allowedPriority, refusedPriority = 13*8 + 6, 13*8 + 5

// syslogMessage returns a record as a message of RFC 5424.
func syslogMessage(record Record) string {
	r, priority := record.GetRecord(), refusedPriority
	if r.GetDecision() == warderv1.Decision_DECISION_ALLOW {
		priority = allowedPriority
	}
	return fmt.Sprintf("<%d>1 %s %s warder - audit - %s", priority, r.GetTime().AsTime().Format("2006-01-02T15:04:05.000000Z"), r.GetNodeId(), record.JSON)
}
