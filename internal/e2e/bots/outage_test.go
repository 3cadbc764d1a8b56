//go:build e2e

package bots_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testcluster"
)

// outage is a cluster of three nodes, of which one survives. The operator and the bots reach only that one.
type outage struct {
	*fixture
	t        *testing.T
	cluster  *testcluster.Cluster
	survivor *testcluster.Node
	markets  []*twinMarket
}

func newOutage(t *testing.T, f *fixture) *outage {
	c := testcluster.New(t, testcluster.Options{RoundTrip: "200ms", Config: func(testing.TB, *testcluster.Node) string {
		return fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n  ca_file: %s\nnotify:\n  private_networks: [127.0.0.0/8]\n", f.proxy, f.caFile)
	}})
	survivor := c.Others(c.Leader(t))[0]
	f.hasFaults, f.contextFile, f.operator = true, c.ContextFile(), c.Dial(t, survivor)
	f.bot = c.DialAs(t, f.permitBot(t), survivor)
	return &outage{f, t, c, survivor, loadTwinMarkets(t)}
}

func (o *outage) botAt(exchange string, limit *warderv1.TradingLimit) *session {
	s, _ := o.newSessionAt(o.t, exchange)
	s.setLimit(limit)
	return s
}

// ask sends one of the twin test's requests for a market.
func (o *outage) ask(s *session, kind string, choose func(*twinMarket) *call) answer {
	m := o.markets[slices.IndexFunc(o.markets, func(m *twinMarket) bool { return m.title == s.name+"-"+kind })]
	i, err := s.account.Instrument(m.Market, m.Symbols[0])
	must(o.t, err)
	return s.send(s.newRequest(s.random, choose(m).At, choose(m).Params, newOrder(i, engine.Sell, 100, s.account.Price(i), 0)))
}

func (o *outage) read(s *session) answer {
	return o.ask(s, "spot", func(m *twinMarket) *call { return m.Balance })
}

func (o *outage) closeFutures(s *session) answer {
	return o.ask(s, "futures", func(m *twinMarket) *call { return m.MarketExit })
}

// await repeats a request until it has an outcome.
func (o *outage) await(what string, outcome gateway.Outcome, text string, send func() answer) {
	o.t.Helper()
	retry(o.t, what, func() error {
		if got := send(); got.outcome != outcome || !strings.Contains(got.body, text) {
			return fmt.Errorf("got %+v", got)
		}
		return nil
	})
}

// begin kills the other nodes.
func (o *outage) begin() {
	for _, n := range o.cluster.Others(o.survivor) {
		n.Kill()
	}
}

func withoutQuorum(d time.Duration) *warderv1.TradingLimit {
	return &warderv1.TradingLimit{WithoutQuorum: durationpb.New(d), Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_MINUTE, Limit: "1000"}}}
}

