//go:build e2e

package bots_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }

// startCluster runs nodes as processes.
func (f *fixture) startCluster(t *testing.T, nodes int) *testcluster.Cluster {
	t.Helper()
	cluster := testcluster.New(t, testcluster.Options{Nodes: nodes, Config: func(testing.TB, *testcluster.Node) string {
		return fmt.Sprintf("dev: true\nbrokers:\n  proxy: %s\n  ca_file: %s\n", f.proxy, f.caFile)
	}})
	f.operator = cluster.Client
	certificate := f.permitBot(t)
	f.bot = cluster.DialAs(t, certificate, cluster.Nodes...)
	for _, node := range cluster.Nodes {
		pinned := testnode.Dial(t, client.Config{
			Endpoints: []string{client.NodeEndpoint(node.Endpoint(), node.ID)}, CA: cluster.RootCAs(t), TrustDomain: testcluster.TrustDomain,
			Certificate: client.StaticCertificate(*certificate),
		})
		f.nodes = append(f.nodes, nodeClients{cluster.Dial(t, node), cluster.DialAs(t, certificate, node), pinned})
	}
	return cluster
}

// TestHostileBotDuringFaults attacks three nodes for five minutes, or for one round with -short. Requests and answers are lost, and the
// leader is killed again and again.
func TestHostileBotDuringFaults(t *testing.T) {
	random := seedtest.Rand(t)
	seed := random.Uint64()
	f := newFixture(t)
	f.hasFaults = true
	for _, stub := range f.stubs {
		isLost := sometimes(seed, 50)
		stub.Intercept = func(*stubexchange.Request) bool { return !isLost() }
		stub.LoseAnswer = func(*stubexchange.Request) bool { return isLost() }
	}
	cluster := f.startCluster(t, 3)
	end, done := time.Now().Add(5*time.Minute), make(chan struct{})
	defer func() { <-done }()
	go func() {
		defer close(done)
		f.forEachExchange(t, func(t *testing.T, e *exchange) {
			b := newHostileBot(t, f, e, seed)
			for round := 0; round == 0 || !testing.Short() && time.Now().Before(end) && !t.Failed(); round++ {
				b.attack("the example limit", e.exampleLimit)
				b.attack("the defaults of bot add", e.defaultLimit)
				b.sellTwice()
				b.rush(15)
				b.lose([]engine.Kind{engine.Spot, engine.Linear}[round%2])
				for asset, price := range map[string]float64{"BTC": 50000, "ETH": 2500, "AAPL": 200} {
					f.stubs[e.name].Market().SetAssetPrice(asset, price*(0.5+float64(round%4)/2))
				}
				testcluster.Sleep(t, 6*time.Second) // nodes use a price of Alpaca or Hyperliquid for five seconds
			}
		})
	}()
	for kills := 0; ; kills++ {
		select {
		case <-done:
			t.Logf("the leader was killed %d times", kills)
			return
		case <-time.After(time.Duration(3+random.IntN(12)) * time.Second):
		}
		leader := cluster.Leader(t)
		leader.Kill()
		leader.Start(t)
		cluster.WaitReady(t, leader)
	}
}

// sometimes returns a function that is true once in so many calls, on average. It is safe for concurrent use.
func sometimes(seed uint64, calls int) func() bool {
	var mu sync.Mutex
	random := rand.New(rand.NewPCG(seed, seed))
	return func() bool {
		mu.Lock()
		defer mu.Unlock()
		return random.IntN(calls) == 0
	}
}
