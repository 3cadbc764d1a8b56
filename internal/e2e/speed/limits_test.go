//go:build e2e

package speed_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestLimitsOfABot compares how long an order takes with the defaults of "warder bot add", and with release 0.1.0 and a limit on values.
func TestLimitsOfABot(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	exchange := startServer(t, exchangeEnv, certificate)
	config := fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", exchange.address, certificate)
	const name = namespace + "/bot"
	key := []string{"--field", "api_key=env:KEY", "--field", "secret=env:SECRET"}

	today := botRoute(t, "`warder bot add`", config, func(c *testcluster.Cluster, dir string) {
		c.Run(t, append([]string{"bot", "add", name, "--exchange", "binance", "--symbols", "BTC/USDT,ETH/USDT", "--budget", "50000", "--out", dir}, key...)...)
	})
	t.Setenv(testcluster.BinaryEnv, testcluster.BuildFirstRelease(t))
	first := botRoute(t, "0.1.0, a limit on values", config, func(c *testcluster.Cluster, dir string) {
		policy := filepath.Join(t.TempDir(), "policy")
		text := `permit (principal == Workload::"` + name + `", action == Action::"credential.use", resource) when { ["read", "trade", "cancel"].contains(context.class) };`
		expectNoError(t, os.WriteFile(policy, []byte(text), 0o600))
		c.Run(t, append([]string{"credential", "put", name, "--profile", "binance"}, key...)...)
		c.Run(t, "identity", "create", "workload:"+name, "--out", dir)
		c.Run(t, "policy", "put", name, policy)
		c.Run(t, "limit", "set", name, "--symbols", "BTCUSDT,ETHUSDT", "--max-order-value", "1000", "--value-per-day", "50000")
	})

	routes, duration := []*route{first, today}, time.Duration(shortOrLong(100, 1000))*time.Millisecond
	for _, r := range routes { // now, because the agent closes new connections that send no request for ten seconds
		r.conns = dialPlain(t, r.agent.address, 4, func(conn net.Conn) (net.Conn, error) { return conn, nil })
	}
	report := &table{title: "An order under a limit", columns: []string{"order", "per second", "limit", "p50 ms", "ratio", "p99 ms", "CPU of the node, µs"}}
	for _, request := range []exchangeRequest{
		{"limit order", "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.00001&price=50000&"},
		{"market order", "POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.00001&"},
	} {
		for _, rate := range []int{40, 400} {
			all := make([]rounds, len(routes))
			for round := range shortOrLong(2, 16) {
				for i, r := range routes {
					if m, _ := r.measure(t, rate, duration, request); round > 0 { // the first order waits for a price and a reading
						all[i] = append(all[i], m)
					}
				}
			}
			before, now := all[0], all[1]
			report.add(request.name, fmt.Sprint(rate), first.name, spread(before.values(p50)), "", spread(before.values(p99)), spread(before.values(cpu)))
			report.add("", "", today.name, spread(now.values(p50)), spread(ratios(now.values(p50), before.values(p50))), spread(now.values(p99)), spread(now.values(cpu)))
		}
	}
	report.publish(t)
}

// botRoute starts a node and an agent. setUp creates the credential and the workload bot, whose files it writes to dir.
func botRoute(t *testing.T, name, config string, setUp func(c *testcluster.Cluster, dir string)) *route {
	t.Helper()
	cluster := newCluster(t, 1, config)
	cluster.Env = append(cluster.Env, "KEY="+realKey().id, "SECRET="+realKey().secret)
	dir := filepath.Join(cluster.Dir, "bot")
	setUp(cluster, dir)
	return leaseRoute(t, name, cluster, filepath.Join(dir, "context.yaml"), namespace+"/bot")
}
