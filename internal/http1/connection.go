package http1

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"time"
)

// maxHeaderBytes limits the headers of a response, together with all interim responses (status 1xx) before it.
const maxHeaderBytes = 64 << 10

// maxShortBody is the longest body, in bytes, that is written before the response is read.
const maxShortBody = 16 << 10

var (
	errHeaderTooLong    = fmt.Errorf("the response's headers are longer than %d KiB", maxHeaderBytes>>10)
	errUnexpectedStatus = errors.New("the server answered with an unexpected status")
)

// connection is a connection to a server. It serves one request at a time.
type connection struct {
	stream     net.Conn // with TLS, if the connection uses it
	socket     net.Conn // without TLS
	limited    io.LimitedReader
	reader     *bufio.Reader // reads from stream through limited
	writer     *bufio.Writer
	unfinished bool        // the server may still expect the rest of the last request
	wasUsed    bool        // it has carried a request
	idleTimer  *time.Timer // guarded by pool.mu
}

func newConnection(stream net.Conn) *connection {
	c := &connection{stream: stream, socket: socketOf(stream), limited: io.LimitedReader{R: stream, N: math.MaxInt64}, writer: bufio.NewWriter(stream)}
	c.reader = bufio.NewReader(&c.limited)
	return c
}

// socketOf returns the connection below TLS and all other wrappers.
func socketOf(conn net.Conn) net.Conn {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return socketOf(wrapper.NetConn())
	}
	return conn
}

// close closes the socket. It sends no TLS alert, because that write can block.
func (c *connection) close() { _ = c.socket.Close() }

// roundTrip writes a request, and reads the headers of its response.
func (c *connection) roundTrip(request *http.Request) (*http.Response, error) {
	head, err := appendRequestHead(c.writer.AvailableBuffer(), request)
	if err != nil {
		return nil, notSent(request, err)
	}
	// A server may refuse a long request and stop reading it. The write then blocks, so it needs a goroutine of its own.
	written := make(chan error, 1)
	if request.ContentLength > maxShortBody {
		go func() { written <- c.write(head, request) }()
	} else {
		written <- c.write(head, request)
	}
	response, err := c.readFinalResponse(request)
	if err != nil {
		c.close() // ends a blocked write
		if writeErr := <-written; writeErr != nil {
			return nil, fmt.Errorf("write the request: %w; %w", writeErr, err)
		}
		return nil, err
	}
	c.unfinished = len(written) == 0 || <-written != nil
	return response, nil
}

// write sends a request. After a failed write, the server may still have sent an error response. So write allows five seconds to read one.
func (c *connection) write(head []byte, request *http.Request) error {
	err := writeRequest(c.writer, head, request)
	if err != nil {
		_ = c.stream.SetReadDeadline(time.Now().Add(5 * time.Second)) // fails only on a closed connection, where reads fail too
	}
	return err
}

// readFinalResponse reads the headers of the final response. It skips interim responses, such as 100 Continue.
func (c *connection) readFinalResponse(request *http.Request) (*http.Response, error) {
	c.limited.N = maxHeaderBytes
	for {
		response, err := http.ReadResponse(c.reader, request)
		switch {
		case err != nil && c.limited.N == 0:
			return nil, errHeaderTooLong
		case err != nil:
			return nil, fmt.Errorf("read the response: %w", err)
		case response.StatusCode < http.StatusContinue || response.StatusCode == http.StatusSwitchingProtocols:
			return nil, fmt.Errorf("%w: %d", errUnexpectedStatus, response.StatusCode)
		case response.StatusCode >= http.StatusOK:
			c.limited.N = math.MaxInt64
			return response, nil
		}
	}
}

// isReusable reports whether the server has neither closed the connection nor sent anything since its last response.
// The next request would mistake such bytes for its own response.
func (c *connection) isReusable() bool {
	if readable, ok := isReadable(c.socket); readable || !ok {
		// The socket may contain only TLS session tickets. A short read consumes them.
		if !c.isSilentUntil(time.Now().Add(time.Millisecond)) {
			return false
		}
		readable, _ = isReadable(c.socket)
		return !readable
	}
	return c.isSilentUntil(time.Unix(1, 0)) // with a deadline in the past, the read checks only the buffers of bufio and TLS
}

// isSilentUntil reports whether a read times out at the deadline.
func (c *connection) isSilentUntil(deadline time.Time) bool {
	if c.stream.SetReadDeadline(deadline) != nil {
		return false
	}
	_, err := c.reader.Peek(1)
	return errors.Is(err, os.ErrDeadlineExceeded) && c.stream.SetReadDeadline(time.Time{}) == nil
}

// responseBody releases its connection when the caller has read the whole body or closes it.
type responseBody struct {
	io.Reader
	contextErr func() error
	release    func(complete bool)
	err        error // the result of all further reads; not nil after release
}

// Read implements io.Reader.
func (b *responseBody) Read(p []byte) (n int, _ error) {
	if b.err != nil {
		return 0, b.err
	}
	n, b.err = b.Reader.Read(p)
	if errors.Is(b.err, io.EOF) {
		b.release(true)
	} else if b.err != nil {
		b.release(false)
		if err := b.contextErr(); err != nil {
			b.err = err
		}
	}
	return n, b.err
}

// Close implements io.Closer. It does not wait for the rest of the body.
func (b *responseBody) Close() error {
	if b.err == nil {
		b.err = http.ErrBodyReadAfterClose
		b.release(false)
	}
	return nil
}
