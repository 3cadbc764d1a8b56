//go:build e2e

package speed_test

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha512"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/coder/websocket"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/wsconn"
)

// Orders go to Bybit's WebSocket. Idle connections go to Gate's, whose profile does not limit how fast they are opened.
const (
	socketHost, socketPath = "stream.bybit.com", "/v5/trade"
	idleHost, idlePath     = "api.gateio.ws", "/ws/v4/"
)

// serveSocket checks Bybit's login, and then confirms every message.
func serveSocket(w http.ResponseWriter, r *http.Request) {
	conn, err := websocket.Accept(w, r, nil)
	if err != nil {
		return
	}
	defer conn.CloseNow()
	for isLoggedIn := r.URL.Path == idlePath; ; {
		var message struct {
			ReqID, Op string
			Args      []any
		}
		_, data, err := conn.Read(context.Background())
		if err != nil || json.Unmarshal(data, &message) != nil {
			return
		}
		if message.Op == "auth" {
			isLoggedIn = len(message.Args) == 3 && message.Args[0] == realKey().id && message.Args[2] == realKey().sign(fmt.Sprint("GET/realtime", message.Args[1]))
		}
		answer := fmt.Appendf(nil, `{"reqId":%q,"retCode":0,"retMsg":"OK","op":%q,"data":{"orderId":"%d","orderLinkId":""},"connId":"1"}`, message.ReqID, message.Op, time.Now().UnixNano())
		if !isLoggedIn || conn.Write(context.Background(), websocket.MessageText, answer) != nil {
			return
		}
	}
}

func (k apiKey) login() []byte {
	expires := fmt.Sprint(time.Now().Add(30 * time.Second).UnixMilli())
	return fmt.Appendf(nil, `{"op":"auth","args":[%q,%q,%q]}`, k.id, expires, k.sign("GET/realtime"+expires))
}

func checkAnswer(answer []byte, err error) error {
	if err == nil && !bytes.Contains(answer, []byte(`"retCode":0`)) {
		return fmt.Errorf("the answer is %s", answer)
	}
	return err
}

func exchangeMessage(conn *websocket.Conn, message []byte) error {
	if err := conn.Write(context.Background(), websocket.MessageText, message); err != nil {
		return err
	}
	_, answer, err := conn.Read(context.Background())
	return checkAnswer(answer, err)
}

// newSocketCluster starts a node with a credential for the profile, with which all workloads may read and trade.
func newSocketCluster(t *testing.T, profile, lines string, exchange *server, certificate string) *testcluster.Cluster {
	return newClusterWithSecret(t, profile, lines, exchange, certificate, &warderv1.SecretField{Name: "secret", Value: []byte(realKey().secret)})
}

func newClusterWithSecret(t *testing.T, profile, lines string, exchange *server, certificate string, secret *warderv1.SecretField) *testcluster.Cluster {
	cluster := newCluster(t, 1, lines+fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", exchange.address, certificate))
	ctx, key := client.Linearizable(t.Context()), realKey()
	_, err := cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: profile, Profile: profile, Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.id)}, secret},
	})
	expectNoError(t, err)
	_, err = cluster.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: namespace, Name: "bots",
		Text: `permit (principal is Workload, action == Action::"credential.use", resource) when { context.class == "read" || context.class == "trade" && context has notional && context.notional <= 10000000000 };`})
	expectNoError(t, err)
	return cluster
}

type socketRoute struct {
	name   string
	server *server // whose CPU time counts
	conn   *websocket.Conn
}

func openRoute(t *testing.T, name string, measured *server, transport http.RoundTripper, url string, key apiKey) socketRoute {
	conn, refusal, err := wsconn.Dial(t.Context(), transport, url, nil)
	if conn == nil {
		t.Fatalf("%s: %v %v", name, refusal, err)
	}
	t.Cleanup(func() { _ = conn.CloseNow() })
	expectNoError(t, exchangeMessage(conn, key.login()))
	return socketRoute{name, measured, conn}
}

// TestWebSocketOrders measures how much longer an order on an open connection takes through Warder, and through two TCP relays.
func TestWebSocketOrders(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	exchange := startServer(t, exchangeEnv, certificate)
	direct := func(name string, first *server) socketRoute {
		return openRoute(t, name, first, wsconn.Transport(func(context.Context, string) (net.Conn, error) {
			conn, err := net.Dial("tcp", first.address)
			if err != nil {
				return nil, err
			}
			return tunnelTo(t, socketHost, certificate)(conn)
		}), "wss://"+socketHost+socketPath, realKey())
	}
	throughWarder := func(name, lines string) socketRoute {
		cluster := newSocketCluster(t, "bybit", lines, exchange, certificate)
		bot := filepath.Join(cluster.Dir, "bot")
		cluster.Run(t, "identity", "create", "workload:"+namespace+"/bot", "--out", bot)
		r := leaseRoute(t, name, cluster, filepath.Join(bot, "context.yaml"), namespace+"/bybit")
		return openRoute(t, name, r.server, &http.Transport{}, "ws://"+r.agent.address+"/x/"+socketHost+socketPath, r.key)
	}
	routes := []socketRoute{
		direct("to the exchange", exchange),
		direct("through two TCP relays", startServer(t, tcpRelayEnv, startServer(t, tcpRelayEnv, exchange.address).address)),
		throughWarder("through Warder, `audit.mode: relaxed`", "audit:\n  mode: relaxed\n"),
	}
	if !testing.Short() {
		routes = append(routes, throughWarder("through Warder", ""))
	}
	all := make([]rounds, len(routes))
	for range shortOrLong(1, 9) {
		for i, route := range routes {
			all[i] = append(all[i], measureFor(t, route.server, 1, time.Duration(shortOrLong(50, 500))*time.Millisecond, func(int) error {
				return exchangeMessage(route.conn, fmt.Appendf(nil, `{"op":"order.create","reqId":"7","header":{"X-BAPI-TIMESTAMP":"%d"},`+
					`"args":[{"category":"linear","symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"0.001","price":"50000"}]}`, time.Now().UnixMilli()))
			}))
		}
	}
	publishAdded(t, "Orders on a WebSocket, one after another", all, func(i int) string { return routes[i].name })
}

