package daemon_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/cli"
	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// firstEndpoint leads to node three at first, and later to whatever the test puts in its place.
const firstEndpoint = "127.0.0.1:7001"

// callersFixture has three nodes, and a workload whose first endpoint goes bad.
type callersFixture struct {
	*testnode.Fixture
	nodes    []*testnode.Node
	exchange *stubexchange.Server
	link     *memnet.Link
	target   atomic.Value // the address behind firstEndpoint
	requests atomic.Int64 // that have reached a server which fails verification
	formerCA *pki.CA      // the workload trusts it, and the test can issue its certificates
}

//suite:slow
func TestCallersUseAnyHealthyNode(t *testing.T) {
	for name, test := range map[string]struct {
		spoil func(*callersFixture)
		cause string // in the error of a caller that has no healthy node
	}{
		"untrusted": {func(f *callersFixture) { f.replaceNode(f.nodeCertificate(f.newCA(), time.Now())) }, "did not issue its certificate"},
		"expired": {
			func(f *callersFixture) {
				f.replaceNode(f.nodeCertificate(f.formerCA, time.Now().Add(-3*testnode.Year)))
			}, "has expired",
		},
		"sealed":     {func(f *callersFixture) { f.nodes[2].Seal(f.T) }, "is sealed"},
		"removed":    {(*callersFixture).removeNode, "out of date|no leader"},
		"frozen":     {func(f *callersFixture) { f.link.Block() }, "cannot connect"},
		"not Warder": {func(f *callersFixture) { f.replaceNode(nil) }, "not look like a TLS handshake"},
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newCallersFixture(t)
			bot := f.newBot()
			f.start("agent --listen 127.0.0.1:8450 --dir $DIR/agent")
			f.start("agent secrets --file $DIR/followed=app:password")
			f.awaitFile("followed", "first")
			f.expectOneOrder("the agent", func() error { return f.orderThroughAgent(bot) })

			test.spoil(f)
			f.expectAtMostOneOrder(bot)
			f.Pipe("second", "credential update app --field password=-")
			f.awaitFile("followed", "second")
			time.Sleep(10 * time.Second) // the agent checks its nodes
			f.expectOneOrder("the running agent", func() error { return f.orderThroughAgent(bot) })
			f.checkNewCallers(bot)

			const down = " --endpoint https://127.0.0.1:7002"
			f.Fails("credential list --timeout 10s --context $DIR/web/context.yaml --endpoint https://"+firstEndpoint+down, test.cause)
			if got := f.requests.Load(); got != 0 {
				t.Errorf("a server that fails verification got %d requests", got)
			}
			f.link.Repair()
		})
	}
}

// checkNewCallers starts each kind of caller. All of them try the bad node first.
func (f *callersFixture) checkNewCallers(bot *testnode.Bot) {
	flags := " --timeout 10s " + f.workloadFlags()
	f.Warder("credential put new --profile static --field password=@$DIR/followed " + f.endpointFlags()) // is not idempotent
	f.Warder("exec --env PASSWORD=app:password"+flags+" -- printenv PASSWORD", "^second\n$")
	f.Warder("agent secrets --once --file $DIR/once=app:password" + flags)
	f.awaitFile("once", "second")
	f.Warder("agent crl default/devices --once --out $DIR/list" + flags)
	f.awaitFile("list", "X509 CRL")
	f.Fails("agent sign boot --input $DIR/once --module $DIR/once"+flags+" -- true", "true has ended without signing")

	var written testnode.LockedBuffer
	kubernetes := memnet.NewServer(f.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.NotFound(w, r)
			return
		}
		io.Copy(io.MultiWriter(w, &written), r.Body)
	}))
	f.Warder("agent kubernetes --once --secret default/app=app --server " + kubernetes.URL + flags)
	f.Match("agent kubernetes", written.String(), []string{`"password":"c2Vjb25k"`})

	rotator := f.start("agent rotate rotated -- true")
	f.start("agent --listen 127.0.0.1:8451 --dir $DIR/new-agent")
	time.Sleep(5 * time.Second)
	f.Match("agent rotate", rotator.String(), []string{"waiting for rotations", "!trying again"})
	f.expectOneOrder("a new agent", func() error { return f.orderAt("127.0.0.1:8451", bot) })

	secret, err := f.dial().ReadCredential(f.T.Context(), "default/app")
	if err != nil || secret.Fields["password"] != "second" {
		f.T.Errorf("the Go client reads %v, %v", secret.Fields, err)
	}
	f.expectOneOrder("the Go client", func() error { return sendOrder(f.T.Context(), f.dial(), bot) })
}

