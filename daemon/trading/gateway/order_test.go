package gateway

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/lease"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

var placing = answering(http.StatusOK, `{"orderId":7}`)

// unreachable is the transport for requests that must not be sent.
func unreachable(t *testing.T) transportFunc {
	return func(signed *broker.Signed) (Response, error) {
		t.Errorf("%s was sent", signed.URL)
		return Response{}, io.EOF
	}
}

// A protocol supplies only the transport. It gets signing, limits, the audit log and redaction from the path.
func TestAnotherTransportUsesThePath(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.allowOneOrder()
		echo := transportFunc(func(signed *broker.Signed) (Response, error) {
			if records := n.access.AuditRecords(t); len(records) != 1 || records[0].Decision != verify.Allow || records[0].Method != "gateway/test" {
				t.Errorf("when the order is sent, the audit log has %+v", records)
			}
			if key := signed.Header.Get("X-Mbx-Apikey"); key != realKey {
				t.Errorf("the order has the key %s", key)
			}
			return Response{Status: http.StatusOK, Body: []byte(`{"orderId":7,"key":"` + realKey + `"}`)}, nil
		})
		if got := n.send(echo, n.binanceOrder()); got.Outcome != protocol.Answered || string(got.Body) != `{"orderId":7,"key":"removed-by-warder"}` {
			t.Errorf("the first order: %s %s%s", got.Outcome, got.Body, got.Message)
		}
		if got := n.send(unreachable(t), n.binanceOrder()); got.Outcome != protocol.Refused || !errors.Is(got.Err, risk.ErrLimit) {
			t.Errorf("the second order: %+v", got)
		}
		records := n.access.AuditRecords(t)
		if len(records) != 3 || records[1].Method != "gateway/test/outcome" || records[2].Decision != verify.Deny ||
			!strings.Contains(fmt.Sprint(records[2].Inputs), verify.NoteLimits) {
			t.Errorf("the audit log has %+v; want the order, its outcome, and the refusal with its limit", records)
		}
	})
}

// An order uses up the limit unless the broker has certainly not received it.
func TestWhichOrdersCount(t *testing.T) {
	for name, c := range map[string]struct {
		transport transportFunc // nil for HTTP
		http      string
		outcome   protocol.Outcome
	}{
		"placed":            {transport: placing, outcome: protocol.Answered},
		"no ID":             {transport: answering(http.StatusOK, `{}`), outcome: protocol.Answered},
		"status 500":        {transport: answering(http.StatusInternalServerError, `{"code":-2010,"msg":"rejected"}`), outcome: protocol.Answered},
		"status 503":        {transport: answering(http.StatusServiceUnavailable, ``), outcome: protocol.Answered},
		"lost answer":       {transport: failing(io.EOF), outcome: protocol.Unknown},
		"closed connection": {http: "", outcome: protocol.Unknown},
		"cut-off answer":    {http: strings.TrimSuffix(httpResponse("", `{"orderId":7}`), "}"), outcome: protocol.Unknown},
		"panic":             {transport: func(*broker.Signed) (Response, error) { panic("a mistake") }},
		"not sent":          {transport: failing(ErrNotSent), outcome: protocol.Unsent},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := newTestNode(t, "binance")
				n.allowOneOrder()
				var transport Transport = c.transport
				if c.transport == nil {
					transport = n.cfg.Brokers
					n.answerHTTP(func(*http.Request) string { return c.http })
				}
				var got Result
				func() {
					defer func() { _ = recover() }() // the outcome then stays empty
					got = n.send(transport, n.binanceOrder())
				}()
				if got.Outcome != c.outcome {
					t.Errorf("the outcome is %q, want %q: %s", got.Outcome, c.outcome, got.Message)
				}
				next := n.send(placing, n.binanceOrder())
				if counts := errors.Is(next.Err, risk.ErrLimit); counts == (c.outcome == protocol.Unsent) {
					t.Errorf("the next order is %s: %s", next.Outcome, next.Message)
				}
				if err := n.inFlight.Acquire(netip.Prefix{}, maxInFlightPerNetwork); err != nil {
					t.Errorf("an order is still in flight: %v", err)
				}
			})
		})
	}
}

