package memnet

import (
	"context"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"warder/internal/sockets"
)

// Link is a path through the network of a [Test], which the test can break. It is safe for concurrent use.
type Link struct {
	network sockets.Network

	mu       sync.Mutex
	pipes    []*pipe
	isCut    bool
	repaired chan struct{} // nil unless the link is blocked
}

// NewLink returns a link that works.
func NewLink(t testing.TB) *Link { return &Link{network: From(t, loopback.String())} }

// Dial opens a connection across the link. The address must have no [Route].
func (l *Link) Dial(ctx context.Context, kind, address string) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.repaired != nil && ctx.Err() == nil {
		repaired := l.repaired
		l.mu.Unlock()
		select {
		case <-repaired:
		case <-ctx.Done():
		}
		l.mu.Lock()
	}
	if l.isCut {
		return nil, &net.OpError{Op: "dial", Net: kind, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	opened, err := l.network.Dial(ctx, kind, address)
	if c, ok := opened.(*conn); ok {
		l.pipes = append(l.pipes, c.in, c.out)
	}
	return opened, err
}

// Stall makes the open connections deliver nothing for a time, not even their end. New connections work.
func (l *Link) Stall(duration time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	stalled := l.pipes
	addStalls(stalled, 1)
	time.AfterFunc(duration, func() { addStalls(stalled, -1) })
}

// Block stalls the open connections and all attempts to connect, until [Link.Repair].
func (l *Link) Block() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.repaired == nil {
		l.repaired = make(chan struct{})
		addStalls(l.pipes, 1)
	}
}

// Cut ends the open connections, and refuses new ones until [Link.Repair].
func (l *Link) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.pipes {
		p.change(func() { p.writer.isClosed, p.stalls = true, 0 })
	}
	l.pipes, l.isCut = nil, true
}

// Repair ends [Link.Block] and [Link.Cut].
func (l *Link) Repair() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.repaired != nil {
		close(l.repaired)
		addStalls(l.pipes, -1)
	}
	l.repaired, l.isCut = nil, false
}

func addStalls(pipes []*pipe, count int) {
	for _, p := range pipes {
		p.change(func() { p.stalls = max(0, p.stalls+count) })
	}
}
