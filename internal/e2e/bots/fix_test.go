//go:build e2e

package bots_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/stubexchange/fixexchange"
)

// TestFIXWithQuickFIXGo trades with unmodified quickfixgo at each exchange, through the agent.
//
//suite:smoke
//suite:short
func TestFIXWithQuickFIXGo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, fixVenues()...)
	f.startNode(t)
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		s.limitOrders()
		agent := s.startFIXAgent()
		b, _ := s.startQuickFIX(agent.Addr().String(), nil)
		b.expect("35=A|")
		b.replaceAndCancel()
		b.fill()
		b.exceedLimit() // after the quotes of the list, a purchase could pass as an exit
		b.placeList()
		b.halt()
		b.checkCounted()
		b.repeatLogon()

		relayTest{session: s.session}.revokeLease()
		b.expect("|35=5|", "revoked")
		s.expectConnections(0)
		s.checkFIXCanaries(agent)
	})
}

// place sends an order, and returns it as the exchange has it.
func (b *fixBot) place(o order) engine.Order {
	b.t.Helper()
	m := b.message(b.order, o)
	a := b.ask(m)
	placed, isPlaced := b.account.Find(engine.Filter{ClientID: m.Get(11)})
	if !isPlaced || !strings.Contains(a.body, fmt.Sprintf("|37=%d|", placed.ID)) {
		b.t.Fatalf("%v got %+v, and the exchange has %+v", m, a, placed)
	}
	return placed
}

func (b *fixBot) expectStatus(o engine.Order, status string) {
	b.t.Helper()
	b.expect("|35=8|", fmt.Sprintf("|37=%d|", o.ID), "|39="+status+"|")
}

// fill has one order that fills at once, and one that fills later.
func (b *fixBot) fill() {
	b.expectStatus(b.place(b.purchase(100, 0)), "2")
	resting := b.place(b.purchase(100, 0.01))
	b.stub.Market().Swing("BTC", 0.98)
	b.expectStatus(resting, "2")
}

func (b *fixBot) replaceAndCancel() {
	larger := b.purchase(200, 0.02)
	larger.existing = b.place(b.purchase(100, 0.01))
	if b.replace != "" {
		tooLarge := b.purchase(2000, 0.02)
		tooLarge.existing = larger.existing
		expectAnswer(b.t, b.ask(b.message(b.replace, tooLarge)), gateway.Refused, "exceeds a trading limit")
		if b.replacesByID {
			expectAnswer(b.t, b.ask(b.message(b.replace, larger)), gateway.Refused, "does not state one")
			b.setLimit(&warderv1.TradingLimit{Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_MINUTE, Limit: "100"}}})
			defer b.limitOrders()
		}
		expectAnswer(b.t, b.ask(b.message(b.replace, larger)), gateway.Answered, "|35=8|")
		b.expect("|35=8|", "|44=49000|", "|39=0|")
		open := b.account.Open(engine.Filter{})
		if len(open) != 1 || open[0].Value(open[0].Qty, 50000) != 200 || open[0].Price != 49000 {
			b.t.Fatalf("after the replacement, the open orders are %+v", open)
		}
		larger.existing = open[0]
	}
	b.cancelOrder(larger.existing)
}

func (b *fixBot) cancelOrder(existing engine.Order) {
	b.t.Helper()
	o := b.purchase(100, 0)
	o.existing = existing
	expectAnswer(b.t, b.ask(b.message(b.cancel, o)), gateway.Answered, "")
	b.expectStatus(existing, "4")
	if open := b.account.Open(engine.Filter{}); len(open) > 0 {
		b.t.Fatalf("after the cancellation, the open orders are %+v", open)
	}
}

func (b *fixBot) placeList() {
	if b.list == "" {
		return
	}
	side := map[bool]string{false: engine.Buy, true: engine.Sell}[b.listSells]
	list := func(value float64) fixMessage {
		return b.message(b.list, newOrder(b.instrument(), side, value, 50000, 0.01))
	}
	expectAnswer(b.t, b.ask(list(2000)), gateway.Refused, "exceeds a trading limit")
	expectAnswer(b.t, b.ask(list(100)), gateway.Answered, "")
	if open := b.account.Open(engine.Filter{}); len(open) != 2 {
		b.t.Errorf("the list has placed %+v", open)
	}
	b.stub.Market().Swing("BTC", 0.98)
	b.account.Cancel(engine.Filter{})
}

func (b *fixBot) exceedLimit() {
	m := b.message(b.order, b.purchase(2000, 0))
	a := b.ask(m)
	expectAnswer(b.t, a, gateway.Refused, "exceeds a trading limit")
	want := []string{"|35=8|", "|39=8|", "|150=8|", "|14=0|", "|54=1|", "|55=" + m.Get(55) + "|"}
	if b.profileName != "binance" { // its own rejections lack these too
		want = append(want, "|17=", "|37=", "|151=0|")
	}
	if !containsAll(a.body, want) {
		b.t.Errorf("the report %s lacks one of %q", a.body, want)
	}
	if got := b.arrivals(m.Get(11)); len(got) > 0 {
		b.t.Errorf("the exchange has got the refused order: %v", got)
	}
}

