package clustertest

import (
	"io"
	"net"
	"os"
	"sync"
	"time"
)

const pipeSize = 1 << 20 // bytes; a write blocks while more are waiting to be read

// Indexes of a pipe's deadlines.
const (
	reads = iota
	writes
)

// pipe is one direction of a stream.
type pipe struct {
	mu       sync.Mutex // guards all below
	changed  *sync.Cond
	data     []byte
	closed   bool
	ended    chan struct{} // closed when the pipe is closed
	lostData bool          // a write was dropped, so all later writes are dropped too
	deadline [2]time.Time  // indexed by reads and writes
	timer    [2]*time.Timer
}

func newPipe() *pipe {
	p := &pipe{ended: make(chan struct{})}
	p.changed = sync.NewCond(&p.mu)
	return p
}

func (p *pipe) read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.data) == 0 {
		switch {
		case p.closed:
			return 0, io.EOF
		case p.deadlinePassed(reads):
			return 0, os.ErrDeadlineExceeded
		}
		p.changed.Wait()
	}
	n := copy(b, p.data)
	p.data = p.data[n:]
	p.changed.Broadcast()
	return n, nil
}

func (p *pipe) write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.data) > pipeSize && !p.closed && !p.deadlinePassed(writes) {
		p.changed.Wait()
	}
	switch {
	case p.closed:
		return 0, net.ErrClosed
	case p.deadlinePassed(writes):
		return 0, os.ErrDeadlineExceeded
	}
	p.data = append(p.data, b...)
	p.changed.Broadcast()
	return len(b), nil
}

func (p *pipe) loseData() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lostData = true
}

func (p *pipe) hasLostData() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lostData
}

func (p *pipe) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return
	}
	p.closed = true
	close(p.ended)
	for _, timer := range p.timer {
		if timer != nil {
			timer.Stop()
		}
	}
	p.changed.Broadcast()
}

func (p *pipe) deadlinePassed(direction int) bool {
	return !p.deadline[direction].IsZero() && !time.Now().Before(p.deadline[direction])
}

func (p *pipe) setDeadline(direction int, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deadline[direction] = at
	if p.timer[direction] != nil {
		p.timer[direction].Stop()
	}
	if !at.IsZero() && !p.closed {
		p.timer[direction] = time.AfterFunc(time.Until(at), func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.changed.Broadcast()
		})
	}
	p.changed.Broadcast()
}

// conn is one end of a stream. If data is written while the connection is blocked, this data and everything after it are lost.
type conn struct {
	network  *Network
	from, to string
	in, out  *pipe
}

var _ net.Conn = (*conn)(nil)

func (c *conn) Read(b []byte) (int, error) { return c.in.read(b) }

func (c *conn) Write(b []byte) (int, error) {
	if wait := c.network.delay(c.to, len(b)); wait > 0 {
		select { // virtual time stops at the end of a test, after the streams were closed
		case <-time.After(wait):
		case <-c.out.ended:
		}
	}
	if c.network.isBlocked(c.from, c.to) || c.network.isTooLarge(c.from, len(b)) {
		c.out.loseData()
	}
	if c.out.hasLostData() {
		return len(b), nil
	}
	return c.out.write(b)
}

func (c *conn) Close() error {
	c.network.untrackConn(c)
	c.in.close()
	c.out.close()
	return nil
}

func (c *conn) LocalAddr() net.Addr                 { return memoryAddr(c.from) }
func (c *conn) RemoteAddr() net.Addr                { return memoryAddr(c.to) }
func (c *conn) SetReadDeadline(at time.Time) error  { c.in.setDeadline(reads, at); return nil }
func (c *conn) SetWriteDeadline(at time.Time) error { c.out.setDeadline(writes, at); return nil }
func (c *conn) SetDeadline(at time.Time) error {
	c.in.setDeadline(reads, at)
	c.out.setDeadline(writes, at)
	return nil
}

type memoryAddr string

func (memoryAddr) Network() string  { return "memory" }
func (p memoryAddr) String() string { return string(p) }
