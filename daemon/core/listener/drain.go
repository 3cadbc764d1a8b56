package listener

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// drainTime is how long a stopping server waits for the requests that are on their way.
const drainTime = time.Second

// drainer keeps a stopping server from closing a connection just as a request arrives. Its client could not know whether that request
// was executed. HTTP/2 has GOAWAY for this. In HTTP/1.1, an interim response has the same effect: a client skips it if it has
// sent a request (RFC 9110, section 15.2), and otherwise does not use the connection again.
type drainer struct {
	isDraining atomic.Bool
	conns      sync.Map // *tls.Conn -> *trackedConn, unless it uses HTTP/2
}

type trackedConn struct {
	wasUsed atomic.Bool

	mu     sync.Mutex // keeps the interim response out of another response
	isIdle bool
}

// track is the server's ConnState.
func (d *drainer) track(conn net.Conn, state http.ConnState) {
	if state == http.StateNew {
		d.conns.Store(conn, &trackedConn{})
		return
	}
	stored, isTracked := d.conns.Load(conn)
	if !isTracked {
		return
	}
	if state == http.StateClosed || state == http.StateHijacked || conn.(*tls.Conn).ConnectionState().NegotiatedProtocol == "h2" {
		d.conns.Delete(conn)
		return
	}
	tracked := stored.(*trackedConn)
	tracked.wasUsed.Store(true)
	tracked.mu.Lock()
	tracked.isIdle = state == http.StateIdle
	tracked.mu.Unlock()
	if d.isDraining.Load() {
		tracked.warn(conn)
	}
}

func (c *trackedConn) warn(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isIdle {
		_, _ = io.WriteString(conn, "HTTP/1.1 100 Continue\r\n\r\n") // after an error, the client cannot use the connection either
	}
}

// drain warns the clients of idle connections, and waits at most limit for the requests that can still come. A warning can block until
// its connection is closed.
func (d *drainer) drain(warnings *sync.WaitGroup, limit time.Duration) {
	d.isDraining.Store(true)
	for conn, tracked := range d.conns.Range {
		warnings.Go(func() { tracked.(*trackedConn).warn(conn.(net.Conn)) })
	}
	for began := time.Now(); time.Since(began) < limit && d.expectsRequest(time.Since(began)); {
		time.Sleep(drainTime / 20)
	}
}

// expectsRequest reports whether a request can still come. A connection gets no warning before its first request, because its protocol
// may not be known yet.
func (d *drainer) expectsRequest(sinceWarnings time.Duration) bool {
	for _, tracked := range d.conns.Range {
		if sinceWarnings < drainTime || !tracked.(*trackedConn).wasUsed.Load() {
			return true
		}
	}
	return false
}
