package daemon_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/tls"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/stubexchange"
)

// realKey is the credential that is registered at the exchanges. Its secret is valid base64, because Kraken requires that.
var realKey = stubexchange.Key{ID: "real-key-known-only-to-nodes", Secret: "realSecretThatOnlyTheNodesKnow00", Passphrase: "real-passphrase"}

// startTradingNode starts a node that reaches exchanges only through the stub, and stores the credential "binance".
func startTradingNode(t testing.TB) (*testNode, *stubexchange.Server) {
	t.Helper()
	return startTradingNodeWith(t, realKey)
}

// startTradingNodeWith is startTradingNode with another key at the exchanges.
func startTradingNodeWith(t testing.TB, key stubexchange.Key) (*testNode, *stubexchange.Server) {
	t.Helper()
	exchange, err := stubexchange.New(key)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(exchange)
	t.Cleanup(proxy.Close)
	n := newTestNode(t, "one")
	n.cfg.Brokers.Proxy = strings.TrimPrefix(proxy.URL, "http://")
	n.cfg.Brokers.CAFile = filepath.Join(t.TempDir(), "exchanges.pem")
	if err := os.WriteFile(n.cfg.Brokers.CAFile, exchange.CA(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := n.launch(t)
	t.Cleanup(func() {
		if err := run.end(); err != nil {
			t.Errorf("the node ended with %v\n%s", err, n.output)
		}
	})
	n.initCluster(t)
	_, err = n.client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "default", Name: "binance", Profile: "binance",
		Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: "secret", Value: []byte(key.Secret)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return n, exchange
}

// bot is a workload with a lease.
type bot struct {
	*client.Client
	certificate     *tls.Certificate
	id, key, secret string
	text            string            // the part of the key that begins with WARDERLEASE
	fields          map[string][]byte // all fields of the lease
}

func (n *testNode) bot(t testing.TB, name string) *bot {
	t.Helper()
	return n.botWith(t, name, "binance")
}

// botWith returns a workload with a lease for a credential.
func (n *testNode) botWith(t testing.TB, name, credential string) *bot {
	t.Helper()
	who := n.workload(t, "default", name)
	b := &bot{Client: n.dial(t, who), certificate: who.certificate, fields: map[string][]byte{}}
	created, err := b.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: "default", Name: credential, Ttl: durationpb.New(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	b.id = created.GetId()
	for _, field := range created.GetFields() {
		b.fields[field.GetName()] = field.GetValue()
	}
	b.key, b.secret = string(b.fields["api_key"]), string(b.fields["secret"])
	b.text = regexp.MustCompile(`WARDERLEASE[A-Z2-7]+`).FindString(b.key)
	return b
}

// dial returns a client with the caller's certificate.
func (n *testNode) dial(t testing.TB, who caller) *client.Client {
	t.Helper()
	c, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + n.cfg.API.Advertise}, CA: n.roots, TrustDomain: trustDomain, Certificate: client.StaticCertificate(*who.certificate),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// sign returns a request as Binance's clients sign it, with all parameters in the query.
func (b *bot) sign(method, path, params string) client.BrokerRequest {
	params = strings.TrimPrefix(fmt.Sprintf("%s&timestamp=%d", params, time.Now().UnixMilli()), "&")
	mac := hmac.New(sha256.New, []byte(b.secret))
	mac.Write([]byte(params))
	return client.BrokerRequest{
		Method: method, URL: "https://api.binance.com" + path + "?" + params + "&signature=" + hex.EncodeToString(mac.Sum(nil)),
		Header: http.Header{"X-Mbx-Apikey": {b.key}}, Lease: b.key,
	}
}

// sentTo is what a bot's request led to.
type sentTo struct {
	outcome gateway.Outcome
	status  int
	header  http.Header
	body    string
}

func (b *bot) send(t testing.TB, r client.BrokerRequest) sentTo {
	t.Helper()
	response, err := b.SendToBroker(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return sentTo{gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)), response.StatusCode, response.Header, string(body)}
}

const limitOrder = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000"

// A bot trades with its lease. It gets the exchange's responses, and refusals in the exchange's form. It never gets the credential or a
// signature that was made with it.
func TestABotTradesWithoutTheCredential(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource) when { context.class == "read" || context.class == "trade" && context has notional && context.notional <= 10000000000 };`)
	b := n.bot(t, "bot")
	for _, c := range []struct {
		name    string
		request client.BrokerRequest
		outcome gateway.Outcome
		status  int
		body    string // a part of it
	}{
		{"a read", b.sign("GET", "/api/v3/account", ""), gateway.Answered, 200, `"canTrade":true`},
		{"a small order", b.sign("POST", "/api/v3/order", limitOrder), gateway.Answered, 200, `"status":"FILLED"`},
		{"a large order", b.sign("POST", "/api/v3/order", strings.Replace(limitOrder, "0.001", "1", 1)), gateway.Refused, 400, `no policy permits this request`},
		{"a withdrawal", b.sign("POST", "/sapi/v1/capital/withdraw/apply", "coin=BTC&address=thief&amount=1"), gateway.Refused, 400, `no policy permits this request`},
		{"an endpoint that repeats the request", b.sign("GET", "/api/v3/myAllocations", "symbol=BTCUSDT"), gateway.Answered, 404, "removed-by-warder"},
	} {
		got := b.send(t, c.request)
		if got.outcome != c.outcome || got.status != c.status || !strings.Contains(got.body, c.body) {
			t.Errorf("%s: got %+v, want %s, %d and %s", c.name, got, c.outcome, c.status, c.body)
		}
		for _, received := range exchange.Requests() {
			_, signature, _ := strings.Cut(received.Query, "signature=")
			for _, secret := range []string{realKey.ID, realKey.Secret, signature} {
				if secret != "" && strings.Contains(fmt.Sprint(got), secret) {
					t.Fatalf("%s: the response contains %s: %+v", c.name, secret, got)
				}
			}
		}
	}
	if orders := exchange.Orders(); len(orders) != 1 || orders[0].Quantity != "0.001" {
		t.Errorf("the exchange executed %+v, want one order for 0.001", orders)
	}
}

// A request must be signed with the lease in every part that the exchange signs, and come from the lease's owner.
func TestOnlyTheOwnerOfALeaseCanUseIt(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action in [Action::"credential.use", Action::"token.revoke"], resource);`)
	b, thief := n.bot(t, "bot"), n.bot(t, "thief")
	order := b.sign("POST", "/api/v3/order", limitOrder)
	changed := order
	changed.URL = strings.Replace(order.URL, "0.001", "0.002", 1)
	mixed := order
	mixed.Lease = thief.key
	anonymous := &bot{Client: n.dial(t, n.operator)}
	for _, c := range []struct {
		name    string
		sender  *bot
		request client.BrokerRequest
		reason  string
	}{
		{"with another identity's certificate", thief, order, "another identity"},
		{"with an operator's certificate", anonymous, order, "another identity"},
		{"with a changed quantity", b, changed, "not signed with the lease"},
		{"with another lease in the header", thief, mixed, "not signed with the lease"},
		{"with an invented lease", b, client.BrokerRequest{Method: order.Method, URL: order.URL, Header: order.Header, Lease: "WARDERLEASE" + strings.Repeat("A", 80)}, "did not issue the lease"},
	} {
		if got := c.sender.send(t, c.request); got.outcome != gateway.Refused || !strings.Contains(got.body, c.reason) {
			t.Errorf("%s: got %+v, want a refusal with %q", c.name, got, c.reason)
		}
	}
	if _, err := b.Leases.RevokeLease(t.Context(), &warderv1.RevokeLeaseRequest{Id: b.id}); err != nil {
		t.Fatal(err)
	}
	if got := b.send(t, order); got.outcome != gateway.Refused || !strings.Contains(got.body, "revoked") {
		t.Errorf("with a revoked lease: got %+v", got)
	}
	if len(exchange.Requests()) > 0 {
		t.Errorf("the exchange received %+v", exchange.Requests())
	}
	status, err := n.client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if text := fmt.Sprint(status.GetWarnings()); !strings.Contains(text, "workload:default/thief") || !strings.Contains(text, b.id) {
		t.Errorf("the status does not warn about the stolen lease: %s", text)
	}
}

