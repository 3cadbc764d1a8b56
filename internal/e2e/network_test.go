//go:build e2e && root

package e2e_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// TestNetworkPartitions cuts connections between nodes and drops their packets under load. Clients keep sending requests to all nodes. Once
// the network is repaired, every node must recover by itself.
func TestNetworkPartitions(t *testing.T) {
	net := testcluster.NewNetwork(t)
	cluster := testcluster.New(t, testcluster.Options{Prepare: net.Prepare})
	load := workload.Start(t, cluster)
	for _, test := range []struct {
		name     string
		inject   func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node)
		duration time.Duration
		majority bool // a majority of the nodes can reach each other
	}{
		{"the leader is isolated", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.Disconnect(t, leader, others[0])
			net.Disconnect(t, leader, others[1])
		}, 12 * time.Second, true},
		{"a follower is isolated", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.Disconnect(t, leader, others[0])
			net.Disconnect(t, others[0], others[1])
		}, 12 * time.Second, true},
		{"all nodes are isolated", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.Disconnect(t, leader, others[0])
			net.Disconnect(t, leader, others[1])
			net.Disconnect(t, others[0], others[1])
		}, 10 * time.Second, false},
		{"the leader and one follower cannot reach each other", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.Disconnect(t, leader, others[0])
		}, 12 * time.Second, true},
		{"the leader can send but not receive", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.DropIncoming(t, leader, others[0])
			net.DropIncoming(t, leader, others[1])
		}, 12 * time.Second, true},
		{"the leader can receive but not send", func(t *testing.T, leader *testcluster.Node, others []*testcluster.Node) {
			net.DropIncoming(t, others[0], leader)
			net.DropIncoming(t, others[1], leader)
		}, 12 * time.Second, true},
		{"30 percent of all packets are lost", func(t *testing.T, _ *testcluster.Node, _ []*testcluster.Node) {
			for _, n := range cluster.Nodes {
				net.DropPackets(t, n, 0.3)
			}
		}, 20 * time.Second, false},
		{"the leader's interface goes down and up", func(t *testing.T, leader *testcluster.Node, _ []*testcluster.Node) {
			for range 8 {
				net.LinkDown(t, leader)
				testcluster.Sleep(t, 1500*time.Millisecond)
				net.LinkUp(t, leader)
				testcluster.Sleep(t, 1500*time.Millisecond)
			}
		}, 0, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			leader := cluster.Leader(t)
			test.inject(t, leader, cluster.Others(leader))
			if test.majority {
				load.WaitForWrites(t, 20)
			}
			testcluster.Sleep(t, test.duration)
			net.Heal(t)
			for _, n := range cluster.Nodes {
				cluster.WaitReady(t, n)
			}
			load.WaitForWrites(t, 20)
		})
	}
	load.Finish(t)
}

// TestTradingLimitHoldsInAPartition cuts the leader off from the other nodes, but not from its bots and the exchange.
func TestTradingLimitHoldsInAPartition(t *testing.T) {
	net := testcluster.NewNetwork(t)
	cluster, exchange := startTradingCluster(t, net.ClientHost(), testcluster.Options{Prepare: net.Prepare})
	tradeDuringFaults(t, cluster, exchange, func(leader *testcluster.Node, bot *trader) (repair func()) {
		for _, other := range cluster.Others(leader) {
			net.Disconnect(t, leader, other)
		}
		testcluster.Eventually(t, "the isolated node stops trading", time.Minute, func() error { return checkRefused(bot.buy(t), "out of date") })
		return func() { net.Heal(t) }
	})
}
