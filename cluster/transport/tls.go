package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/internal/http1"
	"warder/internal/sockets"
	"warder/internal/wait"
)

const (
	handshakeTimeout = 5 * time.Second
	keepAlive        = 15 * time.Second
)

// TLS configures the authentication between members. The functions are called for every connection, so a renewed certificate
// needs no restart. They must be safe for concurrent use. Whenever Roots returns another pool, open connections verify their peers again.
type TLS struct {
	Certificate func() *tls.Certificate                       // this node's certificate and key
	Roots       func() *x509.CertPool                         // certificates of the cluster's CA; if it returns nil, all connections are refused
	Admit       func(id string, cert *x509.Certificate) error // an additional check of a node whose certificate is valid, repeated every second; may be nil
	Clock       func() time.Time                              // returns the time at which certificates must be valid; default: time.Now
	// Pinned reports whether cert contains the known key of the member with this ID. The handshake proves that the peer has that key, so
	// the certificate may be expired or from a CA that was replaced. A member can therefore reconnect after a long downtime. Pinned may be
	// nil.
	Pinned func(id string, cert *x509.Certificate) bool
	// RefuseVersion1 refuses connections to and from programs that know only version 1 of the protocols.
	RefuseVersion1 bool
}

// tlsNetwork is a Network over TCP and TLS 1.3.
type tlsNetwork struct {
	listener net.Listener
	dialer   sockets.Dialer
	tls      TLS
	logger   *slog.Logger
	refusals refusalLog
	accepted chan Stream
	running  sync.WaitGroup
	ctx      context.Context //nolint:containedctx // Close cancels it while it holds mu
	cancel   context.CancelFunc

	mu      sync.Mutex           // guards streams
	streams map[*tls.Conn]string // the open connections, with the ID of the member at the other end
}

// Listen returns a network that accepts connections from listener. The network closes listener.
func Listen(listener net.Listener, auth TLS, logger *slog.Logger) (Network, error) {
	return New(listener, nil, auth, logger)
}

// DialFunc has the form of [net.Dialer.DialContext].
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// New is like [Listen]. If dial is not nil, it opens the connections to other members, and the network adds TLS.
func New(listener net.Listener, dial DialFunc, auth TLS, logger *slog.Logger) (Network, error) {
	if auth.Certificate == nil || auth.Roots == nil {
		return nil, errors.New("invalid TLS configuration: Certificate or Roots is missing")
	}
	if auth.Clock == nil {
		auth.Clock = time.Now
	}
	t := &tlsNetwork{listener: listener, tls: auth, logger: logger, refusals: refusalLog{logger: logger}, accepted: make(chan Stream),
		streams: map[*tls.Conn]string{}, dialer: sockets.Network{DialFunc: dial}.Dialer(net.Dialer{Timeout: handshakeTimeout, KeepAlive: keepAlive})}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.running.Go(t.acceptConnections)
	if auth.Admit != nil {
		t.running.Go(t.closeRefusedConnections)
	}
	return t, nil
}

func (t *tlsNetwork) baseConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true}
}

func (t *tlsNetwork) ownCertificate() (*tls.Certificate, error) {
	if cert := t.tls.Certificate(); cert != nil {
		return cert, nil
	}
	return nil, errors.New("this node has no certificate yet")
}

// Dial verifies the other side with verifyPeer. The standard library's verification would require a host name in the certificate.
func (t *tlsNetwork) Dial(ctx context.Context, id, addr string, protocol Protocol) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conf := t.baseConfig()
	conf.InsecureSkipVerify = true // VerifyConnection verifies the certificate
	conf.NextProtos = protocol.alpnNames(t.tls.RefuseVersion1)
	conf.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.ownCertificate() }
	conf.VerifyConnection = func(state tls.ConnectionState) error {
		peer, err := t.tls.verifyPeer(state, x509.ExtKeyUsageServerAuth)
		if err == nil && peer != id {
			err = fmt.Errorf("%w: node %s responds at the address of node %s", ErrPeer, peer, id)
		}
		if err == nil && !slices.Contains(conf.NextProtos, state.NegotiatedProtocol) {
			err = fmt.Errorf("%w: node %s does not support the protocol %s", ErrPeer, id, protocol)
		}
		return err
	}
	conn, err := http1.DialTLS(ctx, t.dialer, "", addr, conf)
	if err != nil {
		return nil, fmt.Errorf("connect to node %s at %s: %w", id, addr, err)
	}
	return t.track(conn.(*tls.Conn), id, x509.ExtKeyUsageServerAuth)
}

