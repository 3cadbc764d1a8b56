package trading_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// A bot trades with its lease. It gets the exchange's responses, and refusals in the exchange's form. It never gets the credential or a
// signature that was made with it.
func TestABotTradesWithoutTheCredential(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource) when { context.class == "read" || context.class == "trade" && context has notional && context.notional <= 10000000000 };`)
		b := n.Bot(t, "bot")
		for _, c := range []struct {
			name    string
			request client.BrokerRequest
			outcome gateway.Outcome
			status  int
			body    string // a part of it
		}{
			{"a read", b.Sign("GET", "/api/v3/account", ""), gateway.Answered, 200, `"canTrade":true`},
			{"a small order", b.Sign("POST", "/api/v3/order", testnode.LimitOrder), gateway.Answered, 200, `"status":"FILLED"`},
			{"a large order", b.Sign("POST", "/api/v3/order", strings.Replace(testnode.LimitOrder, "0.001", "1", 1)), gateway.Refused, 400, `no policy permits this request`},
			{"a withdrawal", b.Sign("POST", "/sapi/v1/capital/withdraw/apply", "coin=BTC&address=thief&amount=1"), gateway.Refused, 400, `no policy permits this request`},
			{"an endpoint that repeats the request", b.Sign("GET", "/api/v3/myAllocations", "symbol=BTCUSDT"), gateway.Answered, 404, "removed-by-warder"},
		} {
			got := b.Send(t, c.request)
			if got.Outcome != c.outcome || got.Status != c.status || !strings.Contains(got.Body, c.body) {
				t.Errorf("%s: got %+v, want %s, %d and %s", c.name, got, c.outcome, c.status, c.body)
			}
			for _, received := range exchange.Requests() {
				_, signature, _ := strings.Cut(received.Query, "signature=")
				for _, secret := range []string{testnode.RealKey.ID, testnode.RealKey.Secret, signature} {
					if secret != "" && strings.Contains(fmt.Sprint(got), secret) {
						t.Fatalf("%s: the response contains %s: %+v", c.name, secret, got)
					}
				}
			}
		}
		if orders := exchange.Orders(); len(orders) != 1 || orders[0].Quantity != "0.001" {
			t.Errorf("the exchange executed %+v, want one order for 0.001", orders)
		}
	})
}

// A request must be signed with the lease in every part that the exchange signs, and come from the lease's owner.
func TestOnlyTheOwnerOfALeaseCanUseIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action in [Action::"credential.use", Action::"token.revoke"], resource);`)
		b, thief := n.Bot(t, "bot"), n.Bot(t, "thief")
		order := b.Sign("POST", "/api/v3/order", testnode.LimitOrder)
		changed := order
		changed.URL = strings.Replace(order.URL, "0.001", "0.002", 1)
		mixed := order
		mixed.Lease = thief.Key
		anonymous := &testnode.Bot{Client: n.Dial(t, n.Operator)}
		for _, c := range []struct {
			name    string
			sender  *testnode.Bot
			request client.BrokerRequest
			reason  string
		}{
			{"with another identity's certificate", thief, order, "another identity"},
			{"with an operator's certificate", anonymous, order, "another identity"},
			{"with a changed quantity", b, changed, "not signed with the lease"},
			{"with another lease in the header", thief, mixed, "not signed with the lease"},
			{"with an invented lease", b, client.BrokerRequest{Method: order.Method, URL: order.URL, Header: order.Header, Lease: "WARDERLEASE" + strings.Repeat("A", 80)}, "did not issue the lease"},
		} {
			if got := c.sender.Send(t, c.request); got.Outcome != gateway.Refused || !strings.Contains(got.Body, c.reason) {
				t.Errorf("%s: got %+v, want a refusal with %q", c.name, got, c.reason)
			}
		}
		if _, err := b.Leases.RevokeLease(t.Context(), &warderv1.RevokeLeaseRequest{Id: b.Id}); err != nil {
			t.Fatal(err)
		}
		if got := b.Send(t, order); got.Outcome != gateway.Refused || !strings.Contains(got.Body, "revoked") {
			t.Errorf("with a revoked lease: got %+v", got)
		}
		if len(exchange.Requests()) > 0 {
			t.Errorf("the exchange received %+v", exchange.Requests())
		}
		status, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if text := fmt.Sprint(status.GetWarnings()); !strings.Contains(text, "workload:default/thief") || !strings.Contains(text, b.Id) {
			t.Errorf("the status does not warn about the stolen lease: %s", text)
		}
	})
}

