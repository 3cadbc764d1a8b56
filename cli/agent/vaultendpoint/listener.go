package vaultendpoint

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"

	"warder/internal/connlimit"
)

// Limits of open connections. Behind a balancer that does not name its clients, or behind NAT, one address has many programs.
const (
	maxConnections           = 16384
	maxConnectionsPerAddress = 4096
)

var errTooManyConnections = errors.New("too many connections")

// clientListener finds out the address of each client, and limits the connections by it.
type clientListener struct {
	net.Listener
	balancers []netip.Prefix
	open      *connlimit.Limiter
}

func newClientListener(inner net.Listener, balancers []netip.Prefix) net.Listener {
	return &clientListener{inner, balancers, connlimit.New(maxConnections, maxConnectionsPerAddress)}
}

// Accept implements net.Listener.
func (l *clientListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &clientConn{Conn: conn}
	c.admit = sync.OnceValue(func() error { return l.admit(c) })
	return c, nil
}

// admit may wait for a balancer's header, so it runs in the connection's own goroutine.
func (l *clientListener) admit(c *clientConn) error {
	c.client = c.Conn.RemoteAddr()
	if slices.ContainsFunc(l.balancers, func(network netip.Prefix) bool { return network.Contains(addressOf(c.client)) }) {
		if err := c.readProxyHeader(); err != nil {
			return err
		}
	}
	if c.slot = l.open.Admit(namedConn{c.Conn, c.client}); c.slot == nil {
		return errTooManyConnections
	}
	return nil
}

// namedConn is a connection with the address of its client.
type namedConn struct {
	net.Conn
	client net.Addr
}

func (c namedConn) RemoteAddr() net.Addr { return c.client }

// clientConn is a client's connection. admit sets the fields below it.
type clientConn struct {
	net.Conn
	admit func() error

	client   net.Addr
	buffered *bufio.Reader // nil unless a header was read
	slot     *connlimit.Slot
}

// readProxyHeader reads a header of the PROXY protocol, in version 1 or 2. That of a balancer's own check names no client.
func (c *clientConn) readProxyHeader() error {
	if err := c.SetReadDeadline(time.Now().Add(headerTimeout)); err != nil {
		return err
	}
	c.buffered = bufio.NewReader(c.Conn)
	header, err := proxyproto.Read(c.buffered)
	if err != nil {
		return err
	}
	if source, _, isTCP := header.TCPAddrs(); isTCP && header.Command.IsProxy() {
		c.client = source
	}
	return c.SetReadDeadline(time.Time{})
}

// RemoteAddr implements net.Conn. net/http calls it before it sets its own deadlines.
func (c *clientConn) RemoteAddr() net.Addr {
	_ = c.admit() // Read returns the error
	return c.client
}

// Read implements net.Conn.
func (c *clientConn) Read(into []byte) (int, error) {
	if err := c.admit(); err != nil {
		return 0, &net.OpError{Op: "read", Err: err} // net/http then closes the connection without a response
	}
	if c.buffered != nil {
		return c.buffered.Read(into)
	}
	return c.Conn.Read(into)
}

// Close implements net.Conn.
func (c *clientConn) Close() error {
	err := c.Conn.Close() // first, so that admit does not wait
	if c.admit() == nil {
		c.slot.Release()
	}
	return err
}

func addressOf(remote net.Addr) netip.Addr {
	parsed, _ := netip.ParseAddrPort(remote.String()) // zero for other kinds of addresses
	return parsed.Addr().Unmap().WithZone("")
}

type connKey struct{}

// withClientConn is for [http.Server.ConnContext].
func withClientConn(ctx context.Context, conn net.Conn) context.Context {
	if secure, isSecure := conn.(interface{ NetConn() net.Conn }); isSecure {
		conn = secure.NetConn()
	}
	return context.WithValue(ctx, connKey{}, conn)
}

func connOf(ctx context.Context) *clientConn { return ctx.Value(connKey{}).(*clientConn) }

// clientAddress returns where a request comes from.
func clientAddress(ctx context.Context) netip.Addr { return addressOf(connOf(ctx).client) }

// markAuthenticated keeps a request's connection from giving way to those of strangers.
func markAuthenticated(ctx context.Context) {
	if slot := connOf(ctx).slot; slot != nil { // the requests of a check have no connection
		connlimit.MarkAuthenticated(connlimit.WithSlot(ctx, slot))
	}
}
