package gateway

import (
	"compress/gzip"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/catalog"
	"warder/internal/sockets"
)

// connectionsTo returns connections that trust a test server, and may use its private address.
func connectionsTo(t *testing.T, server *httptest.Server) *Connections {
	c := NewConnections(sockets.Network{}, "", nil, &catalog.Registry{})
	c.transport.Dial = func(_ context.Context, address string) (net.Conn, error) {
		return tls.Dial("tcp", address, server.Client().Transport.(*http.Transport).TLSClientConfig)
	}
	t.Cleanup(c.Close)
	return c
}

// A price must not look newer than it is, and no response may use much memory.
func TestFetch(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := io.Writer(w)
		if r.URL.Query().Has("gzip") {
			w.Header().Set("Content-Encoding", r.Header.Get("Accept-Encoding"))
			compressed := gzip.NewWriter(w)
			defer compressed.Close()
			body = compressed
		}
		switch r.URL.Path {
		case "/cached":
			w.Header().Set("Age", "60")
		case "/missing":
			w.WriteHeader(http.StatusNotFound)
		case "/long":
			_, _ = body.Write(make([]byte, maxResponse+1))
		}
		_, _ = body.Write([]byte("1"))
	}))
	defer server.Close()
	c := connectionsTo(t, server)
	for path, age := range map[string]time.Duration{"/": 0, "/?gzip": 0, "/cached": time.Minute} {
		asked := time.Now()
		body, made, err := c.Fetch(t.Context(), server.URL+path)
		if earliest := asked.Add(-age); string(body) != "1" || err != nil || made.Before(earliest) || made.After(earliest.Add(time.Since(asked))) {
			t.Errorf("%s: got %q, made at %s, %v", path, body, made, err)
		}
	}
	for path, want := range map[string]string{"/missing": "status 404", "/long": "longer than", "/long?gzip": "longer than"} {
		if _, _, err := c.Fetch(t.Context(), server.URL+path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", path, err, want)
		}
	}
}
