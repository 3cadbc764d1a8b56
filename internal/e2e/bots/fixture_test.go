package bots_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/config"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
)

// patience bounds everything that a test waits for. It is long, because the machine may be busy.
const patience = 2 * time.Minute

// namespace has the credentials and the bots.
const namespace = "trading"

// fixture is a cluster that reaches only simulated exchanges. Each exchange has a stub of its own, so that tests can move its prices.
type fixture struct {
	exchanges     []*exchange
	withSockets   []*exchange
	stubs         map[string]*stubexchange.Server // by exchange
	gateways      map[string]http.Handler         // FIX gateways, by host and port
	proxy, caFile string
	private       []string // the networks that startNode allows
	operator, bot *client.Client
	contextFile   string        // of the operator
	endpoint      string        // set only by startNode
	hasFaults     bool          // there are several nodes, of which one may be down
	nodes         []nodeClients // empty if the node runs in the test's process
	requests      atomic.Int64
	latency       time.Duration // of a bot's request; in virtual time, all would otherwise arrive at once

	dial    func(*tls.Certificate) *client.Client // set only by startNode
	prepare func(*config.Config, *daemon.Program) // changes the node of startNode; may be nil
}

// nodeClients reach only one node.
type nodeClients struct{ operator, bot *client.Client }

// nextClient returns the client for the bot's next request. Each node gets some of the requests.
func (f *fixture) nextClient() *client.Client {
	if at := int(f.requests.Add(1)) % (len(f.nodes) + 1); at < len(f.nodes) {
		return f.nodes[at].bot
	}
	return f.bot
}

// newFixture starts the exchanges that have files in testdata, and more. The caller starts the nodes.
func newFixture(t *testing.T, more ...*exchange) *fixture {
	t.Helper()
	f := &fixture{exchanges: loadExchanges(t), stubs: map[string]*stubexchange.Server{}, caFile: filepath.Join(t.TempDir(), "exchanges.pem")}
	var authorities []byte
	byHost := map[string]*stubexchange.Server{}
	f.withSockets = loadSocketFiles(t, f.exchanges)
	for _, e := range slices.Concat(f.exchanges, f.withSockets, more) {
		if f.stubs[e.name] != nil {
			continue
		}
		stub, err := stubexchange.New(stubexchange.Key{})
		must(t, err)
		f.stubs[e.name], authorities = stub, append(authorities, stub.CA()...)
		for _, address := range slices.Concat(e.spec.Hosts, e.profile.SocketAddresses()) {
			host, _, _ := strings.Cut(address, "/")
			byHost[host] = stub
		}
	}
	must(t, os.WriteFile(f.caFile, authorities, 0o600))
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if gateway := f.gateways[r.Host]; gateway != nil {
			gateway.ServeHTTP(w, r)
			return
		}
		host, _, _ := strings.Cut(r.Host, ":")
		if stub := byHost[host]; stub != nil {
			stub.ServeHTTP(w, r)
			return
		}
		http.Error(w, "no exchange has this name", http.StatusBadGateway)
	}))
	t.Cleanup(proxy.Close)
	f.proxy = strings.TrimPrefix(proxy.URL, "http://")
	return f
}

// forEachExchange runs a subtest for each exchange, all at the same time, because they mostly wait.
func (f *fixture) forEachExchange(t *testing.T, test func(*testing.T, *exchange)) {
	f.forEach(t, f.exchanges, test)
}

func (f *fixture) forEach(t *testing.T, exchanges []*exchange, test func(*testing.T, *exchange)) {
	var running sync.WaitGroup
	for _, e := range exchanges {
		running.Go(func() { t.Run(e.name, func(t *testing.T) { test(t, e) }) })
	}
	running.Wait()
}

