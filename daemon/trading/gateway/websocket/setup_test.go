package websocket_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	protocol "warder/api/gateway"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/gateway/gatewaytest"
	relay "warder/daemon/trading/gateway/websocket"
	"warder/internal/wsconn"
	"warder/keystore"
)

const realKey = "TheRealKeyOfTheAccount"

// node is a relay with a credential for Bybit. The test plays the bot's agent and the exchange, in virtual time.
type node struct {
	*gatewaytest.Node
	*gateway.Connections
	t      *testing.T
	relay  *relay.Relay
	dialed chan *websocket.Conn // the exchange's side of each connection
}

func newNode(t *testing.T) *node {
	values := credential.Values{"api_key": keystore.NewSecret([]byte(realKey)), "secret": keystore.NewSecret([]byte("TheRealSecretOfTheAccount"))}
	n := &node{Node: gatewaytest.New(t, "bybit", values, slowPrices{}), t: t, dialed: make(chan *websocket.Conn, 1)}
	n.Connections = n.Brokers
	n.relay = relay.New(relay.Config{
		Path: n.Path, Brokers: n, Profiles: n.Profiles, Connection: gatewaytest.Connection, Explain: gatewaytest.Explain,
		Observe: func(string, string, time.Duration) {}, Logger: slog.New(slog.DiscardHandler),
	})
	n.Run(n.relay.Run)
	return n
}

// DialSocket connects the relay to the test.
func (n *node) DialSocket(ctx context.Context, _ string, header http.Header) (wsconn.Conn, gateway.Response, error) {
	conn, err := gatewaytest.Dial(ctx, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if exchange, err := websocket.Accept(w, r, nil); err == nil {
			n.dialed <- exchange
		}
	}), header)
	return conn, gateway.Response{Status: http.StatusOK}, err
}

// peer is the bot's agent or the exchange.
type peer struct {
	t    *testing.T
	name string
	conn *websocket.Conn
	read func() ([]byte, error)
}

func (n *node) newPeer(name string, conn *websocket.Conn) *peer {
	n.t.Cleanup(func() { conn.CloseNow() })
	return &peer{n.t, name, conn, gatewaytest.ReadAhead(func() ([]byte, error) {
		_, data, err := conn.Read(context.Background())
		return data, err
	})}
}

func (p *peer) write(kind websocket.MessageType, data []byte) {
	p.t.Helper()
	if err := p.conn.Write(p.t.Context(), kind, data); err != nil {
		p.t.Fatalf("%s sends %q: %v", p.name, data, err)
	}
}

// send sends a message of the bot.
func (p *peer) send(text string) {
	p.t.Helper()
	p.write(websocket.MessageBinary, append([]byte{protocol.KindText}, text...))
}

// answer sends a message of the exchange. result has its fields besides the ID.
func (p *peer) answer(id, result string) {
	p.t.Helper()
	p.write(websocket.MessageText, fmt.Appendf(nil, `{"reqId":%q,%s}`, id, result))
}

// expect reads the next message, which must contain a text, and returns its ID.
func (p *peer) expect(text string) (id string) {
	p.t.Helper()
	data, err := p.read()
	var message struct{ ReqID string }
	if err != nil || !strings.Contains(string(data), text) || json.Unmarshal(data, &message) != nil {
		p.t.Fatalf("%s has got %q, %v; want %s", p.name, data, err, text)
	}
	return message.ReqID
}

// expectEnd checks that the node closes the connection next, with a reason that contains a text.
func (p *peer) expectEnd(text string) {
	p.t.Helper()
	data, err := p.read()
	if err == nil || errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), text) {
		p.t.Fatalf("%s has got %q, %v; want the end of the connection with %q", p.name, data, err, text)
	}
}

// connection is both ends of a relayed WebSocket.
type connection struct{ bot, exchange *peer }

// logIn opens a connection, and logs in with a lease.
func (n *node) logIn(l gatewaytest.Lease) connection {
	n.t.Helper()
	header := http.Header{}
	header.Set(protocol.URLHeader, "wss://stream.bybit.com/v5/trade")
	header.Set(protocol.LeaseHeader, l.Key)
	conn, err := gatewaytest.Dial(n.t.Context(), n.relay, header)
	if err != nil {
		n.t.Fatal(err)
	}
	c := connection{n.newPeer("the bot", conn), n.newPeer("the exchange", <-n.dialed)}
	expires, mac := time.Now().Add(time.Second).UnixMilli(), hmac.New(sha256.New, []byte(l.Secret))
	fmt.Fprint(mac, "GET/realtime", expires)
	c.bot.send(fmt.Sprintf(`{"op":"auth","args":[%q,%d,"%x"]}`, l.Key, expires, mac.Sum(nil)))
	c.exchange.answer(c.exchange.expect(realKey), `"retCode":0,"op":"auth"`)
	c.bot.expect(`"op":"auth"`)
	return c
}

func message(id, op, fields string) string {
	return fmt.Sprintf(`{"reqId":%q,"header":{"X-BAPI-TIMESTAMP":"%d"},"op":%q,"args":[{"category":"linear","symbol":"BTCUSDT",%s}]}`, id, time.Now().UnixMilli(), op, fields)
}

func order(id string) string {
	return message(id, "order.create", `"side":"Buy","orderType":"Limit","qty":"0.001","price":"50000"`)
}

func accepted(orderID string) string { return `"retCode":0,"data":{"orderId":"` + orderID + `"}` }

// trade places an order, and checks that it is the next message on both sides.
func (c connection) trade() {
	c.bot.t.Helper()
	c.bot.send(order("mine"))
	c.exchange.answer(c.exchange.expect("order.create"), accepted("1"))
	c.bot.expect(`{"reqId":"mine",` + accepted("1"))
}