// If the connection to the exchange breaks after a request was sent, nobody knows whether the exchange has executed it. The gateway says
// so, and does not send the request again.
func TestARequestIsSentOnce(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	b := n.bot(t, "bot")
	exchange.Intercept = func(r *stubexchange.Request) bool { return r.Param("symbol") != "BREAKUSDT" }
	for _, request := range []client.BrokerRequest{
		b.sign("GET", "/api/v3/myAllocations", "symbol=BREAKUSDT"), b.sign("POST", "/api/v3/order", strings.Replace(limitOrder, "BTC", "BREAK", 1)),
	} {
		request.Header.Set("Idempotency-Key", "1")                                                   // some HTTP clients repeat requests with this header
		if got := b.send(t, b.sign("GET", "/api/v3/account", "")); got.outcome != gateway.Answered { // leaves an idle connection
			t.Fatalf("got %+v", got)
		}
		before := len(exchange.Requests())
		if got := b.send(t, request); got.outcome != gateway.Unknown || got.status != http.StatusGatewayTimeout || !strings.Contains(got.body, `"code":-1007`) {
			t.Errorf("%s: got %+v, want %s", request.Method, got, gateway.Unknown)
		}
		if sent := len(exchange.Requests()) - before; sent != 1 {
			t.Errorf("%s: the exchange received the request %d times", request.Method, sent)
		}
	}
}

