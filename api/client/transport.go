package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"warder/internal/http1"
)

// transport sends each request to the endpoint in the request's context.
type transport struct {
	config  Config
	secret  string // random; a second factor for one change serves only the requests that have it
	network *http.Transport
	// quiet replaces network once the client has a secret store, which always keeps a connection open.
	quiet    *http.Transport
	hasStore atomic.Bool
	renewed  atomic.Pointer[transport] // has the connections for RPCs after [transport.reconnect]

	mu      sync.Mutex                  // guards the maps, whose keys are the texts of endpoints
	own     map[string]*http.Transport  // for RPCs at Unix sockets, and at endpoints that name a node
	brokers map[string]*http1.Transport // for requests to brokers, see newHTTP1Transport
	reads   map[string]*http1.Transport // for reads of secrets

	freeReads *semaphore.Weighted // of [Config].ReadConnections
}

// keepAlive is the time between TCP's probes of an idle connection for RPCs.
const keepAlive = 15 * time.Second

func newTransport(config Config) *transport {
	dialer := config.dialer(net.Dialer{KeepAlive: keepAlive})
	t := &transport{config: config, secret: rand.Text(), network: &http.Transport{
		DialContext:           dialer.DialContext,
		TLSClientConfig:       tlsConfig(config),
		TLSHandshakeTimeout:   config.DialTimeout,
		ForceAttemptHTTP2:     true,
		DisableCompression:    true,
		MaxIdleConnsPerHost:   64,
		IdleConnTimeout:       90 * time.Second,
		ExpectContinueTimeout: time.Second,
		// Pings detect a broken connection before the next request uses it.
		HTTP2: &http.HTTP2Config{SendPingTimeout: 3 * time.Second, PingTimeout: 2 * time.Second},
	}}
	t.own, t.brokers = map[string]*http.Transport{}, map[string]*http1.Transport{}
	t.reads, t.freeReads = map[string]*http1.Transport{}, semaphore.NewWeighted(int64(config.ReadConnections))
	if config.CAFile != "" {
		// The CA file can change, but net/http's TLS settings cannot. So dialNode does the handshake.
		t.network.DialTLSContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			return dialNode(ctx, dialer, config, address, "h2", "http/1.1")
		}
	}
	t.quiet = withFewPings(t.network, config)
	return t
}

// ownAt returns the connections for RPCs at an endpoint that shares none with other endpoints.
func (t *transport) ownAt(e *endpoint) *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.own[e.text] == nil {
		t.own[e.text] = t.newOwnTransport(e)
	}
	return t.own[e.text]
}

func (t *transport) newOwnTransport(e *endpoint) *http.Transport {
	dialer := t.config.dialer(net.Dialer{KeepAlive: keepAlive})
	if e.socket != "" {
		return &http.Transport{
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				return dialer.DialContext(ctx, "unix", e.socket)
			},
			DisableCompression: true,
		}
	}
	own := t.network.Clone()
	own.DialTLSContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return dialEndpoint(ctx, dialer, t.config, e, "h2", "http/1.1")
	}
	return own
}

// brokersAt returns the connections for the requests to brokers that go through an endpoint.
func (t *transport) brokersAt(e *endpoint) *http1.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.brokers[e.text] == nil {
		t.brokers[e.text] = newHTTP1Transport(t.config, e)
	}
	return t.brokers[e.text]
}

// withFewPings returns a transport that lets the kernel find broken connections. The pings of thousands of waiting programs would be
// most of a node's work, and all would reconnect when a busy node answers late.
func withFewPings(network *http.Transport, config Config) *http.Transport {
	dialer := config.dialer(net.Dialer{
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 7 * time.Second, Interval: time.Second, Count: 3},
	})
	quiet := network.Clone()
	quiet.DialContext = dialer.DialContext
	quiet.HTTP2 = &http.HTTP2Config{SendPingTimeout: maxWait + 2*time.Second, PingTimeout: 10 * time.Second}
	if config.CAFile != "" {
		quiet.DialTLSContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			return dialNode(ctx, dialer, config, address, "h2", "http/1.1")
		}
	}
	return quiet
}

