package listener

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"warder/internal/http1"
)

// drainTime is how long a stopping server waits for the requests that are on their way.
const drainTime = time.Second

// drainer keeps a stopping server from closing a connection just as a request arrives. Its client could not know whether that request
// was executed. HTTP/2 has GOAWAY for this. In HTTP/1.1, an interim response has the same effect on clients that offer
// [http1.StopWarning]. Other clients can fail at it, so they only get drainTime for a last request.
type drainer struct {
	isDraining atomic.Bool
	conns      sync.Map // the net.Conn below TLS -> *trackedConn, unless it uses HTTP/2
}

type trackedConn struct {
	conn                  *tls.Conn
	wasUsed, wantsWarning atomic.Bool

	mu     sync.Mutex // keeps the interim response out of another response
	isIdle bool
}

// readHello is the server's GetConfigForClient.
func (d *drainer) readHello(hello *tls.ClientHelloInfo) (unchanged *tls.Config, err error) {
	if tracked, isTracked := d.conns.Load(hello.Conn); isTracked {
		tracked.(*trackedConn).wantsWarning.Store(slices.Contains(hello.SupportedProtos, http1.StopWarning))
	}
	return unchanged, nil
}

// track is the server's ConnState.
func (d *drainer) track(accepted net.Conn, state http.ConnState) {
	conn := accepted.(*tls.Conn)
	if state == http.StateNew {
		d.conns.Store(conn.NetConn(), &trackedConn{conn: conn})
		return
	}
	stored, isTracked := d.conns.Load(conn.NetConn())
	if !isTracked {
		return
	}
	tracked := stored.(*trackedConn)
	hasEnded := state == http.StateClosed || state == http.StateHijacked
	if hasEnded || !tracked.wasUsed.Load() && conn.ConnectionState().NegotiatedProtocol == "h2" {
		d.conns.Delete(conn.NetConn())
		return
	}
	tracked.wasUsed.Store(true)
	tracked.mu.Lock()
	tracked.isIdle = state == http.StateIdle
	tracked.mu.Unlock()
	if d.isDraining.Load() {
		tracked.warn()
	}
}

func (c *trackedConn) warn() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isIdle && c.wantsWarning.Load() {
		_, _ = io.WriteString(c.conn, "HTTP/1.1 100 Continue\r\n\r\n") // after an error, the client cannot use the connection either
	}
}

// drain warns the clients of idle connections, and waits at most limit for the requests that can still come. A warning can block until
// its connection is closed.
func (d *drainer) drain(warnings *sync.WaitGroup, limit time.Duration) {
	d.isDraining.Store(true)
	for _, tracked := range d.conns.Range {
		warnings.Go(tracked.(*trackedConn).warn)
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
