package bots_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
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
	node    *testnode.Node                        // set only by startNode
	prepare func(*testnode.Node)                  // changes the node of startNode; may be nil
}

// nodeClients have the endpoint of only one node. pinnedBot's endpoint also names the node, so that it never goes on to the leader.
type nodeClients struct{ operator, bot, pinnedBot *client.Client }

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
	proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	f.proxy = strings.TrimPrefix(proxy.URL, "http://")
	return f
}

// startNode runs a cluster of one node in the test's process.
func (f *fixture) startNode(t *testing.T) {
	t.Helper()
	n := testnode.New(t, "one")
	n.Config.Brokers.Proxy, n.Config.Brokers.CAFile, n.Config.Brokers.PrivateNetworks = f.proxy, f.caFile, f.private
	if f.prepare != nil {
		f.prepare(n)
	}
	if memnet.IsVirtual(t) {
		f.latency = 10 * time.Millisecond
		n.ChangeProgram = func(p *daemon.Program) { saveWork(n.Config.Node, p) }
	}
	logAfterFailure(t, n)
	f.node = n.StartCluster(t)
	f.endpoint, f.operator, f.contextFile = "https://"+n.Config.API.Advertise, n.Client, writeContext(t, n, n.Operator.Certificate, namespace)
	f.dial = func(certificate *tls.Certificate) *client.Client {
		return n.Dial(t, testnode.Caller{Certificate: certificate})
	}
	f.bot = f.dial(f.permitBot(t))
}

func logAfterFailure(t *testing.T, n *testnode.Node) {
	t.Cleanup(func() {
		if text := n.Output.String(); t.Failed() {
			t.Logf("the end of the log of node %s:\n%s", n.Config.Node, text[max(0, len(text)-3000):])
		}
	})
}

// dialBotIn returns a client with the files that "warder bot add" has written.
func (f *fixture) dialBotIn(t *testing.T, dir string) *client.Client {
	t.Helper()
	return testnode.Dial(t, client.Config{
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
	var pause time.Duration
	testcluster.Eventually(t, what, patience, func() error {
		if memnet.IsVirtual(t) { // waiting costs less than asking
			time.Sleep(pause)
			pause = min(2*pause+10*time.Millisecond, time.Second)
		}
		return step()
	})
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
