package http1

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strconv"
	"time"

	"golang.org/x/net/http/httpguts"
)

// responseWriter is the [http.ResponseWriter] of the fast path. If the handler sets no Content-Length, it sends the body in chunks.
type responseWriter struct {
	conn       net.Conn
	out        *bufio.Writer
	header     http.Header
	isStopping func() bool // reports whether the server shuts down

	wroteHeader bool
	hasDeadline bool
	hasNoBody   bool
	isLast      bool           // the connection closes after this response
	remaining   int64          // bytes of the declared Content-Length that the handler has not written yet
	chunks      io.WriteCloser // nil unless the body is sent in chunks
	err         error          // why the response cannot be sent
}

// Header implements http.ResponseWriter.
func (w *responseWriter) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter. It drops interim responses (status 1xx).
func (w *responseWriter) WriteHeader(status int) {
	if w.wroteHeader || status < http.StatusOK {
		return
	}
	w.wroteHeader = true
	b := appendLine(w.out.AvailableBuffer(), "HTTP/1.1 ", strconv.Itoa(status), " ", http.StatusText(status))
	switch length := parseContentLength(w.header["Content-Length"]); {
	case status == http.StatusNoContent || status == http.StatusNotModified: // these have no body (RFC 9112, section 6.3)
		w.hasNoBody = true
	case length >= 0:
		w.remaining = length
		b = appendLine(b, "Content-Length: ", strconv.FormatInt(length, 10))
	default:
		w.chunks = httputil.NewChunkedWriter(w.out)
		b = appendLine(b, "Transfer-Encoding: chunked")
	}
	if w.isLast = w.isStopping() || httpguts.HeaderValuesContainsToken(w.header["Connection"], "close"); w.isLast {
		b = appendLine(b, "Connection: close")
	}
	if _, ok := w.header["Date"]; !ok {
		b = appendLine(b, "Date: ", time.Now().UTC().Format(http.TimeFormat))
	}
	if b, w.err = appendHeader(b, w.header); w.err == nil {
		_, w.err = w.out.Write(b)
	}
}

// Write implements http.ResponseWriter.
func (w *responseWriter) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	switch {
	case w.err != nil:
		return 0, w.err
	case w.hasNoBody:
		return 0, http.ErrBodyNotAllowed
	case w.chunks != nil:
		return w.chunks.Write(p)
	case int64(len(p)) > w.remaining:
		w.err = http.ErrContentLength
		return 0, w.err
	}
	w.remaining -= int64(len(p))
	return w.out.Write(p)
}

// ReadFrom implements io.ReaderFrom. Without it, io.Copy would allocate 32 KiB for each response.
func (w *responseWriter) ReadFrom(body io.Reader) (int64, error) {
	w.WriteHeader(http.StatusOK)
	size := int64(32 << 10)
	if w.chunks == nil {
		size = max(1, min(size, w.remaining))
	}
	return io.CopyBuffer(struct{ io.Writer }{w}, body, make([]byte, size))
}

// FlushError sends the buffered part of the response. [http.ResponseController] calls it.
func (w *responseWriter) FlushError() error {
	w.WriteHeader(http.StatusOK)
	if w.err != nil {
		return w.err
	}
	return w.out.Flush()
}

// SetReadDeadline has no effect, because the server has already read the request's body.
func (w *responseWriter) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline limits the time for sending this response.
func (w *responseWriter) SetWriteDeadline(deadline time.Time) error {
	w.hasDeadline = true
	return w.conn.SetWriteDeadline(deadline)
}

// finish sends the rest of the response. It reports whether the connection can serve another request.
func (w *responseWriter) finish() (reusable bool) {
	w.WriteHeader(http.StatusOK)
	if w.err == nil && w.chunks != nil {
		_, w.err = w.out.WriteString("0\r\n\r\n") // the last chunk, and no trailers
	}
	if w.FlushError() != nil || w.isLast || w.remaining > 0 {
		return false
	}
	return !w.hasDeadline || w.conn.SetWriteDeadline(time.Time{}) == nil
}
