//go:build e2e

package speed_test

import (
	"fmt"
	"net"
	"path/filepath"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

const (
	lastRelease = testcluster.LastRelease
	// maxCostRatio is how much more an order may cost than with the last release.
	maxCostRatio = 1.1
)

// TestOrdersAgainstTheLastRelease compares what entries and exits cost with this program and with the last release. Each has the defaults of its
// own "warder bot add". The table says for each kind of order whether the median ratios are within maxCostRatio.
func TestOrdersAgainstTheLastRelease(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	exchange := startServer(t, exchangeEnv, certificate)
	config := fmt.Sprintf("brokers:\n  proxy: %s\n  ca_file: %s\n", exchange.address, certificate)
	addBot := func(c *testcluster.Cluster, dir string) {
		c.Run(t, "bot", "add", namespace+"/bot", "--exchange", "binance", "--symbols", "BTC/USDT,ETH/USDT", "--budget", "50000", "--out", dir,
			"--field", "api_key=env:KEY", "--field", "secret=env:SECRET")
	}
	old := testcluster.BuildLastRelease(t) // first, so that no idle agent loses its connections meanwhile
	today := botRoute(t, "this program", config, addBot)
	t.Setenv(testcluster.BinaryEnv, old)
	routes := []*route{botRoute(t, lastRelease, config, addBot), today}
	for _, r := range routes {
		r.conns = dialPlain(t, r.agent.address, 4, func(conn net.Conn) (net.Conn, error) { return conn, nil })
	}

	report := &table{
		title:   "An order, compared with " + lastRelease,
		columns: []string{"order", "program", "p50 ms", "ratio", "CPU of the node, µs", "ratio", fmt.Sprint("within ", maxCostRatio)},
	}
	const rate, order = 100, "symbol=BTCUSDT&quantity=0.00001&"
	duration := time.Duration(shortOrLong(100, 1000)) * time.Millisecond
	for _, request := range []exchangeRequest{ // the exits sell the coins of the entries
		{"limit entry", "POST", "/api/v3/order", order + "side=BUY&type=LIMIT&timeInForce=GTC&price=50000&"},
		{"market entry", "POST", "/api/v3/order", order + "side=BUY&type=MARKET&"},
		{"limit exit", "POST", "/api/v3/order", order + "side=SELL&type=LIMIT&timeInForce=GTC&price=50000&"},
		{"market exit", "POST", "/api/v3/order", order + "side=SELL&type=MARKET&"},
	} {
		count := shortOrLong(3, 16)
		if request.name == "limit entry" {
			count++ // for the coins that fees take
		}
		all := make([]rounds, len(routes))
		for round := range count {
			for turn := range routes {
				i := (round + turn) % len(routes)                                     // they take turns at going first
				if m, _ := routes[i].measure(t, rate, duration, request); round > 0 { // the first order waits for a price and a reading
					all[i] = append(all[i], m)
				}
			}
		}
		before, now := all[0], all[1]
		latency, cpuRatio := ratios(now.values(p50), before.values(p50)), sum(now.values(cpu))/sum(before.values(cpu)) // a round has few ticks of CPU time
		verdict := map[bool]string{true: "yes", false: "**no**"}[max(median(latency), cpuRatio) <= maxCostRatio]
		report.add(request.name, lastRelease, spread(before.values(p50)), "", spread(before.values(cpu)), "", "")
		report.add("", today.name, spread(now.values(p50)), spread(latency), spread(now.values(cpu)), formatNumber(cpuRatio), verdict)
	}
	report.publish(t)
}

func sum(values []float64) (total float64) {
	for _, value := range values {
		total += value
	}
	return total
}