// If the connection to the exchange breaks after a request was sent, nobody knows whether the exchange has executed it. The gateway says
// so, and does not send the request again.
func TestARequestIsSentOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		exchange.Intercept = func(r *stubexchange.Request) bool { return r.Param("symbol") != "BREAKUSDT" }
		for _, request := range []client.BrokerRequest{
			b.Sign("GET", "/api/v3/myAllocations", "symbol=BREAKUSDT"), b.Sign("POST", "/api/v3/order", strings.Replace(testnode.LimitOrder, "BTC", "BREAK", 1)),
		} {
			request.Header.Set("Idempotency-Key", "1")                                                   // some HTTP clients repeat requests with this header
			if got := b.Send(t, b.Sign("GET", "/api/v3/account", "")); got.Outcome != gateway.Answered { // leaves an idle connection
				t.Fatalf("got %+v", got)
			}
			before := len(exchange.Requests())
			if got := b.Send(t, request); got.Outcome != gateway.Unknown || got.Status != http.StatusGatewayTimeout || !strings.Contains(got.Body, `"code":-1007`) {
				t.Errorf("%s: got %+v, want %s", request.Method, got, gateway.Unknown)
			}
			if sent := len(exchange.Requests()) - before; sent != 1 {
				t.Errorf("%s: the exchange received the request %d times", request.Method, sent)
			}
		}
	})
}

// The audit log has the decision about an order before the exchange gets it, and the exchange's answer after.
func TestOutcomesAreRecorded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		records := func() []*warderv1.AuditRecord {
			found, err := n.Client.Audit.SearchAudit(t.Context(), &warderv1.SearchAuditRequest{Action: "credential.use"})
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
		got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder))
		if len(before) != 1 || before[0].GetRequestId() != got.Header.Get(gateway.RequestHeader) || before[0].GetBrokerPath() != "/api/v3/order" {
			t.Errorf("when the exchange got the order, the audit log had %v", before)
		}
		after := records()
		for deadline := time.Now().Add(testnode.Timeout); len(after) < 2 && time.Now().Before(deadline); after = records() {
			time.Sleep(time.Millisecond) // the outcome is written after the response
		}
		if len(after) != 2 || after[1].GetRequestId() != before[0].GetRequestId() || !strings.Contains(fmt.Sprint(after[1].GetContext()), "order_id") {
			t.Errorf("after the exchange's answer, the audit log has %v", after)
		}
	})
}

// Bots share the exchange's rate limit. Before it is used up, reads must wait, then orders. Cancellations pass.
func TestCancellationsAreLeftOfTheRateLimit(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		exchange.Header = func(r *stubexchange.Request) http.Header { // the bot says how much the exchange shall report
			return http.Header{"X-Mbx-Used-Weight-1m": {r.Header.Get("Report")}}
		}
		if left := time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)); left < 5*time.Second {
			time.Sleep(left) // Binance's limit begins again with each minute
		}
		read, order, cancel := b.Sign("GET", "/api/v3/account", ""), b.Sign("POST", "/api/v3/order", testnode.LimitOrder), b.Sign("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1")
		read.Header.Set("Report", "5000")
		if first, second := b.Send(t, read), b.Send(t, read); first.Outcome != gateway.Answered || second.Outcome != gateway.Unsent {
			t.Errorf("two reads of a bot without orders: %+v, %+v", first, second)
		}
		for _, c := range []struct {
			used          string // of 6000
			reads, orders bool
		}{{"5000", true, true}, {"5500", true, false}, {"5600", false, false}} { // a bot with orders may need to read for its exit
			cancel.Header.Set("Report", c.used)
			order.Header.Set("Report", c.used)
			read.Header.Set("Report", c.used)
			if got := b.Send(t, cancel); got.Outcome != gateway.Answered {
				t.Fatalf("a cancellation after %s: %+v", c.used, got)
			}
			for _, request := range []struct {
				client.BrokerRequest
				passes bool
			}{{read, c.reads}, {order, c.orders}} {
				got := b.Send(t, request.BrokerRequest)
				if (got.Outcome == gateway.Answered) != request.passes || !request.passes && (got.Outcome != gateway.Unsent || got.Header.Get("Retry-After") == "") {
					t.Errorf("%s after %s: %+v", request.Method, c.used, got)
				}
			}
		}
		status, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		if known := status.GetBrokers(); len(known) != 1 || known[0].GetHost() != "api.binance.com" || known[0].GetRateLimitLeft() <= 0 || known[0].GetRateLimitLeft() > 0.2 {
			t.Errorf("the status has the brokers %v; less than a tenth of the rate limit is left", known)
		}
	})
}