// The audit log has the decision about an order before the exchange gets it, and the exchange's answer after.
func TestOutcomesAreRecorded(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	b := n.bot(t, "bot")
	records := func() []*warderv1.AuditRecord {
		found, err := n.client.Audit.SearchAudit(t.Context(), &warderv1.SearchAuditRequest{Action: "credential.use"})
		if err != nil {
			t.Fatal(err)
		}
		var list []*warderv1.AuditRecord
		for _, entry := range found.GetEntries() {
			list = append(list, entry.GetRecord())
		}
		return list
	}
	var before []*warderv1.AuditRecord
	exchange.Intercept = func(*stubexchange.Request) bool { before = records(); return true }
	got := b.send(t, b.sign("POST", "/api/v3/order", limitOrder))
	if len(before) != 1 || before[0].GetRequestId() != got.header.Get(gateway.RequestHeader) || before[0].GetBrokerPath() != "/api/v3/order" {
		t.Errorf("when the exchange got the order, the audit log had %v", before)
	}
	after := records()
	for deadline := time.Now().Add(testTimeout); len(after) < 2 && time.Now().Before(deadline); after = records() {
		time.Sleep(time.Millisecond) // the outcome is written after the response
	}
	if len(after) != 2 || after[1].GetRequestId() != before[0].GetRequestId() || !strings.Contains(fmt.Sprint(after[1].GetContext()), "order_id") {
		t.Errorf("after the exchange's answer, the audit log has %v", after)
	}
}

// Bots share the exchange's rate limit. Before it is used up, reads must wait, then orders. Cancellations pass.
func TestCancellationsAreLeftOfTheRateLimit(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	b := n.bot(t, "bot")
	exchange.Header = func(r *stubexchange.Request) http.Header { // the bot says how much the exchange shall report
		return http.Header{"X-Mbx-Used-Weight-1m": {r.Header.Get("Report")}}
	}
	if left := time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)); left < 5*time.Second {
		time.Sleep(left) // Binance's limit begins again with each minute
	}
	read, order, cancel := b.sign("GET", "/api/v3/account", ""), b.sign("POST", "/api/v3/order", limitOrder), b.sign("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1")
	read.Header.Set("Report", "5000")
	if first, second := b.send(t, read), b.send(t, read); first.outcome != gateway.Answered || second.outcome != gateway.Unsent {
		t.Errorf("two reads of a bot without orders: %+v, %+v", first, second)
	}
	for _, c := range []struct {
		used          string // of 6000
		reads, orders bool
	}{{"5000", true, true}, {"5500", true, false}, {"5600", false, false}} { // a bot with orders may need to read for its exit
		cancel.Header.Set("Report", c.used)
		order.Header.Set("Report", c.used)
		read.Header.Set("Report", c.used)
		if got := b.send(t, cancel); got.outcome != gateway.Answered {
			t.Fatalf("a cancellation after %s: %+v", c.used, got)
		}
		for _, request := range []struct {
			client.BrokerRequest
			passes bool
		}{{read, c.reads}, {order, c.orders}} {
			got := b.send(t, request.BrokerRequest)
			if (got.outcome == gateway.Answered) != request.passes || !request.passes && (got.outcome != gateway.Unsent || got.header.Get("Retry-After") == "") {
				t.Errorf("%s after %s: %+v", request.Method, c.used, got)
			}
		}
	}
	status, err := n.client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if known := status.GetBrokers(); len(known) != 1 || known[0].GetHost() != "api.binance.com" || known[0].GetRateLimitLeft() <= 0 || known[0].GetRateLimitLeft() > 0.2 {
		t.Errorf("the status has the brokers %v; less than a tenth of the rate limit is left", known)
	}
}

