package bots_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// relayTest is one case of TestRelay. hook, if set, sees each message before the exchange does, and can make it lose the answer.
type relayTest struct {
	*session
	hook *atomic.Pointer[func(*stubexchange.Request) (isLost bool)]
}

//suite:slow
func TestRelay(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f, hook := newFixture(t), &atomic.Pointer[func(*stubexchange.Request) bool]{}
		f.stubs["bybit"].LoseAnswer = func(r *stubexchange.Request) bool { return hook.Load() != nil && (*hook.Load())(r) }
		f.startNode(t)
		for _, c := range []struct {
			name string
			run  func(relayTest)
		}{
			{"refused messages leave the connection open", relayTest.refusals},
			{"refused openings", relayTest.refusedOpenings},
			{"a rejection cannot pass for that of another order", relayTest.repeatedID},
			{"a lost answer counts", relayTest.lostAnswer},
			{"a halt", relayTest.halt},
			{"a revoked lease", relayTest.revocation},
			{"a changed policy", relayTest.changedPolicy},
			{"a rotation without a grace period", relayTest.rotation},
			{"a fill makes the node read the account", relayTest.fill},
			{"a slow bot", relayTest.slowBot},
			{"too many connections", relayTest.tooMany},
			{"the agent's entry points", relayTest.entryPoints},
			{"public channels go past the node", relayTest.publicChannels},
			{"a login with a revoked lease", relayTest.refusedLogin},
		} {
			step(t, c.name, func() {
				s := f.newBybitSession(t)
				s.stub.DropSockets()
				s.expectSockets(0)
				defer hook.Store(nil)
				c.run(relayTest{s, hook})
				s.close()
			})
		}
	})
}

func (r relayTest) run(command string, texts ...string) {
	r.t.Helper()
	r.newUser(r.t, r.key).expect(true, strings.ReplaceAll(command, "CREDENTIAL", namespace+"/"+r.credential), texts...)
}

func (r relayTest) refusals() {
	r.setLimit(r.exampleLimit())
	b, err := r.openSocket(r.bot, &orderSocket{URL: r.tradeSocket().URL})
	must(r.t, err)
	expectAnswer(r.t, b.buy(100, 0), gateway.Refused, "has not logged in")
	b.write(fmt.Sprintf(`{"reqId":"a","op":"auth","args":[%q,%d,"00"]}`, r.leaseText(), time.Now().Add(9*time.Second).UnixMilli()))
	b.expectFrame(`"reqId":"a"`, "not signed with the lease")
	expectAnswer(r.t, b.buy(100, 0), gateway.Refused, "has not logged in")

	b = r.logIn(r.tradeSocket())
	for message, want := range map[string]string{
		`{"reqId":"b","op":"withdraw"}`:                         `"reqId":"b","retCode":10005,"retMsg":"Warder: the exchange's profile does not list this endpoint: the message withdraw`,
		`{"reqId":7,"op":"ping","OP":"order.create"}`:           `"reqId":7,"retCode":10005,"retMsg":"Warder: invalid request: the parameter OP is not allowed`,
		`{"reqId":"{message}","op":"ping","op":"order.create"}`: `"reqId":"{message}","retCode":10005,"retMsg":"Warder: invalid request: the JSON text has two members`,
		`{"reqId":{},"op":"order.cancel","args":[]}`:            `"reqId":{},"retCode":10005`,
		`order`: `"reqId":null,"retCode":10005,"retMsg":"Warder: invalid request: the JSON text is invalid`,
		``:      `the message is empty`,
	} {
		b.write(message)
		b.expectFrame(want)
	}
	expectAnswer(r.t, b.buy(1500, 0), gateway.Refused, "exceeds a trading limit")
	expectAnswer(r.t, b.buy(100, 0), gateway.Answered, `"retCode":0`)
	if got := r.received(`"op"`); len(got) != 2 {
		r.t.Errorf("the exchange has got %+v, want one login and one order", got)
	}
	r.run("audit search --resource credential:CREDENTIAL --format json", "gateway/websocket", "/v5/trade:order.create", "!"+r.leaseText())

	_ = b.socket.Write(make([]byte, gateway.MaxBotMessage+1), false) // the node may close before the end
	b.expectEnd(1009, "")
}