// newHTTP1Transport returns a transport on which each request has a connection of its own while it runs.
// With HTTP/2, all requests would wait for the goroutines that read and write the same connection.
func newHTTP1Transport(config Config, e *endpoint) *http1.Transport {
	dialer := config.dialer(net.Dialer{
		Control:         setTCPUserTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: maxSilence / 2, Interval: maxSilence / 4, Count: 2},
	})
	dial := func(ctx context.Context, _ string) (net.Conn, error) {
		return dialEndpoint(ctx, dialer, config, e, "http/1.1", http1.StopWarning)
	}
	// A node waits 5 s for the first request of a connection.
	return &http1.Transport{IdleTimeout: 90 * time.Second, SpareTimeout: time.Second, Dial: dial}
}

// maxSilence limits the wait for a node's TCP acknowledgement during broker requests. After this time, the connection counts as broken.
const maxSilence = 4 * time.Second

func (t *transport) close() {
	if renewed := t.renewed.Load(); renewed != nil {
		renewed.close()
	}
	t.network.CloseIdleConnections()
	t.quiet.CloseIdleConnections()
	t.closeBrokers()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, own := range t.own {
		own.CloseIdleConnections()
	}
	for _, reads := range t.reads {
		reads.CloseIdleConnections()
	}
}

// closeBrokers makes later requests to brokers use new connections.
func (t *transport) closeBrokers() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, brokers := range t.brokers {
		brokers.CloseIdleConnections()
	}
}

// attempt is one attempt to send a request.
type attempt struct {
	endpoint    *endpoint
	isOverHTTP1 bool        // see [transport.reserveReadConnection]
	sent        atomic.Bool // the request's headers were sent, so the server may have processed it
	// otherNode is the node that last answered instead of the one that the endpoint names. It is nil once the named node has answered.
	otherNode atomic.Pointer[string]
	token     atomic.Pointer[requestToken]
	isReused  atomic.Bool // its connection had served earlier requests
	// hasErrorBody means that the response is an error in JSON, as Connect's unary protocol has it, and not just a status.
	hasErrorBody atomic.Bool
}

// recordFailure records whether a failed request of an [http1.Transport] may have reached the server.
func (a *attempt) recordFailure(err error) {
	_, notSent := errors.AsType[*http1.NotSentError](err)
	a.sent.Store(!notSent)
}

// attemptKey is the key of an [attempt]. Only the context passes through Connect and net/http, to the transport and the dialer.
type attemptKey struct{}

var errNoEndpoint = errors.New("the request's context has no endpoint")

// withAttempt returns a context that routes a request to e. The returned attempt records whether the request was sent.
func withAttempt(ctx context.Context, e *endpoint) (context.Context, *attempt) {
	a := &attempt{endpoint: e}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		// net/http asks for another connection only if the server has not processed the request: nothing was written, or the server
		// refused the request because it is stopping (RFC 9113, section 8.7).
		GetConn:      func(string) { a.sent.Store(false) },
		GotConn:      func(conn httptrace.GotConnInfo) { a.isReused.Store(conn.Reused) },
		WroteHeaders: func() { a.sent.Store(true) },
	})
	return context.WithValue(ctx, attemptKey{}, a), a
}

// Do implements connecthttp.HTTPClient.
func (t *transport) Do(request *http.Request) (*http.Response, error) {
	if isRPC(request) {
		request.Header.Set("Warder-Client-Secret", t.secret)
	}
	current := cmp.Or(t.renewed.Load(), t)
	a, ok := request.Context().Value(attemptKey{}).(*attempt)
	if !ok {
		return nil, errNoEndpoint
	}
	var network http.RoundTripper = current.network
	switch {
	case a.isOverHTTP1:
		network = recordedRead{current.readsAt(a.endpoint), a}
	case !a.endpoint.isForAnyNode():
		network = current.ownAt(a.endpoint)
	case t.hasStore.Load():
		network = current.quiet
	}
	response, err := t.send(request, a, network)
	if err != nil || response.StatusCode < http.StatusBadRequest {
		return response, err
	}
	// If the body of an error breaks off, Connect would guess the error from the status, and take NOT_FOUND for an unknown method.
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(t.config.MaxResponse)))
	if err != nil {
		return nil, err
	}
	a.hasErrorBody.Store(strings.HasPrefix(response.Header.Get("Content-Type"), "application/json") && json.Valid(body))
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}