// Only an answer with an ID confirms an order. After any other answer, the order must count until a reading shows what became of it.
func TestUnclearAnswersSettleAsUnknown(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		for name, c := range map[string]struct {
			transport Transport
			id        string
		}{
			"placed":      {placing, "7"},
			"no ID":       {answering(http.StatusOK, `{}`), ""},
			"null":        {answering(http.StatusOK, `{"orderId":null}`), ""},
			"cut off":     {answering(http.StatusOK, `{"orderId":7`), ""},
			"status 500":  {answering(http.StatusInternalServerError, `{"code":-2010}`), ""},
			"lost answer": {failing(io.EOF), ""},
		} {
			request := n.binanceOrder()
			o := n.Entry(EntryConfig{Name: "gateway/test", Transport: c.transport}).newOrder(request)
			o.run(t.Context(), request.evidence())
			if got := o.settlement; !got.IsSent || got.Rejected || got.OrderID != c.id {
				t.Errorf("%s: settled as %+v, want it sent with the ID %q", name, got, c.id)
			}
		}
	})
}

func noOpenOrders(r *http.Request) string {
	if strings.HasPrefix(r.URL.Path, "/sapi/v1/algo/") {
		return httpResponse("", `{"orders":[]}`)
	}
	return httpResponse("", "[]")
}

// The broker lists no open order. That shows the end of an order that it has confirmed. Any other order may still be on its way.
func TestUnconfirmedOrderStaysInTheOpenExposure(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			transport Transport
			stays     bool
		}{
			"placed":      {placing, false},
			"no ID":       {answering(http.StatusOK, `{}`), true},
			"status 502":  {answering(http.StatusBadGateway, `Bad Gateway`), true},
			"lost answer": {failing(io.EOF), true},
		} {
			n := newTestNode(t, "binance")
			n.answerHTTP(noOpenOrders)
			must(n.cfg.Risk.Limits.Set(t.Context(), risk.Limit{
				Credential: n.credential, Symbols: []string{"BTCUSDT"}, Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(50)},
			}, nil))
			if got := n.send(c.transport, n.binanceOrder()); got.Err != nil {
				t.Fatalf("%s: the first order: %v", name, got.Err)
			}
			n.now = time.Now().Add(5 * time.Second)
			if got := n.send(placing, n.binanceOrder()); errors.Is(got.Err, risk.ErrLimit) != c.stays {
				t.Errorf("%s: the second order is %s: %s", name, got.Outcome, got.Message)
			}
		}
	})
}

// Orders that wait for a reading of the account occupy nothing that a cancellation needs. They are authorized again after the wait.
func TestWhileAnOrderWaitsForAReading(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.access.Lanes = ratelimit.NewLanes(map[ratelimit.Lane]ratelimit.LaneLimits{ratelimit.Local: {Slots: 1}})
		must(n.cfg.Risk.Limits.Set(t.Context(), risk.Limit{
			Credential: n.credential, Symbols: []string{"BTCUSDT"}, Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(50)},
		}, nil))
		meanwhile := sync.OnceFunc(func() {
			if got := n.send(placing, n.binance("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7")); got.Outcome != protocol.Answered {
				t.Errorf("a cancellation: %s", got.Message)
			}
			must(0, n.leases.Revoke(t.Context(), n.bot.Principal, n.claims.ID.String()))
		})
		n.answerHTTP(func(r *http.Request) string {
			meanwhile()
			return noOpenOrders(r)
		})
		request := n.binanceOrder()
		o := n.Entry(EntryConfig{Name: "gateway/test", Transport: unreachable(t)}).newOrder(request)
		o.arrived = o.arrived.Add(-2 * slowReservation) // however fast the reading is
		if got := o.run(t.Context(), request.evidence()); !errors.Is(got.Err, lease.ErrRevoked) {
			t.Errorf("the order: %+v", got)
		}
	})
}

func TestAnOrderWithoutAuditRecordIsNotSentAndDoesNotCount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.allowOneOrder()
		if err := n.access.Audit.Close(); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second order would meet the limit if the first counted
			o := n.Entry(EntryConfig{Name: "gateway/test", Transport: unreachable(t)})
			if got := o.Send(t.Context(), n.binanceOrder()); !errors.Is(got.Err, access.ErrAudit) {
				t.Errorf("got %+v, want %v", got, access.ErrAudit)
			}
		}
		n.access.Audit = accesstest.New(t, nil).Audit
		if got := n.send(placing, n.binanceOrder()); got.Outcome != protocol.Answered {
			t.Errorf("with a working log: %s", got.Message)
		}
	})
}

