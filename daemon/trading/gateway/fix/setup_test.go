package fix_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	protocol "warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/fix"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/fixwire"
	"warder/internal/testkit/memnet"
	"warder/keystore"
)

const (
	realUser, realPassword = "TheRealUserOfTheAccount", "TheRealPasswordOfTheAccount"
	// address is in the certificate of httptest. The node reaches it only through the test's proxy.
	address  = "fix.example.com:9000"
	patience = 20 * time.Second
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// node is a relay with real stores, a credential of the generic profile, and a bot's lease. The test plays the bot and the exchange.
type node struct {
	t           testing.TB
	version     string
	access      *accesstest.Pipeline
	credentials *exchangekey.Store
	risk        *risk.Controls
	relay       *fix.Relay
	client      *client.Client
	credential  credential.Handle
	lease       map[string][]byte
	dialed      chan net.Conn
	prices      *slowPrices
	stop        func()
}

// slowPrices is a market in which each order is worth what it states. A test can hold the lock to make orders wait.
type slowPrices struct {
	risk.Market
	sync.RWMutex
}

func (p *slowPrices) Value(_ context.Context, order trade.OrderFacts, _ money.Amount) (money.Amount, error) {
	p.RLock()
	defer p.RUnlock()
	return order.Notional, nil
}

func explain(err error) (warderv1.Reason, string) {
	return warderv1.Reason_REASON_PERMISSION_DENIED, err.Error()
}

func newNode(t *testing.T) *node {
	return newNodeFor(t, "4.4", "FIX.4.4")
}

func newNodeFor(t testing.TB, setting, version string) *node {
	t.Helper()
	profiles, bot := must(catalog.Builtin()), accesstest.CallerNamed(identity.Workload, "default", "bot")
	n := &node{t: t, version: version, access: accesstest.New(t, func(error) string { return "refused" }), dialed: make(chan net.Conn, 1), prices: &slowPrices{}}
	leases := lease.New(lease.Config{
		Derive: n.access.Log.Keys().Derive, Revocations: n.access.Tokens, Identities: n.access.Registry, Clock: time.Now,
	})
	if err := n.access.Register(leased.New(accesstest.FakeAuthenticator{}, leases)); err != nil {
		t.Fatal(err)
	}
	n.access.PutPolicy(t, "default", `permit (principal, action, resource);`)

	server, roots := memnet.NewUnstartedServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.relay.ServeHTTP(w, r) })), x509.NewCertPool()
	server.StartTLS()
	roots.AddCert(server.Certificate())
	proxy := memnet.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\n\r\n")
			n.dialed <- tls.Server(conn, &tls.Config{Certificates: server.TLS.Certificates})
		}
	}))

	var logged bytes.Buffer
	logger, brokers := slog.New(slog.NewTextHandler(&logged, nil)), gateway.NewConnections(memnet.Of(t), proxy.Listener.Addr().String(), roots, profiles)
	n.credentials = exchangekey.New(n.access.DB, profiles)
	now := time.Now() // it stands still for the limits, so that no window ends during a test
	n.risk = risk.New(risk.Config{
		DB: n.access.DB, Current: n.access.CheckNodeHealthy, ClockOffset: func() time.Duration { return 0 }, Node: "one", Logger: logger,
		Market: n.prices, IsLeader: func() bool { return true }, Clock: func() time.Time { return now },
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return nil, nil, errors.ErrUnsupported
		},
	})
	if err := n.risk.Rules.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.relay = fix.New(fix.Config{
		Path: gateway.New(gateway.Config{
			Access: n.access.Pipeline, Profiles: profiles, Credentials: n.credentials, Brokers: brokers, Risk: n.risk,
			IsLeader: func() bool { return true }, Explain: explain, Clock: time.Now, Logger: logger,
		}),
		Brokers: brokers, Connection: func(*http.Request) access.Evidence { return bot }, Explain: explain, Observe: func(string, string, time.Duration) {}, Logger: logger,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = n.relay.Run(ctx) })
	n.stop = cancel
	t.Cleanup(func() {
		cancel()
		running.Wait()
		if text := logged.String(); strings.Contains(text, "TheReal") || strings.Contains(text, "panicked") {
			t.Errorf("the log has a secret or a panic:\n%s", text)
		}
	})

	n.credential = credential.Handle{Namespace: identity.MustName("default"), Name: identity.MustName("fix")}
	must(n.credentials.Create(t.Context(), n.credential, "fix", credentialValues(setting), time.Now()))
	request := lease.Request{Subject: must(n.access.Registry.Create(t.Context(), bot.Principal, nil)), Namespace: n.credential.Namespace, Name: n.credential.Name, TTL: time.Hour}
	var err error
	if _, n.lease, err = leases.Issue(request, must(profiles.Get("fix"))); err != nil {
		t.Fatal(err)
	}
	n.client = must(client.Dial(client.Config{Endpoints: []string{server.URL}, CA: roots, Dial: memnet.Of(t).DialFunc}))
	t.Cleanup(n.client.Close)
	return n
}

