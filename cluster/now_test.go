package cluster_test

import (
	"errors"
	"testing"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

// checkNow checks how far a node's time is ahead of the real time.
func checkNow(t *testing.T, c *clustertest.Cluster, when string, want time.Duration) {
	t.Helper()
	if got := time.Until(c.Node("n1").Now()); (got - want).Abs() > time.Second {
		t.Errorf("%s: the time is %s ahead, want %s", when, got, want)
	}
}

func TestTimeGoesOnWhenAClockJumps(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		s.set("n1", 3*time.Hour)
		checkNow(t, c, "after a jump", 0)
		if _, err := c.Node("n1").Propose(cluster.UsingNow(contextFor(t, 20*time.Second)), []byte("put a 1")); err != nil {
			t.Errorf("a caller that uses this time cannot propose: %v", err)
		}
		c.Stop("n1")
		c.Start("n1")
		time.Sleep(5 * time.Second)
		checkNow(t, c, "after a start with a wrong clock", 0)
		c.Stop("n2")
		c.Stop("n3")
		s.set("n1", -3*time.Hour)
		time.Sleep(10 * time.Second)
		checkNow(t, c, "without other members", 0)
	})
}

func TestTimeAfterAStartWithoutMajority(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		c.Stop("n2")
		c.Stop("n3")
		restart := func(stoppedFor, ahead time.Duration) {
			time.Sleep(5 * time.Second)
			c.Stop("n1")
			time.Sleep(stoppedFor)
			s.set("n1", ahead)
			c.Start("n1")
		}
		restart(time.Hour, 0)
		checkNow(t, c, "with a right clock", 0)
		restart(0, 24*time.Hour)
		checkNow(t, c, "with a clock that is ahead", 24*time.Hour)
		for range 2 { // only the hour in which the node was stopped is lost
			restart(0, -24*time.Hour)
			checkNow(t, c, "with a clock that is behind", -time.Hour)
		}
	})
}

// A clock that is a day ahead would begin a new day for a loss limit, and delete what has not expired.
func TestNodeThatHasNeverHadAConfirmedTimeProposesNothing(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		c.Stop("n3")
		c.Stop("n1")
		s.set("n1", 24*time.Hour)
		c.Start("n1")
		time.Sleep(10 * time.Second)
		checkNow(t, c, "with one other member", 24*time.Hour)
		if _, err := c.Node("n1").Propose(cluster.UsingNow(contextFor(t, 20*time.Second)), []byte("put a 1")); !errors.Is(err, cluster.ErrClock) {
			t.Errorf("got %v, want ErrClock", err)
		}
	})
}