//suite:short
func TestExitsWithoutQuorum(t *testing.T) {
	const shortTime = 20 * time.Second
	o, receivers := newOutage(t, newFixture(t)), stubreceiver.New(t)
	receiver := &warderv1.PutCredentialRequest{Namespace: namespace, Name: "desk", Profile: "static"}
	for name, value := range receivers.Fields("webhook") {
		receiver.Fields = append(receiver.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
	}
	_, err := o.operator.Credentials.PutCredential(t.Context(), receiver)
	must(t, err)

	spot, u := o.newSessionAt(t, "binance")
	u.run("notify add trading/desk --type webhook --linearizable")
	spot.addBot()
	u.run("bot show trading/"+spot.credential+" --linearizable", "exits pass for 1h", "up to 3000 USDT of your other coins")
	order := func(method string, params map[string]any) answer {
		params["symbol"] = "BTCUSDT"
		return spot.send(request{method, "api.binance.com", "/api/v3/order", params})
	}
	atMarket := func(side string) answer {
		return order("POST", map[string]any{"side": side, "type": "MARKET", "quantity": "0.012"})
	}
	placeStop := func() answer {
		return order("POST", map[string]any{"side": "SELL", "type": "STOP_LOSS", "quantity": "0.012", "stopPrice": "45000"})
	}
	cancelStop := func() answer {
		return order("DELETE", map[string]any{"orderId": strconv.Itoa(spot.account.Open(engine.Filter{})[0].ID)})
	}
	o.await("the bot buys", gateway.Answered, "FILLED", func() answer { return atMarket("BUY") })
	expectAnswer(t, placeStop(), gateway.Answered, "orderId")

	stored, halted, revoked := o.botAt("okx", withoutQuorum(0)), o.botAt("gate", withoutQuorum(time.Hour)), o.botAt("bybit", withoutQuorum(time.Hour))
	brief, withNonces := o.botAt("bitget", withoutQuorum(shortTime)), o.botAt("hyperliquid", withoutQuorum(time.Hour))
	u.run("halt --reason distrust --credential trading/"+halted.credential, "!not reached")
	o.await("the survivor has the halt", gateway.Refused, "distrust", func() answer { return o.closeFutures(halted) })
	relayTest{session: revoked}.revokeLease()
	o.await("the survivor has the revocation", gateway.Refused, "revoked", func() answer { return o.read(revoked) })

	o.begin()
	lost := time.Now()
	for range 3 { // the first time, the node has not noticed anything yet
		expectAnswer(t, cancelStop(), gateway.Answered, "CANCELED")
		expectAnswer(t, placeStop(), gateway.Answered, "orderId")
	}
	expectAnswer(t, o.read(brief), gateway.Answered, "")
	o.await("a limit without a time gets nothing", gateway.Unsent, "lost contact", func() answer { return o.read(stored) })
	root := " --socket " + o.survivor.Socket()
	check := func() {
		t.Helper()
		expectAnswer(t, o.read(spot), gateway.Answered, "balances")
		expectAnswer(t, o.closeFutures(withNonces), gateway.Answered, "")
		expectAnswer(t, atMarket("BUY"), gateway.Unsent, "only reads, cancellations and exits pass")
		expectAnswer(t, atMarket("SELL"), gateway.Unsent, "only its last known coins") // the stop has them
		expectAnswer(t, o.closeFutures(stored), gateway.Unsent, "lost contact")
		expectAnswer(t, o.closeFutures(halted), gateway.Unsent, "distrust")
		expectAnswer(t, o.read(revoked), gateway.Unsent, "")
		if _, err := o.bot.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: namespace, Name: spot.credential}); err == nil {
			t.Error("a node without quorum has issued a lease")
		}
	}
	check()
	if out, problems, _ := u.try("operator status" + root); !strings.Contains(out+problems, "exits of trading/"+spot.credential+" until") {
		t.Errorf("the status says:\n%s%s", out, problems)
	}
	retry(t, "the node notifies the receiver", func() error {
		if len(receivers.Messages("webhook", "has no quorum")) == 0 {
			return errors.New("it has no message")
		}
		return nil
	})

	testcluster.Sleep(t, time.Until(lost.Add(shortTime)))
	o.survivor.Kill()
	o.survivor.Start(t)
	o.await("the restarted node serves the bot", gateway.Answered, "", func() answer { return o.read(spot) })
	expectAnswer(t, o.read(brief), gateway.Unsent, "lost contact")
	check()

	u.refuse("close trading/bot --dry-run"+root, "add --credential")
	u.refuse("close --dry-run --credential trading/"+spot.credential, "as root", "--socket")
	u.refuse("halt --reason outage", "as root", "--socket")
	u.run("halt --reason outage --cancel-open --credential trading/"+spot.credential+root, "only on this node", "was not reached")
	if open := spot.account.Open(engine.Filter{}); len(open) > 0 {
		t.Errorf("after root's halt, %+v are open", open)
	}
	o.survivor.Kill()
	o.survivor.Start(t)
	o.await("the local halt outlasts a restart", gateway.Unsent, "outage", placeStop)

	others := o.cluster.Others(o.survivor)
	others[0].Start(t)
	retry(t, "another node has the halt", func() error {
		if out, problems, _ := u.try("halt list --socket " + others[0].Socket()); !strings.Contains(out, "outage") {
			return fmt.Errorf("it lists %s%s", out, problems)
		}
		return nil
	})
	o.cluster.WaitReady(t, o.survivor)
	o.cluster.WaitReady(t, others[0])
	u.run("resume --credential trading/" + spot.credential)
	o.await("the bot sells", gateway.Answered, "FILLED", func() answer { return atMarket("SELL") })
	o.await("the bot enters again", gateway.Answered, "FILLED", func() answer { return atMarket("BUY") })
	u.run("halt --reason again", "node "+others[1].ID+" was not reached", "!node "+others[0].ID)
	u.refuse("identity revoke workload:trading/bot --yes", "is stored, but node "+others[1].ID+" was not reached", "!node "+others[0].ID)
	u.run("operator remove --yes --no-wait "+others[1].ID, "node "+others[1].ID+" may not learn of this")
}