// The broker has the order, so the bot must learn that, and the order must count.
func TestAuditLogFailsWhileTheBrokerAnswers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.allowOneOrder()
		got := n.send(transportFunc(func(signed *broker.Signed) (Response, error) {
			if err := n.access.Audit.Close(); err != nil {
				t.Error(err)
			}
			return placing(signed)
		}), n.binanceOrder())
		if got.Outcome != protocol.Answered {
			t.Errorf("got %+v", got)
		}
		n.access.Audit = accesstest.New(t, nil).Audit
		if got := n.send(unreachable(t), n.binanceOrder()); !errors.Is(got.Err, risk.ErrLimit) {
			t.Errorf("the next order: %+v", got)
		}
	})
}

// An order keeps its reservation while it waits for a nonce. It is checked again afterwards, and does not count if it is refused.
//
//suite:race
func TestRefusalAfterTheWaitForANonce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for name, change := range map[string]func(*testNode) (undo func()){
			"halt": func(n *testNode) func() {
				must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{Reason: "test"}))
				return func() { must(0, n.cfg.Risk.Halts.Resume(t.Context(), risk.Scope{})) }
			},
			"policy": func(n *testNode) func() {
				n.access.PutPolicy(t, "default", `forbid (principal, action, resource);`)
				return func() { n.access.PutPolicy(t, "default", `permit (principal, action, resource);`) }
			},
			"revoked lease": func(n *testNode) func() {
				must(0, n.leases.Revoke(t.Context(), n.bot.Principal, n.claims.ID.String()))
				bot, _ := n.access.Registry.Lookup(n.bot.Principal)
				return func() { n.issueLease(bot) }
			},
		} {
			n := newTestNode(t, "kraken")
			n.allowOneOrder()
			release, order, result := n.holdTurn(), n.krakenOrder(), make(chan Result)
			go func() { result <- n.send(unreachable(t), order) }()
			n.waitForQueue(1)
			if got := n.send(unreachable(t), n.krakenOrder()); !errors.Is(got.Err, risk.ErrLimit) {
				t.Errorf("%s: a second order while the first waits: %+v", name, got)
			}
			undo := change(n)
			release()
			if got := <-result; got.Outcome != protocol.Refused {
				t.Errorf("%s: the waiting order: %+v", name, got)
			}
			undo()
			if got := n.send(placing, n.krakenOrder()); got.Outcome != protocol.Answered {
				t.Errorf("%s: the next order: %s", name, got.Message)
			}
		}
	})
}

func TestCancellationsHaveTheirOwnRoom(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		must(0, n.inFlight.Acquire(netip.Prefix{}, maxInFlightPerNetwork))
		if got := n.send(unreachable(t), n.binanceOrder()); got.Outcome != protocol.Unsent {
			t.Errorf("an order: %+v", got)
		}
		if got := n.send(placing, n.binance("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=7")); got.Outcome != protocol.Answered {
			t.Errorf("a cancellation: %s", got.Message)
		}
	})
}

func TestPanicInTheBackgroundReachesTheRequest(t *testing.T) {
	wait := inBackground(func() { panic("a mistake") })
	defer func() {
		if got := recover(); got != "a mistake" {
			t.Errorf("the request sees the panic %v", got)
		}
	}()
	wait()
}

// Policies see the symbol itself. The broker and the audit log get only ASCII.
func TestSymbolInAnotherScript(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const symbol, escaped = "测试币USDT", "%E6%B5%8B%E8%AF%95%E5%B8%81USDT"
		n := newTestNode(t, "binance")
		n.access.PutPolicy(t, "default", `permit (principal, action, resource) when { context has symbol && context.symbol == "`+symbol+`" };`)
		n.answerHTTP(func(r *http.Request) string {
			payload, signature, _ := strings.Cut(r.URL.RawQuery, "&signature=")
			mac := hmac.New(sha256.New, []byte("c2VjcmV0"))
			mac.Write([]byte(payload))
			if !strings.HasPrefix(payload, "symbol="+escaped) || signature != hex.EncodeToString(mac.Sum(nil)) {
				t.Errorf("the broker has received %s", r.RequestURI)
			}
			return httpResponse("", "{}")
		})
		for _, spelling := range []string{symbol, escaped} {
			if got := n.send(n.cfg.Brokers, n.binance("DELETE", "/api/v3/order", "symbol="+spelling+"&orderId=7")); got.Outcome != protocol.Answered {
				t.Errorf("%s: %s", spelling, got.Message)
			}
		}
		if records := n.access.AuditRecords(t); !strings.Contains(fmt.Sprint(records[0].Inputs), escaped) {
			t.Errorf("the audit log has %+v", records[0])
		}
		for _, separator := range []string{" ", "\u00a0", "\u0085", "\u2028", "\u3000", "\uff0f", "\xff"} {
			request := n.binanceOrder()
			request.URL += separator
			if got := n.send(unreachable(t), request); !errors.Is(got.Err, wire.ErrMalformed) {
				t.Errorf("a URL with %q: %+v", separator, got)
			}
		}
	})
}

