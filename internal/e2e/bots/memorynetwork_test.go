package bots_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"
)

// memoryNetwork carries connections in virtual time, with buffers like those of TCP. A test can stall or cut them.
type memoryNetwork struct {
	mu     sync.Mutex // guards the fields below, and stalledUntil of each link
	links  []*memoryLink
	isDown bool
}

type memoryLink struct {
	stalledUntil time.Time
	cut          context.CancelFunc
}

func newMemoryNetwork(t *testing.T) *memoryNetwork {
	n := &memoryNetwork{}
	t.Cleanup(func() { n.setDown(true) })
	return n
}

// to returns a dialer whose connections cross the network.
func (n *memoryNetwork) to(dial dialFunc) dialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.isDown {
			return nil, errors.New("connection refused")
		}
		far, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		client, near := net.Pipe()
		alive, cut := context.WithCancel(context.Background())
		context.AfterFunc(alive, func() { near.Close(); far.Close() })
		link := &memoryLink{cut: cut}
		n.links = append(n.links, link)
		go n.carry(alive, link, near, far)
		go n.carry(alive, link, far, near)
		return client, nil
	}
}

// carry copies one direction of a link. The end of the connection waits behind the data.
func (n *memoryNetwork) carry(alive context.Context, link *memoryLink, from, to net.Conn) {
	packets := make(chan []byte, 1024)
	go func() {
		defer close(packets)
		for buffer := make([]byte, 4096); ; {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			packets <- append([]byte(nil), buffer[:size]...)
		}
	}()
	defer link.cut()
	for isOpen := true; isOpen; {
		var packet []byte
		packet, isOpen = <-packets
		n.mu.Lock()
		stall := time.Until(link.stalledUntil)
		n.mu.Unlock()
		select {
		case <-time.After(stall):
		case <-alive.Done():
		}
		if isOpen {
			to.Write(packet)
		}
	}
}

// stall makes the open connections deliver nothing for a time. New ones work.
func (n *memoryNetwork) stall(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, link := range n.links {
		link.stalledUntil = time.Now().Add(d)
	}
}

// setDown ends the open connections, and says whether new ones are refused.
func (n *memoryNetwork) setDown(isDown bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, link := range n.links {
		link.cut()
	}
	n.links, n.isDown = nil, isDown
}

// memoryListener accepts the connections of its method dial.
type memoryListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newMemoryListener() *memoryListener {
	return &memoryListener{conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *memoryListener) dial(context.Context, string) (net.Conn, error) {
	client, server := net.Pipe()
	select {
	case l.conns <- server:
		return client, nil
	case <-l.closed:
		return nil, errors.New("connection refused")
	}
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memoryListener) Close() error { l.once.Do(func() { close(l.closed) }); return nil }

func (*memoryListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8450} }
