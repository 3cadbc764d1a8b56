package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func contextFor(t *testing.T, limit time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	return ctx
}

func put(t *testing.T, c *clustertest.Cluster, id, key, value string) {
	t.Helper()
	if _, err := c.Node(id).Propose(contextFor(t, 20*time.Second), fmt.Appendf(nil, "put %s %s", key, value)); err != nil {
		t.Fatalf("propose on %s: %v", id, err)
	}
	if got := c.Machine(id).Get(key); got != value {
		t.Fatalf("%s does not see its own write of %s: got %q, want %q", id, key, got, value)
	}
}

func checkRead(t *testing.T, c *clustertest.Cluster, id, key, want string) {
	t.Helper()
	if err := c.Node(id).Barrier(contextFor(t, 20*time.Second)); err != nil {
		t.Fatalf("barrier on %s: %v", id, err)
	}
	if got := c.Machine(id).Get(key); got != want {
		t.Fatalf("%s reads %s: got %q, want %q", id, key, got, want)
	}
}

func TestClusterOfOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		put(t, c, "n1", "a", "1")
		checkRead(t, c, "n1", "a", "1")
		c.Stop("n1")
		c.Start("n1")
		checkRead(t, c, "n1", "a", "1")
		c.StopAll()
	})
}

func TestClusterOfThreeNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		for i, id := range c.IDs() {
			put(t, c, id, "a", fmt.Sprint(i))
			for _, other := range c.IDs() {
				checkRead(t, c, other, "a", fmt.Sprint(i))
			}
		}
		c.AwaitSameState()
		c.StopAll()
	})
}

func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		put(t, c, "n1", "a", "1")
		leader := c.Leader()
		c.Kill(leader)
		began := time.Now()
		next := c.Leader()
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("electing a new leader took %v", took)
		}
		put(t, c, next, "a", "2")
		c.Start(leader)
		checkRead(t, c, leader, "a", "2")
		c.AwaitSameState()
		c.StopAll()
	})
}

// TestFailoverTakesLessThanASecond kills or isolates the leader, and measures the time until a write on another node succeeds.
// The median must be at most a second. The time is virtual.
func TestFailoverTakesLessThanASecond(t *testing.T) {
	for name, lose := range map[string]func(c *clustertest.Cluster, leader string){
		"killed": func(c *clustertest.Cluster, leader string) { c.Kill(leader); c.Start(leader) },
		"isolated": func(c *clustertest.Cluster, leader string) {
			c.Network.Partition([]string{leader}, slices.DeleteFunc(c.IDs(), func(id string) bool { return id == leader }))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 3)
				var took []time.Duration
				for i := range 51 { // election timeouts are random, so the median of a few rounds varies too much
					leader, other := c.Leader(), c.Followers()[i%2]
					began := time.Now()
					lose(c, leader)
					for { // the outcome of a write during the failure is unknown
						_, err := c.Node(other).Propose(contextFor(t, 20*time.Second), []byte("put a 1"))
						if err == nil {
							break
						}
						if !errors.Is(err, cluster.ErrOutcomeUnknown) {
							t.Fatal(err)
						}
					}
					took = append(took, time.Since(began))
					c.Network.Heal()
					c.AwaitSameState()
				}
				slices.Sort(took)
				t.Logf("median %v, longest %v", took[25], took[50])
				if took[25] > time.Second {
					t.Errorf("the median of the failover times is %v", took[25])
				}
				c.StopAll()
			})
		})
	}
}

// TestSlowNetwork delays every message by up to 150 ms. With a matching Timing.RoundTrip, the cluster must keep its leader.
func TestSlowNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.WithTiming(cluster.Timing{RoundTrip: 300 * time.Millisecond}))
		leader := c.Leader()
		c.Network.Delay(150*time.Millisecond, 1)
		for began, i := time.Now(), 0; time.Since(began) < 2*time.Minute; i++ {
			if _, err := c.Node(c.IDs()[i%3]).Propose(contextFor(t, 20*time.Second), []byte("put a 1")); err != nil {
				t.Fatalf("after %s: %v", time.Since(began), err)
			}
		}
		if now := c.Leader(); now != leader {
			t.Errorf("the leader changed to %s, want %s", now, leader)
		}
		c.StopAll()
	})
}

func TestLargeEntryIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		if _, err := c.Node("n1").Propose(contextFor(t, time.Second), make([]byte, cluster.MaxEntry+1)); !errors.Is(err, cluster.ErrTooLarge) {
			t.Errorf("got %v, want ErrTooLarge", err)
		}
		c.StopAll()
	})
}