func (t *tlsNetwork) acceptConnections() {
	limiter := newHandshakeLimiter()
	for {
		conn, err := t.listener.Accept()
		if err != nil {
			if t.isClosed() || errors.Is(err, net.ErrClosed) {
				return
			}
			t.logger.Warn("cannot accept a connection from a node", "error", err)
			if wait.Sleep(t.ctx, 50*time.Millisecond) != nil { // probably, too many files are open: wait and try again
				return
			}
			continue
		}
		from := conn.RemoteAddr()
		if !limiter.acquire(from) {
			_ = conn.Close()
			continue
		}
		t.running.Go(func() { defer limiter.release(from); t.handshake(conn) })
	}
}

func (t *tlsNetwork) handshake(raw net.Conn) {
	var peer string
	conf := t.baseConfig()
	conf.ClientAuth = tls.RequireAnyClientCert // VerifyConnection verifies the certificate
	raftNames, forwardNames := Raft.alpnNames(t.tls.RefuseVersion1), Forward.alpnNames(t.tls.RefuseVersion1)
	conf.NextProtos = slices.Concat(raftNames, forwardNames)
	conf.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return t.ownCertificate() }
	conf.VerifyConnection = func(state tls.ConnectionState) (err error) {
		peer, err = t.tls.verifyPeer(state, x509.ExtKeyUsageClientAuth)
		return err
	}
	conn := tls.Server(raw, conf)
	ctx, cancel := context.WithTimeout(t.ctx, handshakeTimeout)
	defer cancel()
	if err := conn.HandshakeContext(ctx); err != nil {
		t.refusals.logRefusal(raw.RemoteAddr(), err)
		_ = raw.Close()
		return
	}
	protocol := Raft
	if name := conn.ConnectionState().NegotiatedProtocol; slices.Contains(forwardNames, name) {
		protocol = Forward
	} else if !slices.Contains(raftNames, name) {
		_ = conn.Close()
		return
	}
	tracked, err := t.track(conn, peer, x509.ExtKeyUsageClientAuth)
	if err != nil {
		return
	}
	select {
	case t.accepted <- Stream{Conn: tracked, Peer: peer, Protocol: protocol}:
	case <-t.ctx.Done():
	}
}

func (t *tlsNetwork) Accept() (Stream, error) {
	select {
	case stream := <-t.accepted:
		return stream, nil
	case <-t.ctx.Done():
		return Stream{}, ErrClosed
	}
}

func (t *tlsNetwork) Disconnect(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for conn, peer := range t.streams {
		if peer == id {
			closeNow(conn)
		}
	}
}

// Close cancels running handshakes and waits for them.
func (t *tlsNetwork) Close() error {
	t.mu.Lock()
	if t.isClosed() {
		t.mu.Unlock()
		return nil
	}
	t.cancel()
	err := t.listener.Close()
	for conn := range t.streams {
		closeNow(conn)
	}
	t.mu.Unlock()
	t.running.Wait()
	return err
}

func (t *tlsNetwork) isClosed() bool { return t.ctx.Err() != nil }

// track adds conn to t.streams until it is closed.
func (t *tlsNetwork) track(conn *tls.Conn, peer string, usage x509.ExtKeyUsage) (net.Conn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed() {
		closeNow(conn)
		return nil, ErrClosed
	}
	t.streams[conn] = peer
	return &trackedConn{Conn: conn, auth: &t.tls, chain: conn.ConnectionState().PeerCertificates, usage: usage, forget: func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.streams, conn)
	}}, nil
}

// closeNow closes the TCP connection. tls.Conn.Close would first send an alert, which can block if the other side does not
// respond.
func closeNow(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	_ = conn.Close()
}

// trackedConn is a connection that removes itself from tlsNetwork.streams when it is closed. It carries no more data once the
// peer's CA is no longer trusted.
type trackedConn struct {
	net.Conn
	forget func()
	auth   *TLS
	chain  []*x509.Certificate // the peer's
	usage  x509.ExtKeyUsage
	roots  atomic.Pointer[x509.CertPool] // the roots with which checkTrust last verified the chain
}

func (c *trackedConn) Read(p []byte) (int, error) {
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

// checkTrust verifies the peer's chain again if the roots have changed. If that fails, it closes the connection.
func (c *trackedConn) checkTrust() error {
	roots := c.auth.Roots()
	if roots == c.roots.Load() {
		return nil
	}
	if err := c.auth.verifyChain(c.chain, roots, c.usage); err != nil {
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
