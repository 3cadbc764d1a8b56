package fix_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/fix"
	"warder/daemon/trading/gateway/gatewaytest"
	"warder/daemon/trading/risk"
	"warder/internal/fixwire"
)

// memoryNode is a relay without a network, for tests in virtual time.
type memoryNode struct {
	*gatewaytest.Node
	t      *testing.T
	relay  *fix.Relay
	dialed chan net.Conn // the exchange's side of each connection
}

// latePrices is a market that takes four seconds for each order.
type latePrices struct{ risk.Market }

func (latePrices) Value(_ context.Context, order trade.OrderFacts, _ money.Amount) (money.Amount, error) {
	time.Sleep(4 * time.Second)
	return order.Notional, nil
}

func newMemoryNode(t *testing.T) *memoryNode {
	return newMemoryNodeFor(t, "fix", credentialValues("4.4"))
}

func newMemoryNodeFor(t *testing.T, profile string, values credential.Values) *memoryNode {
	n := &memoryNode{Node: gatewaytest.New(t, profile, values, latePrices{}), t: t, dialed: make(chan net.Conn, 1)}
	n.relay = fix.New(fix.Config{
		Path: n.Path, Brokers: n, Connection: gatewaytest.Connection, Explain: gatewaytest.Explain,
		Observe: func(string, string, time.Duration) {}, Logger: slog.New(slog.DiscardHandler),
	})
	n.Run(n.relay.Run)
	return n
}

// DialStream connects the relay to the test.
func (n *memoryNode) DialStream(context.Context, string) (net.Conn, error) {
	own, exchange := net.Pipe()
	n.dialed <- exchange
	return own, nil
}

// slowDownOrders sets a limit that needs the price of each order.
func (n *memoryNode) slowDownOrders() {
	must(n.Risk.Limits.Set(n.t.Context(), risk.Limit{Credential: n.Credential, Symbols: []string{"BTC-USD"},
		Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}}, nil))
}

func (n *memoryNode) logOn(l gatewaytest.Lease) (bot, exchange *peer) {
	n.t.Helper()
	bot, exchange = n.connect(l, 1, "", http.Header{})
	exchange.expect("35=A")
	exchange.send("35=A|98=0" + quiet)
	bot.expect("35=A")
	return bot, exchange
}

// connect sends the Logon of a bot of the generic profile. The test then reads and answers the node's Logon.
func (n *memoryNode) connect(l gatewaytest.Lease, number int, fields string, header http.Header) (bot, exchange *peer) {
	bot = &peer{t: n.t, version: "FIX.4.4", sender: "BOT", target: "WARDER", next: number}
	n.open(bot, address, l, "35=A|98=0|553="+l.Key+"|554="+l.Secret+quiet+fields, header)
	return bot, n.accept("FIX.4.4", "VENUE", "FIRM")
}

func (n *memoryNode) open(bot *peer, address string, l gatewaytest.Lease, logon string, header http.Header) {
	header.Set(protocol.URLHeader, "fix://"+address)
	header.Set(protocol.LeaseHeader, l.Key)
	header.Set(protocol.LoginHeader, base64.StdEncoding.EncodeToString(bot.encode(logon)))
	var conn *websocket.Conn
	opened := make(chan struct{})
	go func() {
		defer close(opened)
		conn, _ = gatewaytest.Dial(n.t.Context(), n.relay, header) // the bot then reads nothing
	}()
	next := gatewaytest.ReadAhead(func() ([]byte, error) {
		if <-opened; conn == nil {
			return nil, net.ErrClosed
		}
		_, data, err := conn.Read(context.Background())
		return data, err
	})
	bot.read = func() ([]byte, error) {
		data, err := next()
		position, message, ok := protocol.CutFIXPosition(data)
		if ok {
			bot.position = position
		}
		return message, err
	}
	bot.write = func(data []byte) error {
		return conn.Write(n.t.Context(), websocket.MessageBinary, append([]byte{protocol.KindBinary}, data...))
	}
	bot.close = func() {
		if <-opened; conn != nil {
			conn.CloseNow()
		}
	}
	n.t.Cleanup(bot.close)
}