func (r relayTest) refusedOpenings() {
	r.run("credential set-environment CREDENTIAL demo")
	for url, want := range map[string]string{
		"stream.bybit.com/v5/trade":             "the credential is for the environment demo",
		"stream-demo.bybit.com/v5/other":        "no profile has a private WebSocket",
		"stream-demo.bybit.com:444/v5/trade":    "no profile has a private WebSocket",
		"stream-demo.bybit.com@x.test/v5/trade": "no profile has a private WebSocket",
		"stream-demo.bybit.com/v5/trade?a=b":    "the parameter a is not allowed",
	} {
		_, err := r.bot.OpenBrokerSocket(r.t.Context(), client.BrokerSocketRequest{URL: "wss://" + url, Lease: r.leaseText()})
		if refused, ok := errors.AsType[*client.SocketRefusedError](err); !ok || refused.Outcome != gateway.Refused || !strings.Contains(refused.Message, want) {
			r.t.Errorf("%s: got %v, want %q", url, err, want)
		}
	}
	_, err := r.operator.OpenBrokerSocket(r.t.Context(), client.BrokerSocketRequest{URL: "wss://stream-demo.bybit.com/v5/trade", Lease: r.leaseText()})
	if err == nil || !strings.Contains(err.Error(), "another identity") {
		r.t.Errorf("another identity got %v", err)
	}
	if got := r.received("/v5/trade"); len(got) > 0 {
		r.t.Errorf("the exchange has got %+v", got)
	}
}

func (r relayTest) positionLimit() {
	r.setLimit(&warderv1.TradingLimit{Symbols: r.Symbols, MaxPosition: "1000", Markets: []string{"futures"}})
}

func (r relayTest) repeatedID() {
	r.positionLimit()
	b := r.logIn(r.tradeSocket())
	valid, err := b.sign(r.buyMessage(600, 0.01), "1")
	must(r.t, err)
	b.write(`{"reqId":"1","op":"order.cancel","header":{"X-BAPI-TIMESTAMP":"1"},"args":[{"category":"linear","symbol":"BTCUSDT","orderId":"9"}]}`)
	b.write(string(valid))
	b.expectFrame(`"reqId":"1"`, `"retCode":10002`)
	b.expectFrame(`"reqId":"1"`, `"retCode":0`)
	if got := r.received(`"reqId"`); len(got) != 2 || got[0].Param("reqId") == got[1].Param("reqId") || got[0].Param("reqId") == "1" {
		r.t.Errorf("the exchange has got %+v, want two IDs of the node", got)
	}
	expectAnswer(r.t, b.buy(600, 0.01), gateway.Refused, "position")
}

func (r relayTest) lostAnswer() {
	r.positionLimit()
	b := r.logIn(r.tradeSocket())
	r.hook.Store(new(func(m *stubexchange.Request) bool { return m.Param("op") == "order.create" }))
	expectAnswer(r.t, b.buy(600, 0.01), gateway.Unknown, "check your orders")
	r.hook.Store(nil)
	expectAnswer(r.t, r.logIn(r.tradeSocket()).buy(600, 0.01), gateway.Refused, "position")
	if got := r.received("order.create"); len(got) != 1 {
		r.t.Errorf("the exchange has got %d orders, want 1", len(got))
	}
}

func (r relayTest) halt() {
	b := r.logIn(r.tradeSocket())
	expectAnswer(r.t, b.buy(100, 0.01), gateway.Answered, `"orderId":"1"`)
	r.run("halt --credential CREDENTIAL --reason test")
	expectAnswer(r.t, b.buy(100, 0.01), gateway.Refused, "halted")
	cancel := r.newRequest(r.random, "WS "+r.tradeSocket().URL, map[string]any{
		"op": "order.cancel", "reqId": "$message_id", "header": map[string]any{"X-BAPI-TIMESTAMP": "$nonce"},
		"args": []any{map[string]any{"category": "linear", "symbol": "BTCUSDT", "orderId": "1"}},
	}, order{})
	expectAnswer(r.t, r.logIn(r.tradeSocket()).send(cancel), gateway.Answered, `"retCode":0`) // a halted bot can connect again
	r.run("resume --credential CREDENTIAL")
	expectAnswer(r.t, b.buy(100, 0.01), gateway.Answered, `"orderId":"2"`)
}

func (r relayTest) revokeLease() {
	renewed, err := r.bot.Leases.RenewLease(r.t.Context(), &warderv1.RenewLeaseRequest{Lease: r.leaseText(), Ttl: durationpb.New(time.Hour)})
	must(r.t, err)
	r.run("lease revoke " + renewed.GetId())
}

