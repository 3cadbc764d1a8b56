//go:build e2e

package speed_test

import (
	"context"
	"crypto/tls"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"warder/internal/http1"
	"warder/internal/sockets"
)

// proxyEnv is the environment variable that makes this program run a plain proxy. Its value is "agent" or "node", a space, and the address
// of the next server.
const proxyEnv = "WARDER_E2E_PROXY"

// newProxyRoute returns the baseline for the gateway: two processes that only pass requests on.
// They have the same connections and the same HTTP code as agent and node.
func newProxyRoute(t testing.TB, exchange *server) *route {
	node := startServer(t, proxyEnv, "node "+exchange.address)
	return &route{name: "through two plain proxies", key: realKey(), server: node, agent: startServer(t, proxyEnv, "agent "+node.address)}
}

func runProxy(in io.Reader, out io.Writer) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	tunnel := ""
	transport := &http1.Transport{IdleTimeout: time.Hour, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return http1.DialTLS(ctx, sockets.Dialer{Settings: net.Dialer{Timeout: time.Minute}}, tunnel, address, &tls.Config{InsecureSkipVerify: true})
	}}
	role, next, _ := strings.Cut(os.Getenv(proxyEnv), " ")
	if role == "node" {
		certificate, err := selfSigned()
		if err != nil {
			return err
		}
		listener = tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}})
		tunnel = next
	}
	server := &http.Server{ReadHeaderTimeout: time.Hour, IdleTimeout: time.Hour, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Scheme, r.URL.Host = "https", next
		response, err := transport.RoundTrip(&http.Request{Method: r.Method, URL: r.URL, Header: r.Header})
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer response.Body.Close()
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		_, _ = io.Copy(w, response.Body) // the client may have disconnected
	})}
	return serveUntilClosed(server, listener, in, out)
}