// One credential's rate limit stops reads with the status 429, after which the agent tries no other node. Orders still pass.
func TestBotsShareTheRateLimitOfTheirCredential(t *testing.T) {
	t.Parallel()
	n, _ := startTradingNode(t)
	n.permit(t, "default", "bots", permitBots)
	n.putKraken(t)
	bots := []*bot{n.botWith(t, "one", "kraken"), n.botWith(t, "two", "kraken")}
	got, sent := sentTo{outcome: gateway.Answered}, 0
	for ; got.outcome == gateway.Answered && sent < 100; sent++ {
		b := bots[sent%2]
		got = b.send(t, b.signKraken(t, "/0/private/OpenOrders", fmt.Sprintf("nonce=%d", time.Now().UnixNano())))
	}
	if sent <= 16 || got.outcome != gateway.Unsent || got.status != http.StatusTooManyRequests || got.header.Get("Retry-After") == "" {
		t.Errorf("read %d: %+v; want the status 429 after at least 16 reads", sent, got)
	}
	if got := bots[0].send(t, bots[0].signKraken(t, "/0/private/AddOrder", fmt.Sprintf(krakenOrder, time.Now().UnixMilli()))); got.outcome != gateway.Answered {
		t.Errorf("an order: %+v", got)
	}
}

// Kraken refuses a request whose nonce is not greater than all earlier ones of the API key. Bots that share a credential do not know each
// other's nonces.
func TestBotsShareIncreasingNonces(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	n.putKraken(t)
	nonce := time.Now().UnixMilli()
	var trading sync.WaitGroup
	for i := range 4 {
		b := n.botWith(t, fmt.Sprintf("bot-%d", i), "kraken")
		trading.Go(func() {
			for j := range int64(5) {
				if got := b.send(t, b.signKraken(t, "/0/private/AddOrder", fmt.Sprintf(krakenOrder, nonce+j))); got.outcome != gateway.Answered || !strings.Contains(got.body, "txid") {
					t.Errorf("got %+v", got)
				}
			}
		})
	}
	trading.Wait()
	if orders := exchange.Orders(); len(orders) != 20 {
		t.Errorf("the exchange executed %d orders, want 20", len(orders))
	}
}

const krakenOrder = "nonce=%d&pair=XBTUSDT&type=buy&ordertype=limit&price=50000&volume=0.001"

// putKraken stores the credential "kraken".
func (n *testNode) putKraken(t testing.TB) {
	t.Helper()
	_, err := n.client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "default", Name: "kraken", Profile: "kraken",
		Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(realKey.ID)}, {Name: "secret", Value: []byte(realKey.Secret)}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// signKraken returns a request as Kraken's clients sign it.
func (b *bot) signKraken(t testing.TB, path, form string) client.BrokerRequest {
	t.Helper()
	secret, err := base64.StdEncoding.DecodeString(b.secret)
	if err != nil {
		t.Error(err)
	}
	nonce, _, _ := strings.Cut(strings.TrimPrefix(form, "nonce="), "&")
	digest := sha256.Sum256([]byte(nonce + form))
	mac := hmac.New(sha512.New, secret)
	mac.Write(append([]byte(path), digest[:]...))
	return client.BrokerRequest{
		Method: "POST", URL: "https://api.kraken.com" + path, Body: []byte(form), Lease: b.key,
		Header: http.Header{"Api-Key": {b.key}, "Api-Sign": {base64.StdEncoding.EncodeToString(mac.Sum(nil))}, "Content-Type": {"application/x-www-form-urlencoded"}},
	}
}