func newCallersFixture(t *testing.T) *callersFixture {
	exchange, err := stubexchange.New(testnode.RealKey)
	testnode.FailOn(t, err)
	proxy, caFile := memnet.NewServer(t, exchange), filepath.Join(t.TempDir(), "exchanges.pem")
	testnode.FailOn(t, os.WriteFile(caFile, exchange.CA(), 0o600))
	cluster := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
		for _, n := range nodes {
			n.Config.Brokers.Proxy, n.Config.Brokers.CAFile = proxy.Listener.Addr().String(), caFile
		}
	})
	f := &callersFixture{Fixture: cluster.Fixture, nodes: cluster.Nodes, exchange: exchange, link: memnet.NewLink(t)}
	f.target.Store(f.nodes[2].Config.API.Advertise)
	memnet.Route(t, firstEndpoint, func(ctx context.Context, network, _ string) (net.Conn, error) {
		return f.link.Dial(ctx, network, f.target.Load().(string))
	})
	f.Warder("identity create workload:default/web --out $DIR/web")
	f.formerCA = f.newCA()
	f.WriteFile("web/ca.pem", append(f.formerCA.PEM(), f.ReadFile("web/ca.pem")...))
	f.Pipe(`permit (principal is Workload, action, resource);
		permit (principal is Workload, action == Action::"rotation.run", resource);`, "policy put default/web -")
	f.Pipe("first", "credential put app --profile static --field password=-")
	f.Pipe("first", "credential put rotated --profile static --field password=-")
	f.Warder("rotation source rotated --program")
	f.WriteFile("key", []byte(testnode.RealKey.ID))
	f.Pipe(testnode.RealKey.Secret, "credential put binance --profile binance --field api_key=@$DIR/key --field secret=-")
	f.Warder("device ca create default/devices")
	f.Warder("key create boot --purpose firmware --custody sealed --owner workload:default/web")
	time.Sleep(time.Second) // until node three has all of this
	return f
}

func (f *callersFixture) newCA() *pki.CA {
	ca, err := pki.NewCA(testnode.TrustDomain, "former", time.Now().Add(-3*testnode.Year))
	f.Check(err)
	return ca
}

func (f *callersFixture) nodeCertificate(ca *pki.CA, issuedAt time.Time) *tls.Certificate {
	key, csr := testnode.NewCSR(f.T)
	issued, err := ca.IssueNode(csr, "three", []string{"127.0.0.1"}, [32]byte{}, issuedAt)
	f.Check(err)
	return testnode.CertificateOf(f.T, string(issued.PEM), key)
}

