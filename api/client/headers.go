package client

import (
	"context"
	"net/http"
)

// The headers that a context can ask for.
const (
	consistencyHeader = "Warder-Consistency"
	consumerHeader    = "Warder-Consumer"
	servedHeader      = "Warder-Served"
	sessionHeader     = "Warder-Session"
	// inlineTokenHeader asks a node to decide about a token and about a read with it, in one request.
	inlineTokenHeader = "Warder-Inline-Token"
)

type headerKey struct{}

// contextHeader is a header for all calls with a context.
type contextHeader struct {
	name, value string
	earlier     *contextHeader // of the parent context, or nil
}

// withHeader returns a context whose calls have a header. It replaces an earlier value of that header.
func withHeader(ctx context.Context, name, value string) context.Context {
	return context.WithValue(ctx, headerKey{}, &contextHeader{name, value, headersOf(ctx)})
}

// headersOf returns nil if the context has no header.
func headersOf(ctx context.Context) *contextHeader {
	last, _ := ctx.Value(headerKey{}).(*contextHeader)
	return last
}

// addTo sets the header and the earlier ones. h may be nil.
func (h *contextHeader) addTo(header http.Header) {
	if h != nil {
		h.earlier.addTo(header)
		header.Set(h.name, h.value)
	}
}
