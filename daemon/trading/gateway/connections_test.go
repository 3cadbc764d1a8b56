package gateway

import (
	"compress/gzip"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/catalog"
	"warder/internal/testkit/memnet"
)

// connectionsTo returns connections that trust a test server, and may use its private address.
func connectionsTo(t *testing.T, server *httptest.Server) *Connections {
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	c := NewConnections(memnet.Of(t), "", roots, &catalog.Registry{}, netip.MustParsePrefix("127.0.0.1/32"))
	t.Cleanup(c.Close)
	return c
}

// A price must not look newer than it is, and no response may use much memory.
func TestFetch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		server := memnet.NewTLSServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	})
}
