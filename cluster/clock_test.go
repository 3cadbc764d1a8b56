package cluster_test

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/internal/testkit/seedtest"
)

// skewedClocks sets how far each node's clock is ahead of the real time.
type skewedClocks struct {
	mu    sync.Mutex
	ahead map[string]time.Duration
}

func (s *skewedClocks) clock(id string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Add(s.ahead[id])
}

func (s *skewedClocks) set(id string, ahead time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ahead[id] = ahead
}

func runWithClocks(t *testing.T, n int, test func(t *testing.T, c *clustertest.Cluster, s *skewedClocks)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &skewedClocks{ahead: map[string]time.Duration{}}
		c := clustertest.New(t, n, clustertest.WithClocks(s.clock))
		for _, id := range c.IDs() {
			c.Await("the clock of "+id+" is confirmed", func() bool { return c.Node(id).CheckClock() == nil })
		}
		test(t, c, s)
		c.StopAll()
	})
}

func checkProposeFails(t *testing.T, c *clustertest.Cluster, id string) {
	t.Helper()
	if _, err := c.Node(id).Propose(contextFor(t, 20*time.Second), []byte("put by-"+id+" it")); !errors.Is(err, cluster.ErrClock) {
		t.Errorf("propose on %s with a wrong clock: got %v, want ErrClock", id, err)
	}
	if got := c.Machine(id).Get("by-" + id); got != "" {
		t.Errorf("the entry of %s with a wrong clock was applied: %q", id, got)
	}
}

func TestNodeWithAWrongClockProposesNothing(t *testing.T) {
	for i, one := range []struct {
		name  string
		ahead time.Duration
		want  string
	}{
		{"five minutes ahead", 5 * time.Minute, "5m0s ahead"},
		{"five minutes behind", -5 * time.Minute, "5m0s behind"},
		{"thirty days ahead", 30 * 24 * time.Hour, "720h0m0s ahead"},
		{"just above the limit", 31 * time.Second, "31s ahead"},
	} {
		roles := []string{"leader", "follower"}
		for _, role := range seedtest.Size(roles[i%2:][:1], roles) {
			t.Run(one.name+", "+role, func(t *testing.T) {
				runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
					skewed := c.Leader()
					if role == "follower" {
						skewed = c.Followers()[0]
					}
					s.set(skewed, one.ahead)
					if err := c.Node(skewed).CheckClock(); !errors.Is(err, cluster.ErrClock) || !strings.Contains(err.Error(), one.want) {
						t.Errorf("after the clock has changed: got %v, want an error with %q", err, one.want)
					}
					checkProposeFails(t, c, skewed)
					time.Sleep(seedtest.Size(7*time.Second, time.Minute))
					for _, id := range c.IDs() {
						if id != skewed {
							put(t, c, id, "a", id)
							checkRead(t, c, skewed, "a", id)
						}
					}
					s.set(skewed, 0)
					if err := c.Node(skewed).CheckClock(); !errors.Is(err, cluster.ErrClock) {
						t.Errorf("just after the correction of the clock: got %v, want ErrClock", err)
					}
					time.Sleep(6 * time.Second)
					put(t, c, skewed, "a", "again")
				})
			})
		}
	}
}

func TestSmallClockDifferenceIsAllowed(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		s.set("n1", 29*time.Second)
		time.Sleep(seedtest.Size(10*time.Second, time.Minute))
		for _, id := range c.IDs() {
			put(t, c, id, "a", id)
		}
		if got := c.Node("n1").ClockOffset(); got < 28*time.Second || got > 30*time.Second {
			t.Errorf("the clock of n1 is %s ahead, want 29s", got)
		}
	})
}

// TestClockNeedsAMajority stops the other members. A running node continues to trust its clock, but a node that starts needs the
// clocks of a majority.
func TestClockNeedsAMajority(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, _ *skewedClocks) {
		c.Stop("n2")
		c.Stop("n3")
		time.Sleep(time.Minute)
		if err := c.Node("n1").CheckClock(); err != nil {
			t.Errorf("n1 no longer trusts its confirmed clock: %v", err)
		}
		c.Stop("n1")
		c.Start("n1")
		time.Sleep(time.Minute)
		if err := c.Node("n1").CheckClock(); !errors.Is(err, cluster.ErrClock) || !strings.Contains(err.Error(), "has not confirmed") {
			t.Errorf("n1 without other members: got %v, want an error that its clock is not confirmed", err)
		}
		c.Start("n2")
		c.Await("n1 is confirmed by n2", func() bool { return c.Node("n1").CheckClock() == nil })
	})
}

// TestNodeWithAWrongClockBecomesNoVoter adds a node to a cluster of one. As a voter with a wrong clock, it would leave the first
// node without a majority of correct clocks.
func TestNodeWithAWrongClockBecomesNoVoter(t *testing.T) {
	runWithClocks(t, 1, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		s.set("n2", -time.Hour)
		c.Join("n2")
		time.Sleep(time.Minute)
		put(t, c, "n1", "a", "1")
		members, err := c.Node("n1").Members(t.Context())
		if err != nil || len(members) != 2 || members[1].Voter {
			t.Errorf("members: got %+v, error %v; n2 must not be a voter", members, err)
		}
		checkProposeFails(t, c, "n2")
		s.set("n2", 0)
		c.AwaitVoter("n2")
		time.Sleep(6 * time.Second)
		put(t, c, "n2", "a", "2")
	})
}

// Raft runs from Open on, so a node can lead before Run begins to read the clocks. Its first proposal needs a confirmed clock.
func TestTheOnlyMemberHasAConfirmedClockWhenItLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, err := cluster.Open(cluster.Config{
			ID: "n1", Dir: t.TempDir(), Advertise: "n1.test:7000", Bootstrap: true,
			Machine: clustertest.NewMachine(), Network: clustertest.NewNetwork().Connect("n1"),
		})
		if err != nil {
			t.Fatal(err)
		}
		defer node.Close()
		time.Sleep(time.Minute)
		if err := node.CheckClock(); err != nil || !node.IsLeader() {
			t.Errorf("the node leads: %t; its clock: %v", node.IsLeader(), err)
		}
	})
}