// One credential's rate limit stops reads with the status 429, after which the agent tries no other node. Orders still pass.
func TestBotsShareTheRateLimitOfTheirCredential(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		putKraken(t, n)
		bots := []*testnode.Bot{n.BotWith(t, "one", "kraken"), n.BotWith(t, "two", "kraken")}
		got, sent := testnode.SentTo{Outcome: gateway.Answered}, 0
		for ; got.Outcome == gateway.Answered && sent < 100; sent++ {
			b := bots[sent%2]
			got = b.Send(t, signKraken(t, b, "/0/private/OpenOrders", fmt.Sprintf("nonce=%d", time.Now().UnixNano())))
		}
		if sent <= 16 || got.Outcome != gateway.Unsent || got.Status != http.StatusTooManyRequests || got.Header.Get("Retry-After") == "" {
			t.Errorf("read %d: %+v; want the status 429 after at least 16 reads", sent, got)
		}
		if got := bots[0].Send(t, signKraken(t, bots[0], "/0/private/AddOrder", fmt.Sprintf(krakenOrder, time.Now().UnixMilli()))); got.Outcome != gateway.Answered {
			t.Errorf("an order: %+v", got)
		}
	})
}

// Kraken refuses a request whose nonce is not greater than all earlier ones of the API key. Bots that share a credential do not know each
// other's nonces.
func TestBotsShareIncreasingNonces(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		putKraken(t, n)
		nonce := time.Now().UnixMilli()
		var trading sync.WaitGroup
		for i := range 4 {
			b := n.BotWith(t, fmt.Sprintf("bot-%d", i), "kraken")
			trading.Go(func() {
				for j := range int64(5) {
					if got := b.Send(t, signKraken(t, b, "/0/private/AddOrder", fmt.Sprintf(krakenOrder, nonce+j))); got.Outcome != gateway.Answered || !strings.Contains(got.Body, "txid") {
						t.Errorf("got %+v", got)
					}
				}
			})
		}
		trading.Wait()
		if orders := exchange.Orders(); len(orders) != 20 {
			t.Errorf("the exchange executed %d orders, want 20", len(orders))
		}
	})
}

const krakenOrder = "nonce=%d&pair=XBTUSDT&type=buy&ordertype=limit&price=50000&volume=0.001"

// putKraken stores the credential "kraken".
func putKraken(t testing.TB, n *testnode.Node) {
	t.Helper()
	_, err := n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "default", Name: "kraken", Profile: "kraken",
		Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(testnode.RealKey.ID)}, {Name: "secret", Value: []byte(testnode.RealKey.Secret)}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// signKraken returns a request as Kraken's clients sign it.
func signKraken(t testing.TB, b *testnode.Bot, path, form string) client.BrokerRequest {
	t.Helper()
	secret, err := base64.StdEncoding.DecodeString(b.Secret)
	if err != nil {
		t.Error(err)
	}
	nonce, _, _ := strings.Cut(strings.TrimPrefix(form, "nonce="), "&")
	digest := sha256.Sum256([]byte(nonce + form))
	mac := hmac.New(sha512.New, secret)
	mac.Write(append([]byte(path), digest[:]...))
	return client.BrokerRequest{
		Method: "POST", URL: "https://api.kraken.com" + path, Body: []byte(form), Lease: b.Key,
		Header: http.Header{"Api-Key": {b.Key}, "Api-Sign": {base64.StdEncoding.EncodeToString(mac.Sum(nil))}, "Content-Type": {"application/x-www-form-urlencoded"}},
	}
}

// BenchmarkOrder sends orders through the gateway to an exchange in this process.
func BenchmarkOrder(b *testing.B) {
	n, _ := testnode.StartTrading(b)
	n.Permit(b, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	bot := n.Bot(b, "bot")
	b.ReportAllocs()
	for b.Loop() {
		if got := bot.Send(b, bot.Sign("POST", "/api/v3/order", testnode.LimitOrder)); got.Outcome != gateway.Answered {
			b.Fatalf("got %+v", got)
		}
	}
}
