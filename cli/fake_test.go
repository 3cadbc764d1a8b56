package cli_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
)

const trustDomain = "warder.test"

// fake is a fake node. It stores objects in memory, and checks requests with the same rules as a real node.
type fake struct {
	warderv1connect.UnimplementedSystemServiceHandler
	warderv1connect.UnimplementedIdentityServiceHandler
	warderv1connect.UnimplementedPolicyServiceHandler
	warderv1connect.UnimplementedCredentialServiceHandler
	warderv1connect.UnimplementedKeyServiceHandler
	warderv1connect.UnimplementedDeviceServiceHandler
	warderv1connect.UnimplementedTokenServiceHandler
	warderv1connect.UnimplementedLeaseServiceHandler

	ca     *x509.Certificate
	caKey  *ecdsa.PrivateKey
	audit  *fakeAudit
	risk   *fakeRisk
	second atomic.Pointer[httptest.Server] // node n2, which is a member but not in the context file; nil if it was not started
	server *httptest.Server
	sealed atomic.Bool
	behind atomic.Int32 // how many more times GetStatus reports a problem

	latency       atomic.Int64 // how long each request takes
	statusTimeout atomic.Int64 // how long the last caller of GetStatus would have waited

	recovery fakeRecovery
	upgrades fakeUpgrades

	mu          sync.Mutex // guards the fields below
	policies    map[string]*warderv1.Policy
	identities  map[string]*warderv1.Identity
	credentials map[string]*storedCredential
	keys        map[string]*ecdsa.PrivateKey
	rotations   int
	tokens      int
}

type storedCredential struct {
	facts  *warderv1.Credential
	fields []*warderv1.SecretField
}

func newFake(t testing.TB) *fake {
	t.Helper()
	f := &fake{
		policies: map[string]*warderv1.Policy{}, identities: map[string]*warderv1.Identity{},
		credentials: map[string]*storedCredential{}, keys: map[string]*ecdsa.PrivateKey{},
	}
	f.caKey, f.ca = newCA(t)
	f.audit = newFakeAudit(t, "n1", 0)
	f.risk = &fakeRisk{}
	f.server = f.serve(t, "n1", f.audit)
	return f
}

// serve starts a node. It has its own audit log and shares all other state with the other nodes.
func (f *fake) serve(t testing.TB, node string, log *fakeAudit) *httptest.Server {
	t.Helper()
	server := memnet.NewUnstartedServer(t, f.handler(t, false, log))
	pool := x509.NewCertPool()
	pool.AddCert(f.ca)
	nodeKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{f.sign(t, nodeKey.Public(), "/node/"+node)}, PrivateKey: nodeKey}},
		ClientAuth:   tls.VerifyClientCertIfGiven, ClientCAs: pool,
	}
	server.EnableHTTP2 = true
	server.StartTLS()
	return server
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCA(t testing.TB) (*ecdsa.PrivateKey, *x509.Certificate) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	ca, err := x509.ParseCertificate(der)
	must(t, err)
	return key, ca
}

func (f *fake) sign(t testing.TB, public any, path string) []byte {
	der, err := f.certify(public, path)
	if t != nil {
		must(t, err)
	}
	return der
}

func (f *fake) certify(public any, path string) ([]byte, error) {
	return f.certifyFor(public, path, time.Minute, time.Hour)
}

// certifyFor issues a certificate. It became valid the duration began ago, and expires after the duration ends.
func (f *fake) certifyFor(public any, path string, began, ends time.Duration) ([]byte, error) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(7), URIs: []*url.URL{{Scheme: "spiffe", Host: trustDomain, Path: path}},
		NotBefore: time.Now().Add(-began), NotAfter: time.Now().Add(ends), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	return x509.CreateCertificate(rand.Reader, template, f.ca, public, f.caKey)
}

func (f *fake) caPEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.ca.Raw}))
}

// fromCSR issues a certificate for a certificate request.
func (f *fake) fromCSR(csr []byte, path string) (*warderv1.Certificate, error) {
	request, err := x509.ParseCertificateRequest(csr)
	if err != nil || request.CheckSignature() != nil {
		return nil, reason.New(warderv1.Reason_REASON_INVALID_ARGUMENT, "csr: does not prove possession of its key")
	}
	der, err := f.certify(request.PublicKey, path)
	chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return &warderv1.Certificate{ChainPem: string(chain), CaCertificatePem: f.caPEM(), Serial: "7", NotAfter: timestamppb.New(time.Now().Add(time.Hour))}, err
}