func (r relayTest) revocation() {
	b := r.logIn(r.privateSocket())
	r.revokeLease()
	b.expectEnd(1008, "the lease was revoked, or its identity was revoked or disabled: run warder bot connect DIRECTORY")
	r.expectSockets(0)
}

func (r relayTest) changedPolicy() {
	forbid := func(class string) {
		_, err := r.operator.Policies.PutPolicy(r.t.Context(), &warderv1.PutPolicyRequest{Namespace: namespace, Name: "no-" + class, Text: fmt.Sprintf(
			`forbid (principal, action == Action::"credential.use", resource == Credential::"%s/%s") when { context.class == %q && context.host == "api.bybit.com" };`,
			namespace, r.credential, class)})
		must(r.t, err)
	}
	b := r.logIn(r.tradeSocket())
	forbid("trade")
	expectAnswer(r.t, b.buy(100, 0), gateway.Refused, "Warder: ")
	forbid("read")
	b.expectEnd(1008, "Warder: ")
}

func (r relayTest) rotation() {
	b, arrived, rotated := r.logIn(r.tradeSocket()), make(chan struct{}), make(chan struct{})
	idle := r.logIn(r.privateSocket())
	r.hook.Store(new(func(m *stubexchange.Request) bool {
		if m.Param("op") == "order.create" {
			close(arrived)
			<-rotated
		}
		return false
	}))
	inFlight := make(chan answer)
	go func() { inFlight <- b.buy(100, 0.01) }()
	<-arrived
	key, err := stubexchange.NewKey()
	must(r.t, err)
	r.rotateTo(key, 0)
	idle.expectEnd(1012, "the credential has changed")
	expectAnswer(r.t, b.buy(100, 0.01), gateway.Refused, `"retCode":10006`)
	r.hook.Store(nil)
	close(rotated)
	expectAnswer(r.t, <-inFlight, gateway.Answered, `"retCode":0`)
	b.expectEnd(1012, "the credential has changed")
	r.stub.ReplaceKey(key)
	expectAnswer(r.t, r.logIn(r.tradeSocket()).buy(100, 0.01), gateway.Answered, `"retCode":0`)
}

// fill has a limit on positions and no order of the bot, so that nothing but the fill can cause a reading.
func (r relayTest) fill() {
	r.positionLimit()
	b := r.logIn(r.privateSocket())
	i, err := r.account.Instrument("linear", "BTCUSDT")
	must(r.t, err)
	before := len(r.received("/v5/position/list"))
	_, err = r.account.Place(engine.Order{Instrument: i, Side: engine.Buy, Qty: 0.01})
	must(r.t, err)
	b.expectFrame(`"topic":"execution"`)
	retry(r.t, "the node reads the positions", func() error {
		if len(r.received("/v5/position/list")) == before {
			return errors.New("not yet")
		}
		return nil
	})
}

func (r relayTest) slowBot() {
	slow, err := r.bot.OpenBrokerSocket(r.t.Context(), client.BrokerSocketRequest{URL: "wss://" + bybitPrivate, Lease: r.leaseText()})
	must(r.t, err)
	defer slow.Close()
	r.expectSockets(1)
	sent, frame := 0, strings.Repeat("x", 1<<20)
	for ; r.stub.OpenSockets() > 0 && sent < 200; sent++ {
		r.stub.Broadcast(frame)
	}
	if sent == 200 { // the kernel's buffers hold a few
		r.t.Error("the node has taken 200 MiB for a bot that does not read")
	}
	for err == nil {
		_, _, err = slow.Read(context.Background())
	}
	expectAnswer(r.t, r.logIn(r.tradeSocket()).buy(100, 0), gateway.Answered, `"retCode":0`)
}

func (r relayTest) tooMany() {
	var closing sync.WaitGroup
	open, spec := []*botSocket{}, &orderSocket{URL: bybitPrivate}
	for {
		b, err := r.openSocket(r.bot, spec)
		if err != nil {
			if !strings.Contains(err.Error(), "128 open WebSockets") || len(open) < 126 || len(open) > 128 { // earlier ones may still be closing
				r.t.Errorf("after %d connections: %v", len(open), err)
			}
			break
		}
		open = append(open, b)
	}
	expectAnswer(r.t, r.buy(r.allowedInstruments()[0], 100, 0.01), gateway.Answered, `"retCode":0`) // REST still works
	for _, b := range open {
		closing.Go(b.close)
	}
	closing.Wait()
	retry(r.t, "there is room again", func() error { _, err := r.openSocket(r.bot, spec); return err })
}
