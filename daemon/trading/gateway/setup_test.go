package gateway

import (
	"bufio"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/leased"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/keystore"
)

const realKey = "TheRealKeyOfTheAccount0123456789"

// builtinProfiles are loaded once, because that takes longer than most tests.
var builtinProfiles = sync.OnceValues(catalog.Builtin)

// testNode is a path with real stores, a credential, and a bot that has a lease for it.
type testNode struct {
	*Path
	t          *testing.T
	access     *accesstest.Pipeline
	leases     *lease.Service
	logged     bytes.Buffer
	profile    *broker.Profile
	credential credential.Handle
	bot        *accesstest.FakeEvidence
	claims     *lease.Claims
	lease      map[string][]byte
	nonce      int64
	respond    atomic.Pointer[func(*http.Request) string]
	now        time.Time // for the trading limits; it stands still, so that no window ends during a test
}

// transportFunc is a transport without HTTP.
type transportFunc func(*broker.Signed) (Response, error)

func (f transportFunc) Send(_ context.Context, signed *broker.Signed, _ netip.Prefix) (Response, error) {
	return f(signed)
}

func answering(status int, body string) transportFunc {
	return func(*broker.Signed) (Response, error) { return Response{Status: status, Body: []byte(body)}, nil }
}

func failing(err error) transportFunc {
	return func(*broker.Signed) (Response, error) { return Response{}, err }
}

