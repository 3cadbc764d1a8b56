//go:build e2e

package speed_test

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// TestGateway measures how much longer requests to an exchange take through an agent and a node than without them.
func TestGateway(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	exchange := startServer(t, exchangeEnv, certificate)
	routes := []*route{
		{name: "to the exchange", server: exchange, key: realKey()},
		newRoute(t, "through Warder, `audit.mode: relaxed`", "audit:\n  mode: relaxed\n", exchange, certificate),
		newRoute(t, "through Warder", "", exchange, certificate),
		newProxyRoute(t, exchange),
		newNginxRoute(t, exchange),
	}
	for _, route := range routes { // now, because the agent closes new connections that send no request for ten seconds
		if route.agent == nil {
			route.conns = dialExchange(t, exchange, certificate, gatewayConnections)
		} else {
			route.dialAgent(t)
		}
		route.measure(t, 0, 100*time.Millisecond, limitOrder)
	}
	requests := []exchangeRequest{
		limitOrder,
		{"read", "GET", "/api/v3/account", ""},
	}
	most := measureThroughput(t, routes[1:], requests)
	measureLatency(t, routes, requests, min(1000, max(100, int(most/200)*100))) // at more than half of it, requests mostly wait for each other
}

const gatewayConnections = 64

var limitOrder = exchangeRequest{"order", "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000&"}

// route is a way to the exchange.
type route struct {
	name   string
	conns  []*rawhttp.Conn
	key    apiKey
	base   string  // what comes before the path
	server *server // the node, or the exchange itself
	agent  *server // nil for the direct way

	contextFile string // of the agent
}

// newRoute starts a node, and an agent for one bot. lines are added to the node's configuration.
func newRoute(t *testing.T, name, lines string, exchange *server, certificate string) *route {
	t.Helper()
	cluster := newCluster(t, 1, lines+fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", exchange.address, certificate))
	ctx, key := client.Linearizable(t.Context()), realKey()
	_, err := cluster.Client.Credentials.PutCredential(ctx, &warderv1.PutCredentialRequest{
		Namespace: namespace, Name: "binance", Profile: "binance", Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.id)}, {Name: "secret", Value: []byte(key.secret)}},
	})
	expectNoError(t, err)
	_, err = cluster.Client.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: namespace, Name: "bot",
		Text: `permit (principal == Workload::"` + namespace + `/bot", action == Action::"credential.use", resource) when { context.class == "read" || context.class == "trade" && context has notional && context.notional <= 10000000000 };`})
	expectNoError(t, err)
	bot := filepath.Join(cluster.Dir, "bot")
	cluster.Run(t, "identity", "create", "workload:"+namespace+"/bot", "--out", bot)
	return leaseRoute(t, name, cluster, filepath.Join(bot, "context.yaml"), namespace+"/binance")
}

// leaseRoute creates a lease for the identity of a context file, and starts its agent.
func leaseRoute(t *testing.T, name string, cluster *testcluster.Cluster, contextFile, credential string) *route {
	t.Helper()
	lease := cluster.CreateLease(t, contextFile, credential)
	agent := testcluster.StartAgent(t, contextFile)
	return &route{
		name: name, key: apiKey{lease["api_key"], lease["secret"]}, base: "/https://" + exchangeHost,
		server: nodeServer(cluster.Nodes[0]), agent: &server{address: agent.Address, pid: agent.PID}, contextFile: contextFile,
	}
}

func (r *route) dialAgent(t testing.TB) {
	t.Helper()
	r.conns = dialPlain(t, r.agent.address, gatewayConnections, func(conn net.Conn) (net.Conn, error) { return conn, nil })
}

