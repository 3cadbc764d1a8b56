package listener

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"time"

	"warder/daemon/core/requests/ratelimit"
)

// meteredRequestBody charges a request's headers and body to the memory pool that all requests share. It replaces the
// request's body: if there is too little memory, reading the body returns a ratelimit.OverloadedError.
type meteredRequestBody struct {
	io.ReadCloser // the original body
	writer        http.ResponseWriter

	memory *ratelimit.Pool
	from   netip.Prefix
	used   int64
	full   error
}

// The memory that a request uses beside the bytes of its headers and body, as measured with Go 1.26 on amd64.
const (
	requestSize = 16 << 10 // goroutine stacks and buffers
	headerSize  = 128      // for the name of each header
	valueSize   = 16       // for each value of a header
)

// newMeteredRequestBody counts the memory for the request's headers. body is the request's body, with its limits.
func newMeteredRequestBody(w http.ResponseWriter, r *http.Request, body io.ReadCloser, memory *ratelimit.Pool) *meteredRequestBody {
	b := &meteredRequestBody{ReadCloser: body, writer: w, memory: memory, from: remoteNetwork(r.RemoteAddr)}
	size := requestSize + len(r.RequestURI) + len(r.Host)
	for name, values := range r.Header {
		size += headerSize + len(name)
		for _, value := range values {
			size += valueSize + len(value)
		}
	}
	b.reserveMemory(size)
	return b
}

func (b *meteredRequestBody) reserveMemory(bytes int) {
	if b.full = b.memory.Acquire(b.from, int64(bytes)); b.full == nil {
		b.used += int64(bytes)
	}
}

// release returns the reserved memory to the pool at the end of the request.
func (b *meteredRequestBody) release() {
	b.memory.Release(b.from, b.used)
	b.used = 0
}

type budgetContextKey struct{}

// ReleaseMemory returns the memory of a long poll to the pool, so that it does not crowd out other requests. Its handler must have read
// the body, and must limit the number of such requests itself.
func ReleaseMemory(ctx context.Context) {
	if budget, isStream := ctx.Value(budgetContextKey{}).(*meteredRequestBody); isStream {
		budget.release()
	}
}

// Read implements io.Reader. At the end of the body it removes the read deadline. The server goes on reading to notice when the
// caller disconnects, and would mistake an expired deadline for a disconnect.
func (b *meteredRequestBody) Read(p []byte) (int, error) {
	if b.full != nil {
		return 0, b.full
	}
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		_ = http.NewResponseController(b.writer).SetReadDeadline(time.Time{})
	}
	if n > 0 {
		b.reserveMemory(n)
	}
	if b.full != nil {
		return 0, b.full
	}
	return n, err
}
