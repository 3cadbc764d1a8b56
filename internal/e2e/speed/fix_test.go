//go:build e2e

package speed_test

import (
	"bufio"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/fixexchange"
	"warder/internal/testkit/testcluster"
)

// FIX orders go to Binance's gateway.
const fixHost, fixPort = "fix-oe.binance.com", "9000"

func realFIXKey() ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed([]byte(realKey().secret[:ed25519.SeedSize]))
}

// signedPart returns the text of a Logon that Binance wants signed.
func signedPart(logon fixexchange.Message) []byte {
	return []byte(strings.Join([]string{"A", logon.Get(49), logon.Get(56), logon.Get(34), logon.Get(52)}, "\x01"))
}

// fixConn is one side of a FIX session, without resends and heartbeats.
type fixConn struct {
	net.Conn
	reader         *bufio.Reader
	sender, target string
	number         int
}

func (c *fixConn) withHeader(msgType string) fixexchange.Message {
	c.number++
	return fixexchange.Message{
		{Tag: 35, Value: msgType}, {Tag: 34, Value: strconv.Itoa(c.number)}, {Tag: 49, Value: c.sender},
		{Tag: 52, Value: time.Now().UTC().Format(fixexchange.TimeFormat)}, {Tag: 56, Value: c.target},
	}
}

func (c *fixConn) send(m fixexchange.Message) error {
	_, err := c.Write(m.Encode("FIX.4.4"))
	return err
}

func (c *fixConn) receive() (fixexchange.Message, error) {
	raw, err := fixexchange.Read(c.reader)
	return fixexchange.Parse(string(raw)), err
}

// ask sends a message, and returns an error unless the answer has this value for the tag.
func (c *fixConn) ask(m fixexchange.Message, tag int, want string) error {
	if err := c.send(m); err != nil {
		return err
	}
	answer, err := c.receive()
	for err == nil && answer.Type() == "0" {
		answer, err = c.receive()
	}
	if err == nil && answer.Get(tag) != want {
		return fmt.Errorf("the answer is %v", answer)
	}
	return err
}

// serveFIX checks Binance's Logon, and then confirms every order.
func serveFIX(conn net.Conn) {
	defer conn.Close()
	c := &fixConn{Conn: conn, reader: bufio.NewReader(conn), sender: "SPOT"}
	logon, err := c.receive()
	signature, _ := base64.StdEncoding.DecodeString(logon.Get(96)) // an invalid one does not verify
	if err != nil || logon.Get(553) != realKey().id || !ed25519.Verify(ed25519.PublicKey(realFIXKey()[ed25519.SeedSize:]), signedPart(logon), signature) {
		return
	}
	c.target = logon.Get(49)
	err = c.send(append(c.withHeader("A"), fixexchange.Messagef("98=0|108=%s", logon.Get(108))...))
	for err == nil {
		var m fixexchange.Message
		switch m, err = c.receive(); m.Type() {
		case "1":
			err = c.send(c.withHeader("0").With(112, m.Get(112)))
		case "D":
			err = c.send(append(c.withHeader("8"), fixexchange.Messagef("11=%s|14=0|17=%d|32=0|37=%[2]d|38=0.001|39=0|40=2|44=50000|54=1|55=BTCUSDT|59=1|150=0|151=0.001|25017=0", m.Get(11), c.number)...))
		}
	}
}

type fixRoute struct {
	name   string
	server *server // whose CPU time counts
	conn   *fixConn
}

func openFIXRoute(t *testing.T, name string, measured *server, conn net.Conn, id string, key ed25519.PrivateKey) fixRoute {
	t.Cleanup(func() { _ = conn.Close() })
	c := &fixConn{Conn: conn, reader: bufio.NewReader(conn), sender: "BOT", target: "SPOT"}
	logon := c.withHeader("A")
	signature := base64.StdEncoding.EncodeToString(ed25519.Sign(key, signedPart(logon)))
	expectNoError(t, c.ask(append(logon, fixexchange.Messagef("95=%d|96=%s|98=0|108=60|141=Y|553=%s|25035=2", len(signature), signature, id)...), 35, "A"))
	return fixRoute{name, measured, c}
}

// newFIXRoute starts a node, and an agent for one bot. lines are added to the node's configuration.
func newFIXRoute(t *testing.T, name, lines string, exchange *server, certificate string) fixRoute {
	der, err := x509.MarshalPKCS8PrivateKey(realFIXKey())
	expectNoError(t, err)
	cluster := newClusterWithSecret(t, "binance", lines, exchange, certificate, &warderv1.SecretField{Name: "ed25519_key", Value: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})})
	bot, address := filepath.Join(cluster.Dir, "bot"), testcluster.FreeAddress(t)
	cluster.Run(t, "identity", "create", "workload:"+namespace+"/bot", "--out", bot)
	lease := cluster.CreateLease(t, filepath.Join(bot, "context.yaml"), namespace+"/binance", "--key-type", "ed25519")
	testcluster.StartAgentWithFlags(t, filepath.Join(bot, "context.yaml"), []string{"--fix", address + "=" + fixHost + ":" + fixPort})
	block, _ := pem.Decode([]byte(lease["ed25519_key"]))
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	expectNoError(t, err)
	conn, err := net.Dial("tcp", address)
	expectNoError(t, err)
	return openFIXRoute(t, name, nodeServer(cluster.Nodes[0]), conn, lease["api_key"], key.(ed25519.PrivateKey))
}

// TestFIXOrders measures how much longer an order in an open FIX session takes through Warder, and through two TCP relays.
func TestFIXOrders(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	exchange := startServer(t, exchangeEnv, certificate)
	direct := func(name string, first *server) fixRoute {
		conn, err := net.Dial("tcp", first.address)
		expectNoError(t, err)
		conn, err = tunnelTo(t, fixHost, certificate)(conn)
		expectNoError(t, err)
		return openFIXRoute(t, name, first, conn, realKey().id, realFIXKey())
	}
	routes := []fixRoute{
		direct("to the exchange", exchange),
		direct("through two TCP relays", startServer(t, tcpRelayEnv, startServer(t, tcpRelayEnv, exchange.address).address)),
		newFIXRoute(t, "through Warder, `audit.mode: relaxed`", "audit:\n  mode: relaxed\n", exchange, certificate),
	}
	if !testing.Short() {
		routes = append(routes, newFIXRoute(t, "through Warder", "", exchange, certificate))
	}
	all, order := make([]rounds, len(routes)), fixexchange.Messagef("38=0.001|40=2|44=50000|54=1|55=BTCUSDT|59=1")
	for range shortOrLong(1, 9) {
		for i, route := range routes {
			all[i] = append(all[i], measureFor(t, route.server, 1, time.Duration(shortOrLong(50, 500))*time.Millisecond, func(int) error {
				m := route.conn.withHeader("D")
				return route.conn.ask(append(append(m, fixexchange.Field{Tag: 11, Value: "order-" + m.Get(34)}), order...), 39, "0")
			}))
		}
	}
	publishAdded(t, "Orders in a FIX session, one after another", all, func(i int) string { return routes[i].name })
}
