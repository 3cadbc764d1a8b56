package http1

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
)

// hijackedConn is a connection that can move between net/http and the fast path without losing bytes.
type hijackedConn struct {
	net.Conn
	unread   []byte        // received, but not parsed by the previous owner
	template *http.Request // has the context, remote address and TLS state that all requests on the connection share
}

// NetConn returns the wrapped connection, so that the server can check its socket for a disconnect.
func (c *hijackedConn) NetConn() net.Conn { return c.Conn }

type tlsStateKey struct{}

// hijack takes a request's connection from net/http. The first bytes that the result reads are the request's body.
func hijack(w http.ResponseWriter, r *http.Request) (*hijackedConn, error) {
	conn, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return nil, err
	}
	hijacked, wasReturned := conn.(*hijackedConn)
	if !wasReturned {
		ctx := context.WithValue(context.WithoutCancel(r.Context()), tlsStateKey{}, r.TLS)
		hijacked = &hijackedConn{Conn: conn, template: (&http.Request{RemoteAddr: r.RemoteAddr, TLS: r.TLS}).WithContext(ctx)}
	}
	hijacked.keepUnread(buffers.Reader)
	return hijacked, nil
}

// restoreTLSState sets r.TLS for a connection that was handed back to net/http.
// net/http leaves the field nil, because a hijackedConn is not a *tls.Conn.
func restoreTLSState(r *http.Request) {
	if r.TLS == nil {
		r.TLS, _ = r.Context().Value(tlsStateKey{}).(*tls.ConnectionState)
	}
}

// keepUnread saves the bytes in a reader's buffer for the connection's next owner.
func (c *hijackedConn) keepUnread(reader *bufio.Reader) {
	c.unread = slices.Concat(buffered(reader), c.unread)
}

// Read implements net.Conn.
func (c *hijackedConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// returnTo passes the connection back to net/http. It returns false if the server shuts down.
func (c *hijackedConn) returnTo(server *http.Server) bool {
	listener := &singleListener{conn: c}
	_ = server.Serve(listener) // starts a goroutine for the connection, and returns the error of the second Accept
	return listener.accepted
}

// singleListener is a listener with one connection.
type singleListener struct {
	conn     net.Conn
	accepted bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

func (l *singleListener) Close() error   { return nil }
func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
