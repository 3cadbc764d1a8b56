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
)

// proxyEnv is the environment variable that makes this program run a plain proxy. Its value is "agent", "node" or "relay", a space, and the address
// of the next server.
const proxyEnv = "WARDER_E2E_PROXY"

// newProxyRoute returns the baseline for the gateway: two processes that only pass requests on.
// They have the same connections and the same HTTP code as agent and node.
func newProxyRoute(t testing.TB, exchange *server) *route {
	node := startServer(t, proxyEnv, "node "+exchange.address)
	return &route{name: "through two plain proxies", key: realKey(), server: node, agent: startServer(t, proxyEnv, "agent "+node.address)}
}

// newRelayRoute returns the cost of the two extra hops: two processes that copy the client's encrypted bytes without reading them.
func newRelayRoute(t testing.TB, exchange *server, certificate string) *route {
	second := startServer(t, proxyEnv, "relay "+exchange.address)
	first := startServer(t, proxyEnv, "relay "+second.address)
	return &route{name: "through two TCP relays", key: realKey(), server: second, agent: first, conns: dialExchange(t, first, certificate, gatewayConnections)}
}

// relayListener connects each client to the next server. Its Accept returns only errors.
type relayListener struct {
	net.Listener
	next string
}

func (l relayListener) Accept() (net.Conn, error) {
	for {
		client, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		server, err := net.Dial("tcp", l.next)
		if err != nil {
			return nil, err
		}
		go io.Copy(server, client)
		go io.Copy(client, server)
	}
}

func runProxy(in io.Reader, out io.Writer) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	tunnel := ""
	transport := &http1.Transport{IdleTimeout: time.Hour, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return http1.DialTLS(ctx, &net.Dialer{Timeout: time.Minute}, tunnel, address, &tls.Config{InsecureSkipVerify: true})
	}}
	role, next, _ := strings.Cut(os.Getenv(proxyEnv), " ")
	if role == "relay" {
		listener = relayListener{listener, next}
	}
	if role == "node" {
		certificate, err := selfSigned()
		if err != nil {
			return err
		}
		listener = tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{certificate}})
		tunnel = next
	}
	server := http1.NewServer(&http.Server{ReadHeaderTimeout: time.Hour, IdleTimeout: time.Hour, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	})}, func(*http.Request) bool { return true })
	return serveUntilClosed(server.Server, listener, in, out)
}
