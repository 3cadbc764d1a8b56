// Package sockets is where nodes and clients listen and dial. Tests replace the operating system's network here.
package sockets

import (
	"context"
	"errors"
	"net"
	"net/netip"
)

// DialFunc has the form of [net.Dialer.DialContext].
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Network opens TCP and Unix sockets. The zero value uses those of the operating system.
type Network struct {
	ListenFunc func(network, address string) (net.Listener, error) // replaces net.Listen
	DialFunc   DialFunc                                            // replaces net.Dialer.DialContext
}

// Listen is like [net.Listen].
func (n Network) Listen(network, address string) (net.Listener, error) {
	if n.ListenFunc == nil {
		return net.Listen(network, address)
	}
	return n.ListenFunc(network, address)
}

// Dial connects with the default settings.
func (n Network) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return Dialer{Network: n}.DialContext(ctx, network, address)
}

// Dialer returns a dialer with other settings.
func (n Network) Dialer(settings net.Dialer) Dialer { return Dialer{n, settings} }

// Dialer connects through a network.
type Dialer struct {
	Network Network
	// With a Network.DialFunc, only Timeout and Control apply. Control can then check the address, but gets a nil socket.
	Settings net.Dialer
}

// DialContext is a [DialFunc].
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if d.Network.DialFunc == nil {
		return d.Settings.DialContext(ctx, network, address)
	}
	if d.Settings.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.Settings.Timeout)
		defer cancel()
	}
	if _, err := netip.ParseAddrPort(address); err == nil {
		if err := d.check(network, address); err != nil {
			return nil, err
		}
	}
	conn, err := d.Network.DialFunc(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if err := d.check(network, conn.RemoteAddr().String()); err != nil { // only DialFunc knows the address of a name
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func (d Dialer) check(network, address string) error {
	if d.Settings.Control == nil {
		return nil
	}
	if err := d.Settings.Control(network, address, nil); err != nil {
		return &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return nil
}

// Conn is a connection of a replaced network. Its methods replace the system calls on a socket.
type Conn interface {
	// PeerUID returns the user at the other end.
	PeerUID() uint32
	// Poll reports whether a read would return at once, and whether the other end is closed.
	Poll() (isReadable, isClosedByPeer bool)
}
