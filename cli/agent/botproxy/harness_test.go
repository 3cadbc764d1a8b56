package botproxy_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	"warder/api/codec"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/botproxy"
	"warder/internal/testkit/memnet"
)

const (
	brokerHost = "api.broker.test"
	identity   = "spiffe://warder.test/ns/trading/workload/bot"
)

// lease is the text of a lease.
var lease = "WARDERLEASE" + strings.Repeat("ABC2", 30)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// authority issues the certificates of the nodes, the agent and the broker.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
	pool *x509.CertPool
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	cert, err := x509.ParseCertificate(der)
	must(t, err)
	a := &authority{key: key, cert: cert, pool: x509.NewCertPool()}
	a.pool.AddCert(cert)
	return a
}

// issue returns a certificate for a SPIFFE ID or for a host.
func (a *authority) issue(t *testing.T, name string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if id, err := url.Parse(name); err == nil && id.Scheme == "spiffe" {
		template.URIs = []*url.URL{id}
	} else {
		template.DNSNames = []string{name}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	must(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// received is a request as a server got it.
type received struct {
	*http.Request
	body string
}

// recorder keeps the requests of a server.
type recorder struct {
	mu  sync.Mutex
	all []received
}

func (r *recorder) add(request *http.Request) received {
	body, _ := io.ReadAll(request.Body)
	one := received{request, string(body)}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, one)
	return one
}

func (r *recorder) take(t *testing.T) received {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.all) != 1 {
		t.Fatalf("got %d requests, want 1", len(r.all))
	}
	one := r.all[0]
	r.all = nil
	return one
}

func (r *recorder) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.all)
}

// node is a stub of a node: it answers requests to brokers itself.
type node struct {
	moreHosts  []string // of the broker; set before an agent starts, like hasService
	hasService bool

	warderv1connect.UnimplementedLeaseServiceHandler
	recorder
	server   *httptest.Server
	answer   http.HandlerFunc
	renewals atomic.Int64
}

func (n *node) ListBrokers(context.Context, *warderv1.ListBrokersRequest) (*warderv1.ListBrokersResponse, error) {
	form := &warderv1.UnknownOutcome{Hosts: []string{brokerHost}, Status: 500, Body: `{"code":7,"text":"{message}"}`}
	hosts := append([]string{brokerHost, "stream.broker.test"}, n.moreHosts...)
	brokers := []*warderv1.Broker{{Name: "broker", Hosts: hosts, UnknownOutcome: form}}
	if n.hasService {
		brokers = append(brokers, &warderv1.Broker{Name: "model", Hosts: []string{serviceHost}, IsService: true, SignaturePlaces: []string{"header:X-Api-Key"}})
	}
	return &warderv1.ListBrokersResponse{Brokers: brokers}, nil
}

func (n *node) RenewLease(_ context.Context, r *warderv1.RenewLeaseRequest) (*warderv1.RenewLeaseResponse, error) {
	return &warderv1.RenewLeaseResponse{
		Renewal: fmt.Sprint("RENEWAL", n.renewals.Add(1)), Id: strings.Repeat("ab", 16), ExpiresAt: timestamppb.New(time.Now().Add(r.GetTtl().AsDuration())),
		Credential: "trading/" + r.GetLease()[len(r.GetLease())-1:], // leases with the same last letter have the same credential
	}, nil
}

func answerWith(outcome string, status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Warder-Outcome", outcome)
		w.Header().Set("X-Used-Weight", "7")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func newNode(t *testing.T, ca *authority, answer http.HandlerFunc) *node {
	t.Helper()
	n := &node{answer: answer}
	mux := http.NewServeMux()
	rpcs := connect.NewServer()
	warderv1connect.RegisterLeaseServiceHandler(rpcs, n)
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(1<<20)...)
	mux.HandleFunc("/readyz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/gateway/", func(w http.ResponseWriter, r *http.Request) {
		n.add(r)
		n.answer(w, r)
	})
	n.server = memnet.NewUnstartedServer(t, mux)
	n.server.EnableHTTP2 = true
	n.server.TLS = &tls.Config{
		Certificates: []tls.Certificate{ca.issue(t, "spiffe://warder.test/node/n1")}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.pool,
	}
	n.server.StartTLS()
	return n
}

