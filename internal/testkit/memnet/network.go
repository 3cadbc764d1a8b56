package memnet

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"warder/internal/sockets"
)

var loopback = netip.MustParseAddr("127.0.0.1")

// Linux's defaults for the ports that it chooses, and for the connections that wait for Accept.
const firstPort, ports, backlog = 32768, 28232, 4096

// network has TCP and Unix sockets, and returns the same errors as package net. A listener may have any IP address.
type network struct {
	mu        sync.Mutex
	hosts     map[string]netip.Addr
	routes    map[string]sockets.DialFunc
	listeners map[string]*listener // by address
	conns     map[*conn]bool       // the open ones
	usedPorts int
	latency   time.Duration
}

func newNetwork() *network {
	return &network{
		hosts: map[string]netip.Addr{"localhost": loopback, "": netip.IPv4Unspecified()}, routes: map[string]sockets.DialFunc{},
		listeners: map[string]*listener{}, conns: map[*conn]bool{},
	}
}

// resolve replaces port 0 with a new port. The caller holds mu.
func (n *network) resolve(kind, address string) (net.Addr, error) {
	if kind == "unix" {
		path, err := filepath.Abs(address)
		return &net.UnixAddr{Net: kind, Name: path}, err
	}
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, &net.AddrError{Err: "invalid port", Addr: portText}
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		ip = n.hosts[host]
	}
	if !ip.IsValid() {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	return &net.TCPAddr{IP: ip.AsSlice(), Port: cmp.Or(int(port), n.newPort())}, nil
}

func (n *network) newPort() int {
	n.usedPorts++
	return firstPort + n.usedPorts%ports
}

func (n *network) listen(kind, address string) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	addr, err := n.resolve(kind, address)
	if err == nil {
		err = os.NewSyscallError("bind", n.bind(addr))
	}
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: kind, Addr: addr, Err: err}
	}
	l := &listener{network: n, addr: addr, waiting: make(chan *conn, backlog)}
	n.listeners[addr.String()] = l
	return l, nil
}

// bind creates the file of a Unix socket, because programs look for it and change its mode.
func (n *network) bind(addr net.Addr) error {
	if addr.Network() != "unix" {
		if n.listenerAt(addr) != nil {
			return syscall.EADDRINUSE
		}
		return nil
	}
	err := syscall.Mknod(addr.String(), syscall.S_IFSOCK|0o777, 0)
	if os.IsExist(err) {
		return syscall.EADDRINUSE
	}
	return err
}

func (n *network) listenerAt(addr net.Addr) *listener {
	_, port, _ := net.SplitHostPort(addr.String())
	return cmp.Or(n.listeners[addr.String()], n.listeners["0.0.0.0:"+port], n.listeners["[::]:"+port])
}

func (n *network) dialFrom(source netip.Addr) sockets.DialFunc {
	return func(ctx context.Context, kind, address string) (net.Conn, error) {
		n.mu.Lock()
		if route := n.routes[address]; route != nil {
			n.mu.Unlock()
			return route(ctx, kind, address)
		}
		defer n.mu.Unlock()
		addr, err := n.resolve(kind, address)
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: kind, Err: err}
		}
		client, err := n.connect(source, addr)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: kind, Addr: addr, Err: os.NewSyscallError("connect", err)}
		}
		return client, nil
	}
}

func (n *network) connect(source netip.Addr, to net.Addr) (*conn, error) {
	from := net.Addr(&net.TCPAddr{IP: source.AsSlice(), Port: n.newPort()})
	if to.Network() == "unix" {
		from = &net.UnixAddr{Net: "unix", Name: "@"}
		if err := syscall.Stat(to.String(), new(syscall.Stat_t)); err != nil {
			return nil, err
		}
	}
	l := n.listenerAt(to)
	if l == nil || len(l.waiting) == backlog {
		return nil, syscall.ECONNREFUSED
	}
	up, down := newPipe(n.latency), newPipe(n.latency)
	client := &conn{network: n, local: from, remote: to, in: down, out: up}
	server := &conn{network: n, local: to, remote: from, in: up, out: down}
	n.conns[client], n.conns[server] = true, true
	l.waiting <- server
	return client, nil
}

// close closes all that is still open, as the end of a process would.
func (n *network) close() {
	n.mu.Lock()
	listeners, conns := maps.Clone(n.listeners), maps.Clone(n.conns)
	n.mu.Unlock()
	for _, l := range listeners {
		_ = l.Close()
	}
	for c := range conns {
		_ = c.Close()
	}
}

type listener struct {
	network  *network
	addr     net.Addr
	waiting  chan *conn
	isClosed bool // guarded by network.mu
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Accept() (net.Conn, error) {
	if c, isOpen := <-l.waiting; isOpen {
		return c, nil
	}
	return nil, net.ErrClosed
}

// Close ends the connections that were not accepted. The others stay open.
func (l *listener) Close() error {
	l.network.mu.Lock()
	if l.isClosed {
		l.network.mu.Unlock()
		return net.ErrClosed
	}
	l.isClosed = true
	delete(l.network.listeners, l.addr.String())
	if l.addr.Network() == "unix" {
		_ = os.Remove(l.addr.String()) // package net also ignores this error
	}
	close(l.waiting)
	l.network.mu.Unlock()
	for c := range l.waiting {
		_ = c.Close()
	}
	return nil
}