func explain(err error) (warderv1.Reason, string) {
	if errors.Is(err, ratelimit.ErrLimited) || errors.Is(err, ratelimit.ErrOverloaded) {
		return warderv1.Reason_REASON_RATE_LIMITED, err.Error()
	}
	return warderv1.Reason_REASON_PERMISSION_DENIED, err.Error()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newTestNode(t *testing.T, profileName string) *testNode {
	t.Helper()
	profiles := must(builtinProfiles())
	n := &testNode{t: t, profile: must(profiles.Get(profileName)), bot: accesstest.CallerNamed(identity.Workload, "default", "bot")}
	n.now = time.Now()
	n.credential = credential.Handle{Namespace: identity.MustName("default"), Name: identity.MustName(profileName)}
	n.access = accesstest.New(t, func(error) string { return "refused" })
	n.leases = lease.New(lease.Config{
		Derive: n.access.Log.Keys().Derive, Revocations: n.access.Tokens, Identities: n.access.Registry, Clock: time.Now,
	})
	if err := n.access.Register(leased.New(accesstest.FakeAuthenticator{}, n.leases)); err != nil {
		t.Fatal(err)
	}
	n.access.PutPolicy(t, "default", `permit (principal, action, resource);`)

	logger := slog.New(slog.NewTextHandler(&n.logged, nil))
	n.Path = New(Config{
		Access: n.access.Pipeline, Profiles: profiles, Credentials: exchangekey.New(n.access.DB, profiles),
		Brokers: connectionsServedBy(t, n.serveHTTP),
		Risk: risk.New(risk.Config{
			DB: n.access.DB, Current: n.access.CheckNodeCurrent, CheckClock: n.access.CheckClock, ClockOffset: func() time.Duration { return 0 }, Node: "one", Logger: logger,
			Market: statedPrices{}, IsLeader: func() bool { return true }, Clock: func() time.Time { return n.now },
			OpenAccount: n.openAccount,
		}),
		IsLeader: func() bool { return true }, Explain: explain, Clock: time.Now, Logger: logger,
	})
	n.answerHTTP(func(*http.Request) string { return httpResponse("", "{}") })
	if err := n.cfg.Risk.Rules.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.putCredential()
	n.issueLease(must(n.access.Registry.Create(t.Context(), n.bot.Principal, nil)))
	return n
}

func (n *testNode) openAccount(ctx context.Context, of credential.Handle) (reader.Source, *broker.Profile, error) {
	client, err := n.Account(ctx, of)
	return client, client.Profile, err
}

// statedPrices is a market in which each order is worth what it states.
type statedPrices struct{ risk.Market }

func (statedPrices) Value(_ context.Context, order trade.OrderFacts, _ money.Amount) (money.Amount, error) {
	return order.Notional, nil
}

func (n *testNode) putCredential() {
	values := credential.Values{"api_key": keystore.NewSecret([]byte(realKey)), "secret": keystore.NewSecret([]byte("c2VjcmV0"))}
	if _, hasPassphrase := n.profile.SecretFields["passphrase"]; hasPassphrase {
		values["passphrase"] = keystore.NewSecret([]byte("words"))
	}
	must(n.cfg.Credentials.Create(n.t.Context(), n.credential, n.profile.Name, values, time.Now()))
}

func (n *testNode) issueLease(to registry.Identity) {
	var err error
	n.claims, n.lease, err = n.leases.Issue(lease.Request{Subject: to, Namespace: n.credential.Namespace, Name: n.credential.Name, TTL: time.Hour}, n.profile)
	if err != nil {
		n.t.Fatal(err)
	}
}

// signed returns a request that the bot has signed with its lease.
func (n *testNode) signed(unsigned wire.Request) Request {
	signed := must(must(n.profile.Parse(unsigned)).Sign(must(n.profile.DecodeFields(n.lease)), time.Now()))
	return Request{Request: signed, ID: "one", Connection: n.bot, Lease: lease.Presented{Text: string(n.lease["api_key"])}}
}

func (n *testNode) binance(method, path, query string) Request {
	return n.signed(wire.Request{Method: method, URL: fmt.Sprintf("https://api.binance.com%s?%s&timestamp=%d", path, query, time.Now().UnixMilli())})
}

func (n *testNode) binanceOrder() Request {
	return n.binance("POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000")
}

func (n *testNode) kraken(method, params string) Request {
	n.nonce = max(n.nonce+1, time.Now().UnixMilli())
	return n.signed(wire.Request{
		Method: "POST", URL: "https://api.kraken.com/0/private/" + method, Body: fmt.Appendf(nil, "nonce=%d%s", n.nonce, params),
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
	})
}

func (n *testNode) krakenOrder() Request {
	return n.kraken("AddOrder", "&pair=XBTUSD&type=buy&ordertype=limit&volume=0.001&price=50000")
}

// ownCall converts a request to one that the node has built itself.
func (n *testNode) ownCall(request Request) broker.LeasedCall {
	return broker.LeasedCall{Call: must(n.profile.Parse(request.Request))}
}

func (n *testNode) send(transport Transport, request Request) Result {
	result := n.Entry(EntryConfig{Name: "gateway/test", Transport: transport}).Send(n.t.Context(), request)
	result.Release()
	return result
}

// allowOneOrder limits the credential to one order.
func (n *testNode) allowOneOrder() {
	must(n.cfg.Risk.Limits.Set(n.t.Context(),
		risk.Limit{Credential: n.credential, Rates: map[risk.Rate]money.Amount{risk.OrdersPerMinute: money.Int(1)}}, nil))
}

// waitForQueue waits until so many requests wait for a nonce.
func (n *testNode) waitForQueue(length int) {
	for q := n.nonces.queueOf(n.credential); ; time.Sleep(time.Millisecond) {
		q.mu.Lock()
		waiting := len(q.waiting)
		q.mu.Unlock()
		if waiting == length {
			return
		}
	}
}

// holdTurn sends a read whose answer arrives when the returned function is called.
func (n *testNode) holdTurn() (release func()) {
	arrived, released := make(chan struct{}), make(chan struct{})
	var sending sync.WaitGroup
	request := n.kraken("Balance", "")
	sending.Go(func() {
		n.send(transportFunc(func(*broker.Signed) (Response, error) {
			close(arrived)
			<-released
			return Response{Status: http.StatusOK}, nil
		}), request)
	})
	<-arrived
	return func() {
		close(released)
		sending.Wait()
	}
}

// answerHTTP sets the exchange's answers. respond returns the bytes of a response, after which the exchange closes the connection.
func (n *testNode) answerHTTP(respond func(*http.Request) string) { n.respond.Store(&respond) }

func (n *testNode) serveHTTP(conn net.Conn) {
	defer conn.Close()
	if request, err := http.ReadRequest(bufio.NewReader(conn)); err == nil && request.ParseForm() == nil {
		_, _ = io.WriteString(conn, (*n.respond.Load())(request))
	}
}

// connectionsServedBy returns connections for which every exchange is one TLS server of the test.
func connectionsServedBy(t *testing.T, serve func(net.Conn)) *Connections {
	profiles, key, roots := must(builtinProfiles()), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), x509.NewCertPool()
	template := &x509.Certificate{DNSNames: profiles.Hosts(), NotAfter: time.Now().AddDate(1, 0, 0)}
	der := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	roots.AddCert(must(x509.ParseCertificate(der)))
	listener := tls.NewListener(memnet.Listen(t), &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}})
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
	network := memnet.Of(t)
	dial := func(ctx context.Context, kind, _ string) (net.Conn, error) {
		return network.Dial(ctx, kind, listener.Addr().String())
	}
	c := NewConnections(sockets.Network{DialFunc: dial}, "", roots, profiles, netip.MustParsePrefix("127.0.0.1/32"))
	t.Cleanup(c.Close)
	return c
}

func httpResponse(headers, body string) string {
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nConnection: close\r\n%sContent-Length: %d\r\n\r\n%s", headers, len(body), body)
}
