package http1

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// fastConn serves the requests of one connection on the fast path.
type fastConn struct {
	server *Server
	conn   *hijackedConn
	reader *bufio.Reader
	writer *bufio.Writer
	ctx    context.Context //nolint:containedctx // the context of all requests on the connection
	cancel context.CancelFunc

	mu   sync.Mutex  // makes sure that interruptIfIdle never interrupts a request that has begun to arrive
	idle atomic.Bool // the connection waits for the next request; set under mu
}

func newFastConn(server *Server, conn *hijackedConn) *fastConn {
	c := &fastConn{server: server, conn: conn, reader: bufio.NewReaderSize(conn, maxSimpleHead), writer: bufio.NewWriter(conn)}
	c.ctx, c.cancel = withDisconnectCheck(conn.template.Context())
	return c
}

// serve answers the first request and all simple ones that follow. It then closes the connection, or returns it to net/http.
func (c *fastConn) serve(first *http.Request) {
	returned := false
	defer func() { // also if the handler panics; net/http recovers
		c.cancel()
		if !returned {
			_ = c.conn.Close() // the client may have closed it already
		}
	}()
	r, header := first.WithContext(c.ctx), http.Header{}
	for c.readBody(r) == nil && c.handle(r, header) && c.waitForRequest() == nil {
		r = c.conn.template.WithContext(c.ctx)
		size := peekRequest(c.reader, r)
		if size == 0 || !c.server.eligible(r) {
			c.conn.keepUnread(c.reader)
			returned = c.conn.returnTo(c.server.Server)
			return
		}
		_, _ = c.reader.Discard(size) // cannot fail for buffered bytes
	}
}

// readBody reads the whole body into memory. It waits at most ReadHeaderTimeout for the body.
func (c *fastConn) readBody(r *http.Request) error {
	r.Body = http.NoBody
	if r.ContentLength == 0 {
		return nil
	}
	body := make([]byte, r.ContentLength)
	if c.reader.Buffered() < len(body) {
		c.setReadDeadline(time.Now().Add(c.server.ReadHeaderTimeout))
	}
	_, err := io.ReadFull(c.reader, body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	return err
}

// handle calls the handler and sends its response. It reports whether the connection can serve another request.
func (c *fastConn) handle(r *http.Request, header http.Header) (reusable bool) {
	defer clear(header) // the next response reuses the map
	c.server.scheduleDisconnectCheck()
	w := &responseWriter{conn: c.conn, out: c.writer, header: header, isStopping: c.server.stopping.Load}
	c.server.handler.ServeHTTP(w, r)
	return w.finish()
}

// waitForRequest waits for the first byte of the next request. It skips empty lines, which some clients send after a body.
func (c *fastConn) waitForRequest() error {
	c.setIdle(true)
	defer c.setIdle(false)
	c.setReadDeadline(time.Now().Add(c.server.IdleTimeout))
	if c.server.stopping.Load() { // the new deadline may have replaced that of interruptIfIdle
		return http.ErrServerClosed
	}
	for range len("\r\n\r\n") {
		if next, err := c.reader.Peek(1); err != nil || next[0] != '\r' && next[0] != '\n' {
			return err
		}
		_, _ = c.reader.Discard(1) // cannot fail for a buffered byte
	}
	return nil
}

func (c *fastConn) setIdle(idle bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.idle.Store(idle)
}

// interruptIfIdle makes waitForRequest fail.
func (c *fastConn) interruptIfIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle.Load() {
		c.setReadDeadline(time.Now())
	}
}

// abort ends the current request and closes the connection.
func (c *fastConn) abort() {
	c.cancel()
	_ = socketOf(c.conn).Close() // the client may have closed it already
}

func (c *fastConn) setReadDeadline(deadline time.Time) {
	_ = c.conn.SetReadDeadline(deadline) // fails only on a closed connection, where reads fail too
}