// measure sends requests, and also returns the agent's CPU time for each in µs.
func (r *route) measure(t testing.TB, rate int, duration time.Duration, request exchangeRequest) (m measurement, agentCPU float64) {
	t.Helper()
	if r.agent == nil {
		return measure(t, r.server, r.conns, rate, duration, request.signed(r.key, r.base)), 0
	}
	before := r.agent.cpuTime(t)
	m = measure(t, r.server, r.conns, rate, duration, request.signed(r.key, r.base))
	return m, (r.agent.cpuTime(t) - before).Seconds() * 1e6 / m.requests
}

// measureLatency sends requests on each route in turn. rate is their number per second. The first route is direct, and the last is the baseline.
func measureLatency(t testing.TB, routes []*route, requests []exchangeRequest, rate int) {
	t.Helper()
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	r := &table{title: fmt.Sprintf("Requests to an exchange, %d per second", rate), columns: []string{"request", "route", "p50 ms", "added, µs", "times the last route", "times that and a sync", "p99 ms", "added, µs", "CPU of the node, µs", "CPU of the agent, µs"}}
	for _, request := range requests {
		all, agentCPU := make([]rounds, len(routes)), make([][]float64, len(routes))
		for _, route := range routes {
			route.measure(t, 0, duration/2, request) // opens the connections to the node and to the exchange
		}
		var syncs, unavoidable []float64
		for range shortOrLong(1, 7) { // many short rounds, because the speed of a virtual machine changes within seconds
			syncs = append(syncs, measureSync(t, rate, duration))
			for i, route := range routes {
				m, cpu := route.measure(t, rate, duration, request)
				all[i], agentCPU[i] = append(all[i], m), append(agentCPU[i], cpu)
			}
		}
		r.add(request.name, routes[0].name, spread(all[0].values(p50)), "", "", "", spread(all[0].values(p99)), "", "", "")
		baseline := added(all[len(all)-1].values(p50), all[0].values(p50))
		for i, sync := range syncs {
			unavoidable = append(unavoidable, baseline[i]+sync)
		}
		for i, route := range routes[1:] {
			m := all[i+1]
			delay := added(m.values(p50), all[0].values(p50))
			r.add("", route.name, spread(m.values(p50)), spread(delay), spread(ratios(delay, baseline)), spread(ratios(delay, unavoidable)),
				spread(m.values(p99)), spread(added(m.values(p99), all[0].values(p99))), spread(m.values(cpu)), spread(agentCPU[i+1]))
		}
		r.add("", "one bare sync of the disk", "", spread(syncs), "", "", "", "", "", "")
		r.add("", "unavoidable: the last route and a sync", "", spread(unavoidable), spread(ratios(unavoidable, baseline)), "1", "", "", "", "")
	}
	r.publish(t)
}

// added returns the differences between latencies in ms and those of the same rounds on the direct way, in µs.
func added(values, direct []float64) []float64 {
	var all []float64
	for i := range values {
		all = append(all, (values[i]-direct[i])*1e3)
	}
	return all
}

// measureThroughput sends as many requests as the agent and the node answer. It returns the lowest rate of all routes.
func measureThroughput(t testing.TB, routes []*route, requests []exchangeRequest) float64 {
	t.Helper()
	var rates []float64
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	r := &table{title: fmt.Sprintf("Requests to an exchange, %d connections, as many as agent and node pass on", gatewayConnections), columns: []string{"request", "route", "per second", "CPU of the node, µs", "per second for each core of the node", "CPU of the agent, µs", "allocations of the node"}}
	for _, request := range requests {
		for _, route := range routes {
			var all rounds
			var agentCPU, perCore []float64
			for range shortOrLong(1, 5) {
				m, cpu := route.measure(t, 0, duration, request)
				all, agentCPU, perCore = append(all, m), append(agentCPU, cpu), append(perCore, 1e6/m.cpu)
			}
			r.add(request.name, route.name, spread(all.values(perSecond)), spread(all.values(cpu)), spread(perCore), spread(agentCPU), all.medianText(allocations))
			rates = append(rates, median(all.values(perSecond)))
		}
	}
	r.publish(t)
	return slices.Min(rates)
}
