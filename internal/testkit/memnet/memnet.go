// Package memnet connects a test's clients and servers without sockets, on which virtual time would stand still.
//
// Give the server the result of [Listen], and let the client call [Listener.Dial].
package memnet

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// Listener accepts the connections of its method Dial.
type Listener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// Listen returns an open listener.
func Listen() *Listener {
	return &Listener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

// Dial waits until the listener accepts a new [Conn]. It has the form of [net.Dialer.DialContext], and ignores the address.
func (l *Listener) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	client, server := &Conn{}, &Conn{}
	server.Conn, client.outgoing = bufferedPipe()
	client.Conn, server.outgoing = bufferedPipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, errors.Join(syscall.ECONNREFUSED, client.Close(), server.Close())
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), client.Close(), server.Close())
	}
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close refuses further connections. Those that are open stay open.
func (l *Listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr returns a placeholder on the loopback interface.
func (*Listener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }

// Conn is one end of a connection. As with TCP, writes are buffered, and each direction can end alone. Close both ends.
type Conn struct {
	net.Conn // the incoming direction
	outgoing net.Conn
}

// Write blocks while the buffer is full.
func (c *Conn) Write(p []byte) (int, error) { return c.outgoing.Write(p) }

// CloseWrite makes the other end read io.EOF after the buffered data.
func (c *Conn) CloseWrite() error { return c.outgoing.Close() }

// Close implements net.Conn.
func (c *Conn) Close() error { return errors.Join(c.Conn.Close(), c.CloseWrite()) }

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.outgoing.SetWriteDeadline(t) }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// The buffer of one direction.
const bufferedPackets, packetBytes = 64, 16 << 10

// bufferedPipe returns one direction of a connection. Its goroutines end when both ends are closed.
func bufferedPipe() (reader, writer net.Conn) {
	writer, source := net.Pipe()
	sink, reader := net.Pipe()
	packets := make(chan []byte, bufferedPackets)
	go func() {
		defer close(packets)
		for buffer := make([]byte, packetBytes); ; {
			size, err := source.Read(buffer)
			if err != nil {
				return
			}
			packets <- bytes.Clone(buffer[:size])
		}
	}()
	go func() {
		defer sink.Close()
		for packet := range packets {
			if _, err := sink.Write(packet); err != nil {
				_ = source.Close() // the reader has left, so further writes fail
			}
		}
	}()
	return reader, writer
}