func credentialValues(version string) credential.Values {
	values := credential.Values{}
	for name, value := range map[string]string{
		"api_key": realUser, "secret": realPassword, "host": "fix.example.com", "port": "9000", "version": version, "sender_comp_id": "FIRM", "target_comp_id": "VENUE",
	} {
		values[name] = keystore.NewSecret([]byte(value))
	}
	return values
}

// peer is the bot or the exchange. Messages are written as "35=D|11=a". The header is added, with the next number unless there is a 34.
type peer struct {
	t              testing.TB
	version        string
	sender, target string
	next           int
	behind         time.Duration // how old its SendingTime is
	write          func([]byte) error
	read           func() ([]byte, error)
	close          func()
	position       protocol.FIXPosition // for the bot
}

func (p *peer) encode(text string) []byte {
	kind, rest, _ := strings.Cut(text+"|", "|")
	header := fmt.Sprintf("%s|49=%s|56=%s|52=%s|", kind, p.sender, p.target, inFIX(time.Now().Add(-p.behind)))
	if !strings.Contains(text, "|34=") {
		header += fmt.Sprintf("34=%d|", p.next)
		p.next++
	}
	return fixwire.AppendMessage(nil, p.version, []byte(strings.ReplaceAll(header+rest, "|", "\x01")))
}

func inFIX(t time.Time) string { return t.UTC().Format(fixwire.TimeFormat) }

func (p *peer) send(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		if err := p.write(p.encode(text)); err != nil {
			p.t.Fatalf("%s sends %s: %v", p.sender, text, err)
		}
	}
}

// expect reads the next message, which must have these fields. "58~text" is a part of a value, and "!43" is a missing tag.
func (p *peer) expect(fields string) string {
	p.t.Helper()
	message, err := p.read()
	text := strings.ReplaceAll(string(message), "\x01", "|")
	if err != nil {
		p.t.Fatalf("%s waits for %s: %v", p.sender, fields, err)
	}
	for field := range strings.SplitSeq(fields+"|8="+p.version+"|49="+p.target+"|56="+p.sender, "|") {
		matches := strings.Contains("|"+text, "|"+field+"|")
		if tag, isMissing := strings.CutPrefix(field, "!"); isMissing {
			matches = !strings.Contains(text, "|"+tag+"=")
		} else if tag, part, isPart := strings.Cut(field, "~"); isPart {
			_, value, _ := strings.Cut(text, "|"+tag+"=")
			matches = strings.Contains(value, part)
		}
		if !matches {
			p.t.Fatalf("%s has got %s, want %s", p.sender, text, field)
		}
	}
	return text
}

// expectNothing checks that no message is before the answer to a TestRequest.
func (p *peer) expectNothing() {
	p.t.Helper()
	p.send("35=1|112=anything")
	p.expect("35=0|112=anything")
}

func (p *peer) expectEnd() {
	p.t.Helper()
	if message, err := p.read(); err == nil {
		p.t.Fatalf("%s has got %q, want the end of the connection", p.sender, message)
	} else if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		p.t.Fatalf("the connection of %s stays open", p.sender)
	}
}