//suite:short
func TestConnectionsAndTimersWithoutQuorum(t *testing.T) {
	const timeout = 10 * time.Second
	f := newFixture(t)
	venue := f.addFIX(t, genericVenue("4.4", "FIX.4.4"))[0]
	o := newOutage(t, f)

	overSocket := f.newBybitSession(t)
	overSocket.setLimit(withoutQuorum(time.Hour))
	socket := overSocket.logIn(overSocket.tradeSocket())
	overFIX := f.newFIXSession(t, venue)
	overFIX.setLimit(withoutQuorum(time.Hour))
	engineOfBot, _ := overFIX.startQuickFIX(overFIX.startFIXAgent().Addr().String(), nil)
	engineOfBot.expect("35=A|")
	bid := engineOfBot.place(engineOfBot.purchase(100, 0.01))
	limit := withoutQuorum(time.Hour)
	limit.DeadMan = durationpb.New(timeout)
	withTimer := o.botAt("kraken", limit)
	withTimer.account.Rest(engine.Order{Instrument: withTimer.account.Instruments("spot")[0], Side: engine.Buy, Qty: 1, Price: 1})
	retry(t, "the timer is armed", func() error {
		if o.read(withTimer); withTimer.account.ArmedTimers() == 0 {
			return errors.New("it is not")
		}
		return nil
	})
	// Without quorum, a node renews only the timers that it knows. A follower learns of a commit a moment after the leader.
	o.operate(t, "the survivor knows the timer", func(linearizable context.Context) error {
		_, err := o.operator.Credentials.ListCredentials(linearizable, &warderv1.ListCredentialsRequest{Namespace: namespace})
		return err
	})

	o.begin()
	for end := time.Now().Add(2 * timeout); time.Now().Before(end); testcluster.Sleep(t, time.Second) {
		expectAnswer(t, o.read(withTimer), gateway.Answered, "")
	}
	if open := withTimer.account.Open(engine.Filter{}); len(open) != 1 {
		t.Errorf("%d orders are open while the bot runs", len(open))
	}
	withToken, err := withTimer.openSocket(o.bot, withTimer.tradeSocket())
	must(t, err)
	cancel := map[string]any{"method": "cancel_all", "req_id": "#$message_id", "params": map[string]any{"token": "$token"}}
	expectAnswer(t, withToken.send(withTimer.newRequest(withTimer.random, "WS "+withTimer.tradeSocket().URL, cancel, order{})), gateway.Answered, `"success":true`)
	for _, b := range []*botSocket{socket, overSocket.logIn(overSocket.tradeSocket())} {
		if got := b.buy(100, 0.01); got.isAdmitted() {
			t.Errorf("an entry over a WebSocket: got %+v", got)
		}
		exit := map[string]any{"category": "linear", "symbol": "BTCUSDT", "side": "Sell", "orderType": "Market", "qty": "0.001", "reduceOnly": true}
		message := map[string]any{"op": "order.create", "reqId": "$message_id", "header": map[string]any{"X-BAPI-TIMESTAMP": "$nonce"}, "args": []any{exit}}
		expectAnswer(t, b.send(overSocket.newRequest(overSocket.random, "WS "+overSocket.tradeSocket().URL, message, order{})), gateway.Answered, "")
	}
	if got := engineOfBot.ask(engineOfBot.message(engineOfBot.order, engineOfBot.purchase(100, 0.01))); !strings.Contains(got.body, "lost contact") {
		t.Errorf("an entry over FIX: got %+v", got)
	}
	engineOfBot.cancelOrder(bid)
}
