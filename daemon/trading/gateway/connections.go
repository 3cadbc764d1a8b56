package gateway

import (
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/market"
	"warder/internal/http1"
	"warder/internal/publicip"
	"warder/internal/sockets"
)

// Connections are a node's connections to brokers, with what is left of the brokers' rate limits. They are safe for concurrent use.
type Connections struct {
	// Products, if set, stops all requests and connections while trading is off.
	Products *product.Setting
	// Clock is the node's clock, time.Now by default. It must be that of the [Path], because both compare it with the brokers' clocks.
	Clock func() time.Time

	transport *http1.Transport
	budgets   *rateLimitTracker
	clocks    *brokerClocks
	profiles  *catalog.Registry
	responses *ratelimit.Pool // bytes
	symbols   sync.Map        // a *symbolCache for each *wire.Environment

	mu       sync.Mutex
	lastUsed map[string]time.Time // guarded by mu; when each host last answered a signed request
}

// NewConnections returns a connection pool for brokers. proxy is the host:port of an HTTP proxy, or empty.
// roots verify the brokers' certificates; nil selects the system's roots. private are the networks that hosts may be in, besides the internet.
func NewConnections(network sockets.Network, proxy string, roots *x509.CertPool, profiles *catalog.Registry, private ...netip.Prefix) *Connections {
	c := &Connections{
		Clock: time.Now, transport: newTransport(network, proxy, roots, private...), budgets: newBudgets(), profiles: profiles, lastUsed: map[string]time.Time{},
		clocks:    &brokerClocks{hosts: map[string]hostClock{}, asked: map[string]*timeRequest{}},
		responses: ratelimit.NewPool("room for responses of exchanges", maxResponses, maxResponsesToOneNetwork),
	}
	dial := c.transport.Dial
	c.transport.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if err := c.Products.Check(product.Trading); err != nil {
			return nil, err
		}
		return dial(ctx, address)
	}
	return c
}

func newTransport(network sockets.Network, proxy string, roots *x509.CertPool, private ...netip.Prefix) *http1.Transport {
	dialer := net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}
	if proxy == "" { // a configured proxy may have a private address
		dialer.Control = publicip.Allowing(private...) // a broker's DNS could lead the node into its own network
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, ClientSessionCache: tls.NewLRUClientSessionCache(0)}
	return &http1.Transport{IdleTimeout: idleTimeout, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		if to, err := netip.ParseAddrPort(address); err == nil { // only the proxy knows the addresses of names
			if err := publicip.Check(to.Addr(), private...); err != nil {
				return nil, err
			}
		}
		return http1.DialTLS(ctx, network.Dialer(dialer), proxy, address, config)
	}}
}

// roundTrip sends a request once. It allows the broker to compress the response with gzip, and decompresses it.
func (c *Connections) roundTrip(request *http.Request) (*http.Response, error) {
	if err := c.Products.Check(product.Trading); err != nil { // a connection may still be open
		return nil, &http1.NotSentError{Cause: err}
	}
	if request.Method != http.MethodHead { // some versions of nginx would send a body (nginx ticket 358)
		request.Header.Set("Accept-Encoding", "gzip")
	}
	sent := time.Now()
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	c.clocks.learn(request.URL.Host, response.Header, sent, c.Clock())
	if !strings.EqualFold(response.Header.Get("Content-Encoding"), "gzip") {
		return response, nil
	}
	response.Header.Del("Content-Encoding")
	decompressed, err := gzip.NewReader(response.Body)
	if errors.Is(err, io.EOF) { // the body is empty
		return response, nil
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("decompress the response: %w", err), response.Body.Close())
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{decompressed, response.Body}
	return response, nil
}

// Close closes the connections that are not in use.
func (c *Connections) Close() { c.transport.CloseIdleConnections() }

// Fetch returns a response body from a broker's public API, and the time at which the broker produced it. The rate limit counts the call as a read request.
func (c *Connections) Fetch(ctx context.Context, address string) (body []byte, made time.Time, err error) {
	// The response cannot be older than the moment when the request got its connection.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { made = time.Now() }})
	response, err := c.sendForPrices(ctx, address)
	if err != nil {
		return nil, time.Time{}, err
	}
	if response.Status != http.StatusOK {
		return nil, time.Time{}, market.StatusError{URL: address, Status: response.Status}
	}
	if age, ageErr := strconv.Atoi(response.Header.Get("Age")); ageErr == nil && age > 0 { // the response comes from a cache
		made = made.Add(-time.Duration(age) * time.Second)
	}
	return response.Body, made, nil
}

// sendPublic sends a request without a credential, if the rate limit allows it.
func (c *Connections) sendPublic(ctx context.Context, r wire.Request) (Response, error) {
	request, err := newRequest(ctx, &r)
	if err != nil {
		return Response{}, err
	}
	var limits []*broker.RateLimit
	if profile := c.profiles.ForHost(request.URL.Host); profile != nil {
		limits = profile.PublicRateLimits(request.URL.Host)
	}
	charge := newReadCharge(request.URL.Host, limits, credential.Handle{}, 0)
	charge.isPublic, charge.isForExit = true, market.IsForExit(ctx)
	if r.Method != http.MethodHead { // orders wait for prices
		charge.priority = readingPriority
	}
	if err := c.budgets.spend(&charge, time.Now()); err != nil {
		return Response{}, err
	}
	received, err := c.roundTrip(request)
	if err != nil {
		return Response{}, err
	}
	defer received.Body.Close()
	response := Response{Status: received.StatusCode, Header: received.Header}
	response.Body, err = readBody(received.Body)
	c.budgets.update(&charge, response, time.Now(), c.Clock())
	return response, err
}