// send adds the headers that the request's context asks for, and sends the request to the attempt's endpoint.
func (t *transport) send(request *http.Request, a *attempt, network http.RoundTripper) (*http.Response, error) {
	target := *request.URL
	target.Scheme, target.Host = a.endpoint.base.Scheme, a.endpoint.base.Host
	request.URL, request.Host = &target, ""
	headersOf(request.Context()).addTo(request.Header)
	if err := t.addToken(request, a); err != nil {
		return nil, err
	}
	return network.RoundTrip(request) // it follows no redirects, and nodes send none
}

func isRPC(request *http.Request) bool { return strings.HasPrefix(request.URL.Path, "/warder.v1.") }

// withoutTokenKey marks the context of the request that issues a token. That request must not wait for a token itself.
type withoutTokenKey struct{}

// tokenKey is the key of a [requestToken] in the context of a request. It takes the place of [Config].Token.
type tokenKey struct{}

type requestToken struct {
	text    string
	reissue func(context.Context) (string, error) // may be nil
}

func (t *transport) addToken(request *http.Request, a *attempt) (err error) {
	if request.Context().Value(withoutTokenKey{}) != nil {
		return nil
	}
	token, isOwn := request.Context().Value(tokenKey{}).(requestToken)
	if !isOwn && t.config.Token != nil {
		token.reissue = t.config.Token
		token.text, err = t.config.Token(withoutCallInfo{request.Context()})
	}
	if err != nil {
		return fmt.Errorf("get a token: %w", err)
	}
	if token.text != "" {
		request.Header.Set("Authorization", "Bearer "+token.text)
		a.token.Store(&token)
	}
	return nil
}

func tlsConfig(config Config) *tls.Config {
	c := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: config.CA}
	if config.Certificate != nil {
		c.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return config.Certificate(withoutCallInfo{request.Context()})
		}
	}
	if config.TrustDomain != "" {
		// VerifyConnection checks the certificate chain and the SPIFFE ID instead of the host name. It also runs when a
		// session is resumed.
		c.InsecureSkipVerify = true
		c.VerifyConnection = func(state tls.ConnectionState) error {
			return verifyNode(state.PeerCertificates, config.CA, config.TrustDomain)
		}
	}
	return c
}

// verifyNode checks that the certificate chain leads to the cluster's CA and that the certificate belongs to a node. It must
// have one URI, the node's SPIFFE ID (SPIFFE X.509-SVID, section 5.2), and be valid for servers (section 4.4).
func verifyNode(chain []*x509.Certificate, roots *x509.CertPool, trustDomain string) error {
	if len(chain) == 0 {
		return fmt.Errorf("%w: it sent no certificate", errUntrustedServer)
	}
	intermediates := x509.NewCertPool()
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	if err != nil {
		return fmt.Errorf("%w: this cluster's CA did not issue its certificate: %w", errUntrustedServer, err)
	}
	if len(chain[0].URIs) != 1 || !isNodeSPIFFEID(chain[0].URIs[0], trustDomain) {
		return fmt.Errorf("%w: its certificate does not belong to a node of trust domain %s", errUntrustedServer, trustDomain)
	}
	return nil
}

// isNodeSPIFFEID reports whether the SPIFFE ID has the form spiffe://<trust domain>/node/<name>.
func isNodeSPIFFEID(id *url.URL, trustDomain string) bool {
	name, found := strings.CutPrefix(id.Path, "/node/")
	return id.Scheme == "spiffe" && id.Host == trustDomain && found && name != "" && !strings.Contains(name, "/")
}