// replaceNode puts a web server at the first endpoint. Without a certificate, it speaks plain HTTP.
func (f *callersFixture) replaceNode(certificate *tls.Certificate) {
	server := memnet.NewUnstartedServer(f.T, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { f.requests.Add(1) }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	if certificate == nil {
		server.Start()
	} else {
		server.TLS = &tls.Config{Certificates: []tls.Certificate{*certificate}}
		server.StartTLS()
	}
	f.target.Store(server.Listener.Addr().String())
	f.link.Cut()
	f.link.Repair()
}

func (f *callersFixture) removeNode() {
	f.Warder("operator remove three --yes")
	awaitProblem(f.T, f.nodes[2], "was removed")
}

func (f *callersFixture) endpoints() []string {
	return []string{"https://" + firstEndpoint, "https://" + f.nodes[0].Config.API.Advertise, "https://" + f.nodes[1].Config.API.Advertise}
}

func (f *callersFixture) endpointFlags() string {
	return "--endpoint " + strings.Join(f.endpoints(), ",")
}

func (f *callersFixture) workloadFlags() string {
	return "--context $DIR/web/context.yaml " + f.endpointFlags()
}

func (f *callersFixture) dial() *client.Client {
	file := func(name string) string { return filepath.Join(f.Dir, "web", name) }
	c, err := client.Dial(client.Config{
		Endpoints: f.endpoints(), CAFile: file("ca.pem"), TrustDomain: testnode.TrustDomain, Dial: memnet.Of(f.T).Dial,
		Certificate: client.CertificateFiles(file("certificate.pem"), file("key.pem")),
	})
	f.Check(err)
	f.T.Cleanup(c.Close)
	return c
}

// start runs a command of the workload until the test ends, and returns its output.
func (f *callersFixture) start(command string) *testnode.LockedBuffer {
	output := &testnode.LockedBuffer{}
	own, program, _ := strings.Cut(command, " -- ")
	line := own + " " + f.workloadFlags() + " " + program
	args := strings.Fields(strings.ReplaceAll(line, "$DIR", f.Dir))
	var running sync.WaitGroup
	f.T.Cleanup(running.Wait)
	running.Go(func() {
		env := cli.Env{Args: args, Network: memnet.Of(f.T), Stdout: output, Stderr: output, Getenv: func(string) string { return "" }}
		if code := cli.Run(f.T.Context(), env); code != 0 {
			f.T.Errorf("warder %s: exit code %d\n%s", command, code, output)
		}
	})
	return output
}

func (f *callersFixture) awaitFile(name, text string) {
	f.T.Helper()
	testnode.Eventually(f.T, name+" has "+text, func() error {
		if content, err := os.ReadFile(filepath.Join(f.Dir, name)); !strings.Contains(string(content), text) {
			return errors.Join(err, fmt.Errorf("it has %q", content))
		}
		return nil
	})
}

// newBot returns a Go client with a lease, and with an open connection to the first endpoint.
func (f *callersFixture) newBot() *testnode.Bot {
	bot := &testnode.Bot{Client: f.dial()}
	request := &warderv1.CreateLeaseRequest{Namespace: "default", Name: "binance", Ttl: durationpb.New(time.Hour)}
	lease, err := bot.Leases.CreateLease(f.T.Context(), request)
	f.Check(err)
	fields := map[string]string{}
	for _, field := range lease.GetFields() {
		fields[field.GetName()] = string(field.GetValue())
	}
	bot.Key, bot.Secret = fields["api_key"], fields["secret"]
	f.expectOneOrder("the Go client", func() error { return sendOrder(f.T.Context(), bot.Client, bot) })
	return bot
}

func sendOrder(ctx context.Context, through *client.Client, bot *testnode.Bot) error {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	return checkAnswered(through.SendToBroker(ctx, bot.Sign(http.MethodPost, "/api/v3/order", testnode.LimitOrder)))
}

func (f *callersFixture) orderThroughAgent(bot *testnode.Bot) error {
	return f.orderAt("127.0.0.1:8450", bot)
}

func (f *callersFixture) orderAt(agent string, bot *testnode.Bot) error {
	order := bot.Sign(http.MethodPost, "/api/v3/order", testnode.LimitOrder)
	target, err := url.Parse("http://" + agent + "/" + order.URL)
	f.Check(err)
	return checkAnswered(memnet.Client(f.T).Do(&http.Request{Method: order.Method, URL: target, Header: order.Header, Close: true}))
}

func checkAnswered(response *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s, %s: %s", response.Status, response.Header.Get(gateway.OutcomeHeader), body)
	}
	return err
}

func (f *callersFixture) expectOneOrder(caller string, send func() error) {
	f.T.Helper()
	before := len(f.exchange.Orders())
	err := send()
	if placed := len(f.exchange.Orders()) - before; err != nil || placed != 1 {
		f.T.Errorf("%s has placed %d orders: %v", caller, placed, err)
	}
}

// expectAtMostOneOrder sends an order over a connection from before the failure. If the bad node may have it, no other node may get it.
func (f *callersFixture) expectAtMostOneOrder(bot *testnode.Bot) {
	before := len(f.exchange.Orders())
	err := sendOrder(f.T.Context(), bot.Client, bot)
	placed := len(f.exchange.Orders()) - before
	isPlacedOnce := err == nil && placed == 1
	isLeftUnknown := errors.Is(err, client.ErrOutcomeUnknown) && placed == 0
	if !isPlacedOnce && !isLeftUnknown {
		f.T.Errorf("an order at the moment of the failure was placed %d times: %v", placed, err)
	}
	f.expectOneOrder("the Go client, after the failure", func() error { return sendOrder(f.T.Context(), bot.Client, bot) })
}