// accept returns the exchange's side of the node's next connection.
func (n *node) accept() *peer {
	n.t.Helper()
	select {
	case conn := <-n.dialed:
		reader := fixwire.NewReader(conn, 1<<20)
		p := &peer{t: n.t, version: n.version, sender: "VENUE", target: "FIRM", next: 1, close: func() { _ = conn.Close() }}
		p.write = func(data []byte) error { _, err := conn.Write(data); return err }
		p.read = func() ([]byte, error) { _ = conn.SetReadDeadline(time.Now().Add(patience)); return reader.Next() }
		n.t.Cleanup(p.close)
		return p
	case <-time.After(patience):
		n.t.Fatal("the node does not connect to the exchange")
		return nil
	}
}

// dial sends a Logon with the lease and these fields. wait returns the result.
func (n *node) dial(number int, fields string, request client.FIXSessionRequest) (bot *peer, wait func() error) {
	bot = &peer{t: n.t, version: n.version, sender: "BOT", target: "WARDER", next: number}
	if !strings.Contains(fields, "|554=") {
		fields += "|554=" + string(n.lease["secret"])
	}
	if request.Address == "" {
		request.Address = address
	}
	request.Lease = string(n.lease["api_key"])
	request.Logon = bot.encode("35=A|98=0|553=" + request.Lease + fields)
	result := make(chan error, 1)
	var session *client.FIXSession
	go func() {
		var err error
		session, err = n.client.OpenFIXSession(context.Background(), request)
		if err != nil {
			n.t.Logf("the Logon has failed: %v", err)
		}
		result <- err
	}()
	bot.write = func(data []byte) error { return session.Write(data) }
	bot.close = func() { session.Close() }
	bot.read = func() ([]byte, error) {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		message, position, err := session.Read(ctx)
		if err == nil {
			bot.position = position
		}
		if bytes.Contains(message, []byte("TheReal")) {
			n.t.Errorf("the bot has got a secret: %q", message)
		}
		return message, errors.Join(ctx.Err(), err)
	}
	return bot, func() error {
		err := <-result
		if err == nil {
			n.t.Cleanup(session.Close)
		}
		return err
	}
}

func (n *node) await(wait func() error) {
	n.t.Helper()
	if err := wait(); err != nil {
		n.t.Fatal(err)
	}
}

// logOn returns both peers after a Logon with these fields. The exchange repeats the real key in its answer, as Deribit does.
func (n *node) logOn(fields string) (bot, exchange *peer) {
	n.t.Helper()
	bot, wait := n.dial(1, fields, client.FIXSessionRequest{})
	exchange = n.accept()
	exchange.expect("35=A|34=1|553=" + realUser + "|554=" + realPassword + fields)
	exchange.send("35=A|98=0|553=" + realUser + "|554=" + realPassword + fields)
	n.await(wait)
	bot.expect("35=A|34=1" + fields)
	return bot, exchange
}

// quiet are the fields of a Logon whose heartbeats do not disturb a test.
const quiet = "|108=600"

func order(id string) string { return "35=D|11=" + id + "|55=BTC-USD|54=1|152=10|40=1" }

func accepted(id string) string {
	return "35=8|11=" + id + "|37=o" + id + "|17=e" + id + "|150=0|39=0|55=BTC-USD|54=1"
}

func cancel(id string) string { return "35=F|11=c" + id + "|41=" + id + "|55=BTC-USD|54=1" }

// placeOrder places an order, and checks that it is the next message on both sides.
func placeOrder(bot, exchange *peer, id string) {
	bot.t.Helper()
	bot.send(order(id))
	exchange.expect(order(id))
	exchange.send(accepted(id))
	bot.expect(accepted(id))
}

// limitTurnover allows orders of this value in a day.
func (n *node) limitTurnover(value int64) {
	must(n.risk.Limits.Set(n.t.Context(), risk.Limit{Credential: n.credential, Symbols: []string{"BTC-USD"},
		Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(value)}}, nil))
}