// halt checks that a halt stops the next order on the open session, and leaves cancellations.
func (b *fixBot) halt() {
	operator, resting := relayTest{session: b.session}, b.place(b.purchase(100, 0.01))
	operator.run("halt --credential CREDENTIAL --reason test")
	expectAnswer(b.t, b.ask(b.message(b.order, b.purchase(100, 0))), gateway.Refused, "halted")
	b.cancelOrder(resting)
	operator.run("resume --credential CREDENTIAL")
	b.place(b.purchase(100, 0))
}

// TestFIXWithJSPureFIX trades with an engine that shares no code with the simulator.
//
//suite:short
func TestFIXWithJSPureFIX(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	e := f.addFIX(t, genericVenue("4.4", "FIX.4.4"))[0]
	f.startNode(t)
	s := f.newFIXSession(t, e)
	s.limitOrders()
	agent, logon := s.startFIXAgent(), s.signLogon(s.leaseFields, nil)
	runProgram(t, exec.CommandContext(t.Context(), "node", "../clients/jspurefix.mjs", agent.Addr().String(), logon.Get(553), logon.Get(554)), func(line string, _ *bufio.Reader) {
		if !strings.HasPrefix(line, "0.002 49400 Warder: ") || !strings.Contains(line, "exceeds a trading limit") {
			t.Errorf("the bot has printed %q", line)
		}
	})
	s.expectConnections(0)
	s.checkFIXCanaries(agent)
	var orders []string
	for _, o := range s.account.Orders(engine.Filter{}) {
		orders = append(orders, fmt.Sprint(o.ClientID, " ", o.Qty, " ", o.Status))
	}
	if want := []string{"filled 0.002 filled", "replaced 0.003 canceled"}; !slices.Equal(orders, want) || len(s.arrivals("|35=5|")) != 1 {
		t.Errorf("the exchange has the orders %q, want %q, and the Logouts %v", orders, want, s.arrivals("|35=5|"))
	}
}

// TestFIXLogons checks that Warder wants the lease's secret, and that each simulator wants the real one.
//
//suite:short
func TestFIXLogons(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, fixVenues()...)
	f.startNode(t)
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		other, err := stubexchange.NewKey()
		must(s.t, err)
		withOtherSecret := func(id, passphrase string) map[string][]byte {
			secrets := map[string][]byte{}
			for name, value := range s.fields(stubexchange.Key{ID: id, Secret: other.Secret, Passphrase: passphrase}) {
				secrets[name] = []byte(value)
			}
			return secrets
		}
		answer := s.dial(s.startFIXAgent().Addr().String()).logOn(withOtherSecret(string(s.leaseFields["api_key"]), string(s.leaseFields["passphrase"])))
		if answer.Type() != "5" || !isFromWarder(answer) || len(s.gateway.Received()) > 0 {
			s.t.Errorf("Warder has answered %v, and the exchange has got %v", answer, s.gateway.Received())
		}
		direct := s.newPlainBot(s.dialExchange())
		if s.isKeySender {
			direct.sender = s.key.ID
		}
		if answer := direct.logOn(withOtherSecret(s.key.ID, s.key.Passphrase)); answer.Type() != "5" || !strings.HasPrefix(answer.Get(58), "invalid") {
			s.t.Errorf("the exchange has answered %v", answer)
		}
	})
}

// dialExchange connects to the simulator as a node does.
func (s *fixSession) dialExchange() net.Conn {
	conn, err := net.Dial("tcp", s.proxy)
	must(s.t, err)
	fmt.Fprintf(conn, "CONNECT %[1]s HTTP/1.1\r\nHost: %[1]s\r\n\r\n", s.address)
	_, err = http.ReadResponse(bufio.NewReader(conn), nil)
	must(s.t, err)
	host, _, _ := strings.Cut(s.address, ":")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.stub.CA())
	return tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, ServerName: host})
}

// TestFIXGarbledMessages sends bad messages as the first message and after a Logon, while another session of the same bot trades.
//
//suite:short
func TestFIXGarbledMessages(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	e := f.addFIX(t, genericVenue("4.4", "FIX.4.4"))[0]
	f.startNode(t)
	s := f.newFIXSession(t, e)
	s.limitOrders()
	agent := s.startFIXAgent().Addr().String()
	healthy, _ := s.startQuickFIX(agent, nil)
	healthy.expect("35=A|")
	garbler, fields := &fixSession{new(*s.session), e}, e.fields(s.key)
	garbler.credential, fields["sender_comp_id"] = s.credential+"-garbler", "GARBLER"
	garbler.store(fields)
	for name, garble := range garblings(s.version) {
		for _, logsOn := range []bool{false, true} {
			b := garbler.dial(agent)
			if logsOn && b.logOn(garbler.leaseFields).Type() != "A" {
				t.Fatalf("%s: the Logon got %v", name, b.messages())
			}
			skip, m := len(b.messages()), b.withHeader(s.message(s.order, s.purchase(100, 0)))
			_, _ = b.conn.Write(garble(m)) // Warder may close before the end
			if logsOn {
				b.write(fixexchange.Messagef("35=0")) // it shows the gap that a garbled message has left
			}
			reply := b.await(skip, "the refusal of "+name, func(fixMessage) bool { return true })
			if logsOn && !isFromWarder(reply) && reply.Type() != "2" || !logsOn && reply.Type() != "5" && reply.Type() != disconnected {
				t.Errorf("%s: got %v, want a refusal", name, reply)
			}
			healthy.place(s.purchase(10, 0))
			must(t, b.conn.Close())
			s.expectConnections(1)
		}
	}
	for _, m := range s.arrivals("|49=GARBLER|") {
		if m.Type() != "A" && m.Type() != "5" {
			t.Errorf("the exchange has got %.300v", m)
		}
	}
	if slices.ContainsFunc(healthy.messages(), func(m fixMessage) bool { return m.Type() == disconnected }) {
		t.Error("the healthy session was disconnected")
	}
}