// newInternet starts an HTTP proxy that connects every request to handler, whatever its host is. It returns the proxy for the agent.
func newInternet(t *testing.T, ca *authority, handler http.HandlerFunc) func(*http.Request) (*url.URL, error) {
	t.Helper()
	broker := memnet.NewUnstartedServer(t, handler)
	broker.TLS = &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		certificate := ca.issue(t, hello.ServerName)
		return &certificate, nil
	}}
	broker.StartTLS()
	proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		server, err := memnet.Of(t).Dial(r.Context(), "tcp", broker.Listener.Addr().String())
		if err != nil || r.Method != http.MethodConnect {
			t.Errorf("the proxy got %s, %v", r.Method, err)
			return
		}
		conn, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(server, buffered); _ = server.Close() }()
		_, _ = io.Copy(conn, server)
		_ = conn.Close()
	}))
	address, err := url.Parse(proxy.URL)
	must(t, err)
	return http.ProxyURL(address)
}

// logLines are the lines of an agent's log.
type logLines struct {
	mu    sync.Mutex
	lines []string
}

func (l *logLines) add(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

func (l *logLines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(slices.Clone(l.lines), "\n")
}

// patience bounds everything that a test waits for.
const patience = 2 * time.Minute

type running struct {
	*botproxy.Agent
	url  string
	log  *logLines
	stop func()
}

// start starts an agent with a free port. It stops at the end of the test at the latest.
func start(t *testing.T, ca *authority, configure func(*botproxy.Config), nodes ...*node) *running {
	t.Helper()
	return startOn(t, memnet.Listen(t), ca, configure, nodes...)
}

func startOn(t *testing.T, listener net.Listener, ca *authority, configure func(*botproxy.Config), nodes ...*node) *running {
	t.Helper()
	settings := client.Config{CA: ca.pool, TrustDomain: "warder.test", Certificate: client.StaticCertificate(ca.issue(t, identity)), Retry: client.Retry{Attempts: 2}}
	settings.Dial = memnet.Of(t).Dial
	for _, n := range nodes {
		settings.Endpoints = append(settings.Endpoints, n.server.URL)
	}
	c, err := client.Dial(settings)
	must(t, err)
	lines := &logLines{}
	config := botproxy.Config{
		Client: c, Identity: identity, Dir: t.TempDir(), LeaseTTL: time.Hour, Roots: ca.pool, Log: lines.add, Network: memnet.Of(t),
		Proxy: func(*http.Request) (*url.URL, error) { return nil, nil },
	}
	if configure != nil {
		configure(&config)
	}
	a, err := botproxy.New(t.Context(), config)
	must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := a.Serve(ctx, listener); err != nil {
			t.Error(err)
		}
	}()
	r := &running{Agent: a, url: "http://" + listener.Addr().String(), log: lines, stop: func() { cancel(); <-done; c.Close() }}
	t.Cleanup(r.stop)
	return r
}

// send sends a request whose target has exactly the given bytes, and returns the response with its body.
func (r *running) send(t *testing.T, method, target, body string, header http.Header) (*http.Response, string) {
	t.Helper()
	conn := dial(t, r.url)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(patience)))
	request, err := http.NewRequest(method, r.url, strings.NewReader(body))
	must(t, err)
	request.URL.Opaque = target
	if header != nil {
		request.Header = header
	}
	if host := header.Get("Host"); host != "" {
		request.Host = host
	}
	must(t, request.Write(conn))
	response, err := http.ReadResponse(newReader(conn), request)
	must(t, err)
	text, err := io.ReadAll(response.Body)
	must(t, err)
	return response, string(text)
}

// botConn is a connection whose directions can end one by one.
type botConn interface {
	net.Conn
	CloseWrite() error
}

// dial connects to an address or URL of the agent. The test closes the connection at its end.
func dial(t *testing.T, address string) botConn {
	t.Helper()
	conn, err := memnet.Of(t).Dial(t.Context(), "tcp", strings.TrimPrefix(address, "http://"))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn.(botConn)
}

func dialTLS(t *testing.T, address string, config *tls.Config) (*tls.Conn, error) {
	t.Helper()
	conn := tls.Client(dial(t, address), config)
	return conn, conn.Handshake()
}
