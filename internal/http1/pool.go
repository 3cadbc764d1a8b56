package http1

import (
	"slices"
	"sync"
	"time"
)

// maxIdle is the largest number of unused connections that stay open to one host.
const maxIdle = 64

// pool holds the unused connections to one host. It is safe for concurrent use.
type pool struct {
	idleTimeout, spareTimeout time.Duration
	freed                     chan *connection // unbuffered; passes a connection directly to a request that waits for one

	mu     sync.Mutex
	idle   []*connection // the most recently used connection is last; guarded by mu
	closed bool          // guarded by mu
}

// take removes the most recently used connection from the pool. It returns nil if there is none.
func (p *pool) take() *connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.idle) - 1
	if last < 0 {
		return nil
	}
	conn := p.idle[last]
	p.idle = slices.Delete(p.idle, last, last+1)
	conn.idleTimer.Stop()
	return conn
}

// put makes a connection available to other requests. If the pool is full or closed, put closes the connection.
func (p *pool) put(conn *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle) >= maxIdle {
		conn.close()
		return
	}
	select {
	case p.freed <- conn:
		return
	default:
	}
	p.idle = append(p.idle, conn)
	timeout := p.idleTimeout
	if !conn.wasUsed && p.spareTimeout > 0 {
		timeout = p.spareTimeout
	}
	if conn.idleTimer == nil {
		conn.idleTimer = time.AfterFunc(timeout, func() { p.closeIfIdle(conn) })
	} else {
		conn.idleTimer.Reset(timeout)
	}
}

func (p *pool) closeIfIdle(conn *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.idle, conn); i >= 0 {
		p.idle = slices.Delete(p.idle, i, i+1)
		conn.close()
	}
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.idle {
		conn.idleTimer.Stop()
		conn.close()
	}
	p.idle, p.closed = nil, true
}
