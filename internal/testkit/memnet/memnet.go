// Package memnet runs a test in virtual time, with a network in memory. On real sockets, virtual time would stand still.
//
//	memnet.Test(t, func(t *testing.T) {
//		server := memnet.NewServer(t, handler)
//		conn, err := memnet.Of(t).Dial(t.Context(), "tcp", server.Listener.Addr().String())
//	})
//
// Outside [Test], the same functions use real sockets, and reach only this machine. So end-to-end tests and benchmarks can share a fixture.
package memnet

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/http1"
	"warder/internal/sockets"
	_ "warder/internal/testkit/virtualtime" // lets programs call signal.Notify in virtual time
)

// Start is the time at which each [Test] begins: a Wednesday, while the stock markets of New York are open.
var Start = time.Date(2026, time.June, 3, 15, 0, 0, 0, time.UTC)

// networks has the *network of each running test, by the test's name.
var networks sync.Map

// Test runs a test in virtual time, with a network of its own. The function must call neither t.Run nor t.Parallel.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	TestAt(t, Start, test)
}

// TestAt is like [Test], but begins at another time. Pass time.Now() if another program, such as openssl, checks the test's dates.
func TestAt(t *testing.T, start time.Time, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start.Round(0)))
		n := newNetwork()
		networks.Store(t.Name(), n)
		t.Cleanup(func() {
			networks.Delete(t.Name())
			n.close()
			time.Sleep(time.Hour) // time stops after the test, so goroutines that wait for a timeout must end now
		})
		test(t)
	})
}

func networkOf(t testing.TB) *network {
	stored, _ := networks.Load(t.Name())
	n, _ := stored.(*network)
	return n
}

// IsVirtual reports whether [Test] runs the test.
func IsVirtual(t testing.TB) bool { return networkOf(t) != nil }

// Of returns the test's network.
func Of(t testing.TB) sockets.Network {
	if !IsVirtual(t) {
		return sockets.Network{DialFunc: dialThisMachine}
	}
	return From(t, loopback.String())
}

// ErrOtherMachine means that a test on real sockets has dialled an address that is not on loopback.
var ErrOtherMachine = errors.New("a test may connect only to its own machine")

func dialThisMachine(ctx context.Context, network, address string) (net.Conn, error) {
	if host, _, _ := net.SplitHostPort(address); network != "unix" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return nil, fmt.Errorf("dial %s: %w", address, ErrOtherMachine)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// From returns the network of a [Test] for a machine with another IP address than 127.0.0.1.
func From(t testing.TB, ip string) sockets.Network {
	n := networkOf(t)
	return sockets.Network{ListenFunc: n.listen, DialFunc: n.dialFrom(netip.MustParseAddr(ip))}
}

// AddHost gives a name an IP address in the network of a [Test]. At first, only localhost has one.
func AddHost(t testing.TB, name, ip string) {
	n := networkOf(t)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hosts[name] = netip.MustParseAddr(ip)
}

// SetLatency delays the data of the connections that a [Test] opens from now on. By default, data arrives at once, so a loop of requests
// lets no time pass.
func SetLatency(t testing.TB, latency time.Duration) {
	n := networkOf(t)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.latency = latency
}

// Route passes the connections to a host:port in the network of a [Test] to a function, which may open a real socket.
// Virtual time stands still while a goroutine waits for such a socket.
func Route(t testing.TB, address string, dial sockets.DialFunc) {
	n := networkOf(t)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.routes[address] = dial
}

// Listen listens at a free port of 127.0.0.1 until the test ends.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	listener, err := Of(t).Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() }) // the test may have closed it
	return listener
}

// DialTLS is like [tls.Dial].
func DialTLS(t testing.TB, address string, config *tls.Config) (*tls.Conn, error) {
	conn, err := http1.DialTLS(t.Context(), Of(t).Dialer(net.Dialer{Timeout: time.Minute}), "", address, config)
	secure, _ := conn.(*tls.Conn)
	return secure, err
}

// Client returns an HTTP client in the test's network.
func Client(t testing.TB) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: Of(t).DialFunc, DisableKeepAlives: true, DisableCompression: true}}
}

// NewUnstartedServer is like [httptest.NewUnstartedServer]. The test closes the server at its end.
func NewUnstartedServer(t testing.TB, handler http.Handler) *httptest.Server {
	t.Helper()
	server := &httptest.Server{Listener: Listen(t), Config: &http.Server{Handler: handler}}
	t.Cleanup(server.Close)
	return server
}

// NewServer is like [httptest.NewServer]. The test closes the server at its end.
func NewServer(t testing.TB, handler http.Handler) *httptest.Server {
	t.Helper()
	return startServer(t, handler, (*httptest.Server).Start)
}

// NewTLSServer is like [httptest.NewTLSServer]. The test closes the server at its end.
func NewTLSServer(t testing.TB, handler http.Handler) *httptest.Server {
	t.Helper()
	return startServer(t, handler, (*httptest.Server).StartTLS)
}

func startServer(t testing.TB, handler http.Handler, start func(*httptest.Server)) *httptest.Server {
	t.Helper()
	server := NewUnstartedServer(t, handler)
	start(server)
	server.Client().Transport.(*http.Transport).DialContext = Of(t).DialFunc
	return server
}