// The node's reads need no policy and leave no record. They cannot be used for anything else.
func TestReaderOnlyReads(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.access.PutPolicy(t, "default", `forbid (principal, action, resource);`)
		n.answerHTTP(func(r *http.Request) string {
			return httpResponse("", r.Method+" "+r.Header.Get("X-Mbx-Apikey"))
		})
		account := Account{Credential: n.credential, Profile: n.profile}
		read := n.ownCall(n.binance("GET", "/api/v3/openOrders", "symbol=BTCUSDT"))
		if _, body, err := n.Reader(account)(t.Context(), read); err != nil || string(body) != "GET removed-by-warder" || n.access.Audit.Size() != 0 {
			t.Errorf("a read: %s, %v, and %d audit records", body, err, n.access.Audit.Size())
		}
		cancel := n.ownCall(n.binance("DELETE", "/api/v3/openOrders", "symbol=BTCUSDT"))
		for _, call := range []broker.LeasedCall{cancel, n.ownCall(n.binanceOrder())} {
			if _, body, err := n.Reader(account)(t.Context(), call); err == nil {
				t.Errorf("the node has sent %s on its own authority", body)
			}
		}
		_, body, err := n.Canceller(&access.Request{Evidence: n.bot}, account)(t.Context(), cancel)
		if records := n.access.AuditRecords(t); err == nil || !slices.ContainsFunc(records, func(r audit.Record) bool { return r.Decision == verify.Deny }) {
			t.Errorf("a cancellation for a caller without permission: %s, %v, and the records %+v", body, err, records)
		}
	})
}

func TestReaderListsKeysButManagesNone(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "gate")
		n.answerHTTP(func(*http.Request) string { return httpResponse("", `[{"key":"a*****","name":"laptop"}]`) })
		send := n.Reader(Account{Credential: n.credential, Profile: n.profile})
		call := must(n.profile.OwnCall(&n.profile.Account.Keys.Request.RequestTemplate, n.profile.DefaultEnvironment(), accountspec.Arguments{}))
		if _, body, err := send(t.Context(), call); err != nil || !strings.Contains(string(body), "laptop") {
			t.Errorf("the list of keys: %s, %v", body, err)
		}
		if must(n.profile.Parse(wire.Request{Method: "GET", URL: "https://api.gateio.ws/api/v4/sub_accounts/1/keys"})).OnlyReads() {
			t.Error("a request for keys without only_reads counts as a read")
		}
	})
}

// The node's reads may all have the same nonce. A bot's cancellation overtakes them, and the bot's own reads too.
//
//suite:race
func TestCancellationOvertakesReadsInTheNonceQueue(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "kraken")
		var methods, nonces []string
		n.answerHTTP(func(r *http.Request) string { // one request at a time
			methods, nonces = append(methods, path.Base(r.URL.Path)), append(nonces, r.PostForm.Get("nonce"))
			return httpResponse("", "{}")
		})
		release, reading := n.holdTurn(), n.ownCall(n.kraken("OpenOrders", ""))
		var sending sync.WaitGroup
		for range 3 {
			sending.Go(func() {
				if _, _, err := n.Reader(Account{Credential: n.credential, Profile: n.profile})(t.Context(), reading); err != nil {
					t.Error(err)
				}
			})
		}
		for i, request := range []Request{n.kraken("Balance", ""), n.kraken("CancelOrder", "&txid=A")} {
			sending.Go(func() { n.send(n.cfg.Brokers, request) })
			n.waitForQueue(4 + i)
		}
		release()
		sending.Wait()
		if want := []string{"OpenOrders", "CancelOrder", "OpenOrders", "Balance", "OpenOrders"}; !slices.Equal(methods, want) {
			t.Errorf("the broker has received %v, want %v", methods, want)
		}
		if !slices.IsSorted(nonces) || len(slices.Compact(nonces)) != len(methods) {
			t.Errorf("the nonces are %v", nonces)
		}
	})
}