// publishAdded publishes what each route adds to the first, and compares that with the second, which has the TCP relays.
func publishAdded(t *testing.T, title string, all []rounds, name func(route int) string) {
	r := &table{title: title, columns: []string{"route", "p50 ms", "added, µs", "times what the relays add", "p99 ms", "CPU of the node, µs"}}
	r.add(name(0), spread(all[0].values(p50)), "", "", spread(all[0].values(p99)), "")
	for i, m := range all[1:] {
		extra := added(m.values(p50), all[0].values(p50))
		r.add(name(i+1), spread(m.values(p50)), spread(extra), spread(ratios(extra, added(all[1].values(p50), all[0].values(p50)))), spread(m.values(p99)), spread(m.values(cpu)))
	}
	r.publish(t)
}

// TestIdleWebSockets measures the memory of a node for connections that have logged in, and then send nothing.
func TestIdleWebSockets(t *testing.T) {
	const perIdentity = 125
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	cluster := newSocketCluster(t, "gate", "", startServer(t, exchangeEnv, certificate), certificate)
	node, count := cluster.Nodes[0], shortOrLong(10, 5000)
	var identities []*tls.Certificate
	for i := 0; i < count; i += perIdentity {
		identities = append(identities, cluster.CreateWorkload(t, namespace, fmt.Sprint("bot-", i)))
	}
	inUse := func() float64 {
		return node.Metric(t, "go_memstats_heap_alloc_bytes") + node.Metric(t, "go_memstats_stack_inuse_bytes")
	}
	before, inUseBefore := node.AnonymousMemory(t), inUse()
	for i, identity := range identities {
		bot := cluster.DialAs(t, identity, node)
		created, err := bot.Leases.CreateLease(t.Context(), &warderv1.CreateLeaseRequest{Namespace: namespace, Name: "gate", Ttl: durationpb.New(time.Hour)})
		expectNoError(t, err)
		fields := map[string]string{}
		for _, field := range created.GetFields() {
			fields[field.GetName()] = string(field.GetValue())
		}
		for range min(perIdentity, count-i*perIdentity) {
			openIdleSocket(t, bot, apiKey{fields["api_key"], fields["secret"]})
		}
	}
	server, idle := nodeServer(node), time.Duration(shortOrLong(1, 1500))*100*time.Millisecond // the runtime collects garbage every two minutes
	cpuBefore := server.cpuTime(t)
	lowest := inUse() // right after a collection, the heap has no garbage
	for range shortOrLong(1, 150) {
		testcluster.Sleep(t, idle/time.Duration(shortOrLong(1, 150)))
		lowest = min(lowest, inUse())
	}
	if open := node.Metric(t, "warder_websockets"); open != float64(count) {
		t.Errorf("%v connections are open, want %d", open, count)
	}
	r := &table{title: "Idle WebSockets", columns: []string{"connections", "in use for each, KiB", "resident for each, KiB", "CPU of the node, % of a core"}}
	r.add(fmt.Sprint(count), formatNumber((lowest-inUseBefore)/1024/float64(count)),
		formatNumber(float64(node.AnonymousMemory(t)-before)/1024/float64(count)), formatNumber(100*float64(server.cpuTime(t)-cpuBefore)/float64(idle)))
	r.publish(t)
}

func openIdleSocket(t *testing.T, bot *client.Client, key apiKey) {
	socket, err := bot.OpenBrokerSocket(t.Context(), client.BrokerSocketRequest{URL: "wss://" + idleHost + idlePath, Lease: regexp.MustCompile(`WARDERLEASE\w+`).FindString(key.id)})
	expectNoError(t, err)
	now, signature := time.Now().Unix(), hmac.New(sha512.New, []byte(key.secret))
	fmt.Fprint(signature, "channel=spot.orders&event=subscribe&time=", now)
	expectNoError(t, socket.Write(fmt.Appendf(nil, `{"time":%d,"channel":"spot.orders","event":"subscribe","payload":["!all"],"auth":{"method":"api_key","KEY":%q,"SIGN":"%x"}}`,
		now, key.id, signature.Sum(nil)), false))
	answer, _, err := socket.Read(t.Context())
	expectNoError(t, checkAnswer(answer, err))
	go func() { _, _, _ = socket.Read(t.Context()) }() // answers pings, and closes the socket at the test's end
}
