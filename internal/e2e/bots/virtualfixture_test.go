package bots_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"reflect"
	"testing"
	"time"

	"connectrpc.com/connect"

	"warder/api/client"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access/accesstest"
	"warder/daemon/core/identity"
	"warder/daemon/core/listener"
	"warder/daemon/signin"
	"warder/internal/http1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/virtualtime"
)

// forEachInVirtualTime calls runInVirtualTime for each exchange.
func forEachInVirtualTime(t *testing.T, exchanges []*exchange, test func(*testing.T, *fixture, *exchange)) {
	for _, e := range exchanges {
		runInVirtualTime(t, e.name, e, test)
	}
}

// runInVirtualTime runs a subtest with a virtual node that reaches one exchange.
func runInVirtualTime(t *testing.T, name string, e *exchange, test func(*testing.T, *fixture, *exchange)) {
	t.Run(name, func(t *testing.T) {
		virtualtime.Test(t, func(t *testing.T) { test(t, newVirtualFixture(t, e), e) })
	})
}

// newVirtualFixture returns a fixture whose sessions have the API for credentials, leases and limits, and trade over REST and WebSockets.
func newVirtualFixture(t *testing.T, e *exchange) *fixture {
	time.Sleep(time.Until(time.Date(2027, 3, 1, 15, 0, 0, 0, time.UTC))) // exchanges write no times as early as the bubble's
	stub, err := stubexchange.New(stubexchange.Key{})
	must(t, err)
	node := startVirtualNode(t, 1, newMemoryNetwork(t).to(stub.Dial))
	gateway := node.listen()
	t.Cleanup(func() { gateway.Close() })
	toNode := newMemoryNetwork(t).to(gateway.dial)
	return &fixture{
		stubs: map[string]*stubexchange.Server{e.name: stub}, latency: 10 * time.Millisecond,
		operator: newVirtualClient(t, node.clientOf(accesstest.CallerNamed(identity.Operator, namespace, "owner").Caller), toNode),
		bot:      newVirtualClient(t, node.clientOf(node.bot), toNode),
	}
}

// listen serves the node's gateway until the listener is closed.
func (v *virtualNode) listen() *memoryListener {
	gateway, routes := newMemoryListener(), v.routes
	go http.Serve(gateway, http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "127.0.0.1:1000"
		ctx := listener.WithRequestID(r.Context(), rand.Text())
		routes.ServeHTTP(answer, r.WithContext(signin.ConnContext(ctx, &tls.Conn{})))
	}))
	return gateway
}

// newVirtualClient returns a client of a virtual node. A client dials only TCP, so the test replaces its dialers.
func newVirtualClient(t *testing.T, rpcs connect.HTTPClient, toGateway dialFunc) *client.Client {
	c, err := client.Dial(client.Config{Endpoints: []string{"https://127.0.0.1:1"}, CA: x509.NewCertPool()})
	must(t, err)
	t.Cleanup(c.Close)
	c.Credentials = warderv1connect.NewCredentialServiceClient(rpcs, virtualURL)
	c.Leases = warderv1connect.NewLeaseServiceClient(rpcs, virtualURL)
	c.Risk = warderv1connect.NewRiskServiceClient(rpcs, virtualURL)
	transports := reflect.ValueOf(c).Elem().FieldByName("transport").Elem()
	(*http.Transport)(transports.FieldByName("network").UnsafePointer()).DialContext = func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("the test's node does not serve this RPC")
	}
	(*http1.Transport)(transports.FieldByName("brokers").UnsafePointer()).Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := toGateway(ctx, address)
		return quietSocket{conn}, err
	}
	return c
}
