package client_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
)

const trustDomain = "warder.test"

// authority is a certificate authority for one test.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
	pool *x509.CertPool
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	key := newKey(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(cert)
	return &authority{key: key, cert: cert, pool: pool}
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// issue returns a certificate for the given usages; by default, for servers and clients.
func (a *authority) issue(t *testing.T, spiffe string, notAfter time.Time, usages ...x509.ExtKeyUsage) tls.Certificate {
	t.Helper()
	if len(usages) == 0 {
		usages = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	id, err := url.Parse(spiffe)
	if err != nil {
		t.Fatal(err)
	}
	key := newKey(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), URIs: []*url.URL{id}, NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: notAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: usages,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// node is a fake node. Tests can change its answers while it runs.
type node struct {
	warderv1connect.UnimplementedSystemServiceHandler
	warderv1connect.UnimplementedPolicyServiceHandler
	warderv1connect.UnimplementedTokenServiceHandler
	warderv1connect.UnimplementedRiskServiceHandler
	calls   atomic.Int64
	answer  atomic.Pointer[func(context.Context) error]
	server  *httptest.Server
	headers chan http.Header // of the requests
}

func (n *node) handle(ctx context.Context) error {
	n.calls.Add(1)
	if answer := n.answer.Load(); answer != nil {
		return (*answer)(ctx)
	}
	return nil
}

func (n *node) answerWith(answer func(context.Context) error) { n.answer.Store(&answer) }

func (n *node) refuse(why warderv1.Reason) {
	n.answerWith(func(context.Context) error { return reason.New(why, "refused by the test") })
}

func (n *node) GetStatus(ctx context.Context, _ *warderv1.GetStatusRequest) (*warderv1.GetStatusResponse, error) {
	if err := n.handle(ctx); err != nil {
		return nil, err
	}
	return &warderv1.GetStatusResponse{NodeId: n.server.URL}, nil
}

// GetAccount is the method that waits for an exchange.
func (n *node) GetAccount(ctx context.Context, _ *warderv1.GetAccountRequest) (*warderv1.GetAccountResponse, error) {
	return &warderv1.GetAccountResponse{}, n.handle(ctx)
}

// PutPolicy is the method that is not idempotent.
func (n *node) PutPolicy(ctx context.Context, _ *warderv1.PutPolicyRequest) (*warderv1.PutPolicyResponse, error) {
	return &warderv1.PutPolicyResponse{}, n.handle(ctx)
}

func (n *node) IssueToken(context.Context, *warderv1.IssueTokenRequest) (*warderv1.IssueTokenResponse, error) {
	n.calls.Add(1)
	return &warderv1.IssueTokenResponse{Token: "token-1", ExpiresAt: timestamppb.New(time.Now().Add(time.Minute))}, nil
}

func (n *node) handler() http.Handler {
	mux := http.NewServeMux()
	rpcs := connect.NewServer()
	warderv1connect.RegisterSystemServiceHandler(rpcs, n)
	warderv1connect.RegisterPolicyServiceHandler(rpcs, n)
	warderv1connect.RegisterTokenServiceHandler(rpcs, n)
	warderv1connect.RegisterRiskServiceHandler(rpcs, n)
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(1<<20)...)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case n.headers <- r.Header.Clone():
		default:
		}
		mux.ServeHTTP(w, r)
	})
}

func newNode(t *testing.T, ca *authority) *node {
	t.Helper()
	n := &node{headers: make(chan http.Header, 64)}
	n.serve(t, ca, n.handler())
	return n
}

func (n *node) serve(t *testing.T, ca *authority, handler http.Handler) {
	t.Helper()
	n.server = memnet.NewUnstartedServer(t, handler)
	n.server.EnableHTTP2 = true
	n.server.TLS = &tls.Config{
		Certificates: []tls.Certificate{ca.issue(t, "spiffe://"+trustDomain+"/node/n1", time.Now().Add(time.Hour))},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: ca.pool,
	}
	n.server.Config.ErrorLog = nil
	n.server.StartTLS()
}

func dial(t *testing.T, ca *authority, configure func(*client.Config), nodes ...*node) *client.Client {
	t.Helper()
	config := client.Config{
		CA: ca.pool, TrustDomain: trustDomain, Timeout: 3 * time.Second, Dial: memnet.Of(t).Dial,
		Certificate: client.StaticCertificate(ca.issue(t, "spiffe://"+trustDomain+"/ns/a/workload/bot", time.Now().Add(time.Hour))),
	}
	for _, n := range nodes {
		config.Endpoints = append(config.Endpoints, n.server.URL)
	}
	if configure != nil {
		configure(&config)
	}
	c, err := client.Dial(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func status(t *testing.T, c *client.Client) (string, error) {
	t.Helper()
	reply, err := c.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	return reply.GetNodeId(), err
}
