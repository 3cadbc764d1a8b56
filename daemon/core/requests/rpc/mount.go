package rpc

import (
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/codec"
)

// Handlers contains HTTP handlers by their patterns for [http.ServeMux].
type Handlers map[string]http.Handler

// HandlersOf returns the handlers for a server's RPCs, which accept requests of up to maxBytes. An unknown method of a known service
// gets a plain 404, like an unknown service. Only after that response do clients try another node, which may have a newer release.
func HandlersOf(server *connect.Server, maxBytes int) Handlers {
	handlers := Handlers{}
	connecthttp.Mount(handlers, server, codec.HandlerOptions(maxBytes)...)
	for pattern := range handlers {
		if strings.HasSuffix(pattern, "/") {
			handlers[pattern] = http.NotFoundHandler()
		}
	}
	return handlers
}

// Handle implements [connecthttp.ServeMux].
func (h Handlers) Handle(pattern string, handler http.Handler) { h[pattern] = handler }

// AddTo registers all handlers. It panics if mux already has one of the patterns.
func (h Handlers) AddTo(mux *http.ServeMux) {
	for pattern, handler := range h {
		mux.Handle(pattern, handler)
	}
}
