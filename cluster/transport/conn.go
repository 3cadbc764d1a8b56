package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"sync"
	"sync/atomic"
)

// trackedConn is a connection that removes itself from tlsNetwork.streams when it is closed. It carries no more data once the
// peer's CA is no longer trusted, or once the peer lacks a proof that it needs.
type trackedConn struct {
	net.Conn
	forget   func()
	auth     *TLS
	state    tls.ConnectionState
	peer     string // the ID of the member at the other end
	protocol Protocol
	isDialer bool                          // this side has opened the connection
	roots    atomic.Pointer[x509.CertPool] // the roots with which checkTrust last verified the chain

	awaitGreeting func() error // calls readGreeting once
	hasPeerProof  atomic.Bool
	owesProof     bool // this side's greeting had no proof
}

func (t *tlsNetwork) newConn(secure *tls.Conn, peer string, protocol Protocol, isDialer bool) *trackedConn {
	conn := &trackedConn{Conn: secure, auth: &t.tls, state: secure.ConnectionState(), peer: peer, protocol: protocol, isDialer: isDialer}
	conn.awaitGreeting = sync.OnceValue(conn.readGreeting)
	conn.forget = func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.streams, conn)
	}
	return conn
}

// greetAndTrack sends this side's greeting, and adds conn to t.streams until it is closed.
func (t *tlsNetwork) greetAndTrack(conn *trackedConn) error {
	if err := conn.sendGreeting(0); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed() {
		return ErrClosed
	}
	if conn.owesProof && t.tls.canProve() { // reconnectWithProof may have missed the connection
		return errors.New("this node has just got its proof, and needs a new connection")
	}
	t.streams[conn] = true
	return nil
}

func (c *trackedConn) Read(p []byte) (int, error) {
	if err := c.awaitGreeting(); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if untrusted := c.checkTrust(); untrusted != nil { // after the read, because the roots may change while it waits
		return 0, untrusted
	}
	return n, err
}

func (c *trackedConn) Write(p []byte) (int, error) {
	if err := c.checkTrust(); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// checkTrust checks the peer's proof, and verifies its chain again if the roots have changed. If that fails, it closes the connection.
func (c *trackedConn) checkTrust() error {
	if err := c.checkProof(); err != nil {
		closeNow(c.Conn)
		return err
	}
	roots := c.auth.Roots()
	if roots == c.roots.Load() {
		return nil
	}
	usage := x509.ExtKeyUsageClientAuth
	if c.isDialer {
		usage = x509.ExtKeyUsageServerAuth
	}
	if err := c.auth.verifyChain(c.state.PeerCertificates, roots, usage); err != nil {
		closeNow(c.Conn)
		return err
	}
	c.roots.Store(roots)
	return nil
}

func (c *trackedConn) Close() error {
	c.forget()
	return c.Conn.Close()
}

// closeNow closes the TCP connection. tls.Conn.Close would first send an alert, which can block if the other side does not
// respond.
func closeNow(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	_ = conn.Close()
}