// serveSocket serves the node's API on a unix socket.
func (f *fake) serveSocket(t testing.TB, path string) {
	t.Helper()
	listener, err := memnet.Of(t).Listen("unix", path)
	must(t, err)
	server := &http.Server{Handler: f.handler(t, true, f.audit), ReadHeaderTimeout: time.Minute}
	done := make(chan struct{})
	go func() { defer close(done); _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close(); <-done })
}

// serveMetrics serves a metrics page and returns its address.
func serveMetrics(t testing.TB) string {
	t.Helper()
	server := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, "# TYPE process_cpu_seconds_total counter\nprocess_cpu_seconds_total 12.5\n")
	}))
	return server.URL + "/metrics"
}

// sharedChecker compiles the rules of each request once for all tests.
var sharedChecker = sync.OnceValues(func() (*codec.Checker, error) { return codec.NewChecker() })

func (f *fake) handler(t testing.TB, local bool, log *fakeAudit) http.Handler {
	t.Helper()
	checker, err := sharedChecker()
	must(t, err)
	mux := http.NewServeMux()
	rpcs := connect.NewServer(checker.Interceptor())
	warderv1connect.RegisterSystemServiceHandler(rpcs, f)
	warderv1connect.RegisterClusterServiceHandler(rpcs, fakeCluster{fake: f})
	warderv1connect.RegisterIdentityServiceHandler(rpcs, f)
	warderv1connect.RegisterDiagnosisServiceHandler(rpcs, fakeDiagnosis{fake: f, isSecond: log != f.audit})
	warderv1connect.RegisterPolicyServiceHandler(rpcs, f)
	warderv1connect.RegisterCredentialServiceHandler(rpcs, f)
	warderv1connect.RegisterUpgradeServiceHandler(rpcs, &f.upgrades)
	warderv1connect.RegisterKeyServiceHandler(rpcs, f)
	warderv1connect.RegisterDeviceServiceHandler(rpcs, f)
	warderv1connect.RegisterTokenServiceHandler(rpcs, f)
	warderv1connect.RegisterRecoveryServiceHandler(rpcs, &f.recovery)
	warderv1connect.RegisterBackupServiceHandler(rpcs, fakeBackups{})
	warderv1connect.RegisterLeaseServiceHandler(rpcs, f)
	warderv1connect.RegisterAuditServiceHandler(rpcs, log)
	warderv1connect.RegisterRiskServiceHandler(rpcs, f.risk)
	warderv1connect.RegisterBotServiceHandler(rpcs, fakeBots{})
	connecthttp.Mount(mux, rpcs, codec.HandlerOptions(1<<20)...)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Duration(f.latency.Load()))
		enrol := strings.HasSuffix(r.URL.Path, "/EnrolDevice")
		if !local && !enrol && len(r.TLS.PeerCertificates) == 0 {
			refuse := reason.New(warderv1.Reason_REASON_UNAUTHENTICATED, "no client certificate")
			_ = connecthttp.NewErrorWriter().Write(w, r, refuse)
			return
		}
		if strings.HasSuffix(r.URL.Path, "/ListAuditAnchors") && r.Header.Get("Warder-Consistency") != "linearizable" {
			refuse := reason.New(warderv1.Reason_REASON_STALE, "the latest anchor may be missing: ask for a linearizable answer")
			_ = connecthttp.NewErrorWriter().Write(w, r, refuse)
			return
		}
		ctx := r.Context()
		if !local && len(r.TLS.PeerCertificates) > 0 {
			ctx = context.WithValue(ctx, callerKey{}, r.TLS.PeerCertificates[0].URIs[0].Path)
		}
		mux.ServeHTTP(w, r.WithContext(context.WithValue(ctx, tokenKey{}, r.Header.Get("Authorization"))))
	})
}

type (
	callerKey struct{}
	tokenKey  struct{}
)

// needToken returns an error if a workload or a device calls without a token.
func needToken(ctx context.Context) error {
	caller, _ := ctx.Value(callerKey{}).(string)
	if strings.Contains(caller, "/operator/") || ctx.Value(tokenKey{}) == "Bearer token-of-the-fake" {
		return nil
	}
	return reason.New(warderv1.Reason_REASON_UNAUTHENTICATED, "a token is needed")
}

func notFound(what string) error {
	return reason.With(&warderv1.ErrorInfo{Reason: warderv1.Reason_REASON_NOT_FOUND, IncidentId: "i-42"}, what+" does not exist")
}
