//go:build e2e && root

package e2e_test

import (
	"slices"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// slowLinkRate is the rate of a slow connection in each direction, in KB per second.
const slowLinkRate = 64

// linkFault is a fault of the connections between nodes.
type linkFault struct {
	name   string
	inject func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node)
}

// TestSlowNetwork makes connections between nodes slow, or lets them hang, under load. The cluster must keep acknowledging writes. If all
// connections are slow, this needs a longer cluster.round_trip.
func TestSlowNetwork(t *testing.T) {
	slow := []linkFault{
		{"the leader's connections are slow", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
			links.Throttle(t, leader, others, slowLinkRate)
		}},
		{"a follower's connections are slow", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
			links.Throttle(t, others[0], []*testcluster.Node{leader, others[1]}, slowLinkRate)
		}},
	}
	allSlow := linkFault{"all connections are slow", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
		links.Throttle(t, leader, others, slowLinkRate)
		links.Throttle(t, others[0], others[1:], slowLinkRate)
	}}
	hanging := []linkFault{
		{"the leader's connections hang", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
			links.Hang(t, leader, others)
		}},
		{"a follower's connections hang", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
			links.Hang(t, others[0], []*testcluster.Node{leader, others[1]})
		}},
		{"the connection of the leader and one follower hangs", func(t *testing.T, links *testcluster.Links, leader *testcluster.Node, others []*testcluster.Node) {
			links.Hang(t, leader, others[:1])
		}},
	}
	for roundTrip, faults := range map[string][]linkFault{"30ms": slices.Concat(slow, hanging), "300ms": slices.Concat(slow, []linkFault{allSlow}, hanging[:1])} {
		t.Run("round_trip="+roundTrip, func(t *testing.T) {
			links := testcluster.NewLinks(t, testcluster.NewNetwork(t), 3)
			cluster := testcluster.New(t, testcluster.Options{Prepare: links.Prepare, RoundTrip: roundTrip})
			load := workload.Start(t, cluster)
			for _, fault := range faults {
				t.Run(fault.name, func(t *testing.T) { testLinkFault(t, cluster, load, links, fault) })
			}
			load.Finish(t)
		})
	}
}

// testLinkFault checks that the cluster acknowledges writes during a fault and after it.
func testLinkFault(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, links *testcluster.Links, fault linkFault) {
	t.Helper()
	leader := cluster.Leader(t)
	defer links.Heal(t)
	fault.inject(t, links, leader, cluster.Others(leader))
	before := load.Writes()
	load.WaitForWrites(t, 20)
	testcluster.Sleep(t, 10*time.Second)
	load.WaitForWrites(t, 20)
	t.Logf("%d writes were acknowledged during the fault; the leader was %s and is now %s", load.Writes()-before, leader.ID, cluster.Leader(t).ID)
	links.Heal(t)
	for _, n := range cluster.Nodes {
		cluster.WaitReady(t, n)
	}
	load.WaitForWrites(t, 20)
}