// startNode runs a cluster of one node in the test's process.
func (f *fixture) startNode(t *testing.T) {
	t.Helper()
	cfg, err := config.Config{
		Node: "one", DataDir: t.TempDir(), TrustDomain: testcluster.TrustDomain, Dev: true, API: config.API{Listen: []string{testcluster.FreeAddress(t)}},
		Cluster: config.Cluster{Listen: testcluster.FreeAddress(t)}, Metrics: config.Metrics{Listen: testcluster.FreeAddress(t)},
		Brokers: config.Brokers{Proxy: f.proxy, CAFile: f.caFile, PrivateNetworks: f.private},
		Limits:  config.Limits{HeaderTimeout: time.Minute}, Staleness: patience, // the machine may be busy
	}.ValidateWithDefaults()
	must(t, err)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	program := daemon.Program{Stdout: log, Stderr: log, Version: "test", NewRSAKey: hsmtest.NewRSAKey}
	if f.prepare != nil {
		f.prepare(&cfg, &program)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- daemon.Run(ctx, cfg, program) }()
	t.Cleanup(func() {
		stop()
		must(t, <-ended)
		must(t, log.Close())
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the end of the node's log:\n%s", text[max(0, len(text)-3000):])
		}
	})
	socket := filepath.Join(cfg.DataDir, "warder.sock")
	retry(t, "the node has a socket", func() error { _, err := os.Stat(socket); return err })
	local := dialPatiently(t, client.Config{Endpoints: []string{"unix://" + socket}})
	defer local.Close()
	key, csr, err := testcluster.NewKey()
	must(t, err)
	created, err := local.System.InitCluster(t.Context(), &warderv1.InitClusterRequest{
		ClusterName: "test", TrustDomain: cfg.TrustDomain, OperatorNamespace: "system", OperatorName: "admin", OperatorCsr: csr,
	})
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(created.GetCaCertificatePem()))
	dial := func(certificate *tls.Certificate) *client.Client {
		return dialPatiently(t, client.Config{
			Endpoints: []string{"https://" + cfg.API.Advertise}, CA: roots, TrustDomain: cfg.TrustDomain, Certificate: client.StaticCertificate(*certificate),
		})
	}
	certificate, err := testcluster.ParseCertificate(key, created.GetOperatorCertificatePem())
	must(t, err)
	f.endpoint = "https://" + cfg.API.Advertise
	f.contextFile = writeContext(t, f.endpoint, created.GetCaCertificatePem(), created.GetOperatorCertificatePem(), certificate)
	f.operator, f.dial = dial(certificate), dial
	f.bot = dial(f.permitBot(t))
}

// dialPatiently returns a client whose time limits are all patience.
func dialPatiently(t *testing.T, cfg client.Config) *client.Client {
	t.Helper()
	cfg.Timeout, cfg.AttemptTimeout, cfg.DialTimeout = patience, patience, patience
	c, err := client.Dial(cfg)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// dialBotIn returns a client with the files that "warder bot add" has written.
func (f *fixture) dialBotIn(t *testing.T, dir string) *client.Client {
	t.Helper()
	return dialPatiently(t, client.Config{
		Endpoints: []string{f.endpoint}, CAFile: filepath.Join(dir, "ca.pem"), TrustDomain: testcluster.TrustDomain,
		Certificate: client.CertificateFiles(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem")),
	})
}

// botIdentity is the identity of the bots that the tests implement themselves.
func botIdentity() *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: "bot"}
}

// permitBot lets workloads read, trade and cancel, and returns the certificate of botIdentity.
func (f *fixture) permitBot(t *testing.T) *tls.Certificate {
	t.Helper()
	_, err := f.operator.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{
		Namespace: namespace, Name: "bots",
		Text: `permit (principal is Workload, action == Action::"credential.use", resource is Credential) when { ["read", "trade", "cancel"].contains(context.class) };`,
	})
	must(t, err)
	return (&testcluster.Cluster{Client: f.operator}).CreateWorkload(t, namespace, botIdentity().GetName())
}

// retry repeats a step until it succeeds.
func retry(t testing.TB, what string, step func() error) {
	t.Helper()
	testcluster.Eventually(t, what, patience, step)
}

// operate runs a step of the operator. It repeats the step only while nodes may be down.
func (f *fixture) operate(t testing.TB, what string, step func(context.Context) error) {
	t.Helper()
	run := func() error { return step(client.Linearizable(t.Context())) }
	if f.hasFaults {
		retry(t, what, run)
	} else if err := run(); err != nil {
		t.Fatal(fmt.Errorf("%s: %w", what, err))
	}
}