// garblings returns ways to spoil an order.
func garblings(version string) map[string]func(fixMessage) []byte {
	replace := func(old, text string) func(fixMessage) []byte {
		return func(m fixMessage) []byte { return bytes.Replace(m.Encode(version), []byte(old), []byte(text), 1) }
	}
	add := func(tag int, value string) func(fixMessage) []byte {
		return func(m fixMessage) []byte { return append(m, fixexchange.Field{Tag: tag, Value: value}).Encode(version) }
	}
	return map[string]func(fixMessage) []byte{
		"a wrong checksum":          replace("54=1", "54=2"),
		"a length that is too low":  replace("54=1", "54=1\x0158=more"),
		"a length of a terabyte":    replace("\x019=", "\x019=9999999999"),
		"a negative length":         replace("\x019=", "\x019=-"),
		"a message of 4 MiB":        add(58, strings.Repeat("x", 4<<20)),
		"a second quantity":         add(38, "1000"),
		"a quantity with a zero":    add(58, "x\x01038=1000"),
		"a field without a tag":     add(58, "x\x01=1"),
		"a field without a value":   add(58, ""),
		"data that hides a field":   add(354, "9\x01355=x\x0138=1000"),
		"data longer than the rest": add(95, "999999\x0196=x"),
		"a second MsgType":          add(35, "F"),
		"a checksum in the body":    add(10, "000"),
		"another version":           func(m fixMessage) []byte { return m.Encode("FIX.4.1") },
		"another protocol":          func(fixMessage) []byte { return []byte("GET / HTTP/1.1\r\nHost: agent\r\n\r\n") },
		"no separator":              func(fixMessage) []byte { return append([]byte("8="), make([]byte, 1<<20)...) },
	}
}

func TestCancellationOverFIXFreesItsSaleWhileReadsFail(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, binanceVenue(), krakenVenue())
	f.startNode(t)
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		b := s.logOnPlainly(s.startFIXAgent().Addr().String())
		send := func(template string, o order) answer { return b.ask(s.message(template, o)) }
		s.moveSaleWhileReadsFail(s.instrument(), func(o order) answer { return send(s.order, o) }, func(o order) { send(s.cancel, o) })
	})
}

// followedVenues returns the venues whose orders Warder follows.
func followedVenues() []*fixVenue {
	return slices.DeleteFunc(fixVenues(), func(v *fixVenue) bool { return v.profileName != "binance" && v.profileName != "kraken" })
}

func TestFIXMarketPurchaseGetsALimitPrice(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, followedVenues()...)
	f.startNode(t)
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		s.setLimit(&warderv1.TradingLimit{Symbols: []string{"*/USDT"}, BoundMarketEntries: true})
		b, _ := s.startQuickFIX(s.startFIXAgent().Addr().String(), nil)
		b.expect("35=A|")
		m := s.message(strings.Replace(s.order, "40=2|44=$price|59=1", "40=1", 1), s.purchase(stake, 0))
		a := b.ask(m)
		if o, _ := s.account.Find(engine.Filter{ClientID: m.Get(11)}); m.Get(40) != "1" || o.Status != engine.Filled || o.Price == 0 || o.TimeInForce != engine.IOC {
			s.t.Errorf("%v got %+v, and the exchange has %+v", m, a, o)
		}
	})
}

func TestFIXReportOfAFillLetsTheBotSellWithoutALookup(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, followedVenues()...)
	f.startNode(t)
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		s.setLimit(&warderv1.TradingLimit{Symbols: s.symbols, Markets: []string{"spot"}, MaxPosition: fmt.Sprint(budget)})
		b, _ := s.startQuickFIX(s.startFIXAgent().Addr().String(), nil)
		b.expect("35=A|")
		resting := b.place(b.purchase(stake, 0.01))
		defer s.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})()
		s.stub.Market().SetAssetPrice("BTC", 0.98*s.stub.Market().AssetPrice("BTC"))
		b.expectStatus(resting, "2")
		b.place(newOrder(s.instrument(), engine.Sell, 0.9*stake, s.account.Price(s.instrument()), 0.01))
	})
}