// accept returns the exchange's side of the node's next connection.
func (n *memoryNode) accept(version, sender, target string) *peer {
	conn := <-n.dialed
	exchange := &peer{t: n.t, version: version, sender: sender, target: target, next: 1, close: func() { conn.Close() }}
	exchange.read = gatewaytest.ReadAhead(fixwire.NewReader(conn, 1<<20).Next)
	exchange.write = func(data []byte) error { _, err := conn.Write(data); return err }
	n.t.Cleanup(exchange.close)
	return exchange
}

// 31 orders take 124 seconds, which is longer than the next one may wait.
func TestOnlyOrdersCanWaitTooLong(t *testing.T) {
	for name, late := range map[string]string{
		"cancellation":      cancel("30"),
		"mass cancellation": "35=q|11=all|530=7",
		"status request":    "35=H|11=30|55=BTC-USD|54=1",
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newMemoryNode(t)
				n.slowDownOrders()
				bot, exchange := n.logOn(n.Issue(time.Hour))
				for i := range 31 {
					bot.send(order(fmt.Sprint(i)))
				}
				bot.send(order("late"), late)
				for i := range 31 {
					exchange.expect(order(fmt.Sprint(i)))
				}
				bot.expect("35=8|11=late|39=8|58~waited too long")
				exchange.expect(late)
				bot.expectNothing()
				placeOrder(bot, exchange, "fresh")
			})
		})
	}
}

//suite:race
func TestAFullQueueHasRoomForCancellations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemoryNode(t)
		n.slowDownOrders()
		bot, exchange := n.logOn(n.Issue(time.Hour))
		for i := range 1024 {
			bot.send(order(fmt.Sprint(i)))
		}
		bot.send(order("surplus"), cancel("resting"))
		bot.expect("35=8|11=surplus|39=8|58~too many messages")
		exchange.expect(cancel("resting"))
	})
}

func TestAfterTheBotHasLeftOnlyItsCancellationsAreSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemoryNode(t)
		n.slowDownOrders()
		bot, exchange := n.logOn(n.Issue(time.Hour))
		bot.send(order("slow"), order("queued"), cancel("slow"))
		time.Sleep(time.Second)
		bot.close()
		exchange.expect(cancel("slow"))
		exchange.expectEnd()
	})
}

func TestTheNodeRecordsAnAnswerThatComesAfterTheBotHasLeft(t *testing.T) {
	for name, leave := range map[string]func(bot *peer){
		"with a Logout":    func(bot *peer) { bot.send("35=5") },
		"without a Logout": func(bot *peer) { bot.close() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newMemoryNode(t)
				bot, exchange := n.logOn(n.Issue(time.Hour))
				bot.send(order("a"))
				exchange.expect(order("a"))
				leave(bot)
				time.Sleep(4 * time.Second)
				exchange.send(accepted("a"))
				time.Sleep(time.Second) // the audit log writes outcomes in the background
				if got, want := n.Outcomes("D"), []string{"answered oa"}; !slices.Equal(got, want) {
					t.Errorf("the audit log has the outcomes %q, want %q", got, want)
				}
			})
		})
	}
}

func TestRevokingALeaseEndsExactlyItsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemoryNode(t)
		revoked := n.Issue(time.Hour)
		bot, exchange := n.logOn(revoked)
		other, otherExchange := n.logOn(n.Issue(time.Hour))
		if err := n.Leases.Revoke(t.Context(), n.Bot.Principal, revoked.ID); err != nil {
			t.Fatal(err)
		}
		time.Sleep(gateway.CheckInterval * 3 / 2)
		if users := n.relay.Users(); len(users) != 1 {
			t.Fatalf("%d sessions are open after one check, want 1", len(users))
		}
		bot.expect("35=5|58~the lease was revoked")
		exchange.expect("35=5")
		time.Sleep(10 * gateway.CheckInterval)
		placeOrder(other, otherExchange, "a")
	})
}
