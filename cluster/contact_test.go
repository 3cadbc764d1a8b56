package cluster_test

import (
	"testing"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func TestRestartDoesNotResetTheTimeSinceContact(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, s *skewedClocks) {
		time.Sleep(5 * time.Second)
		c.Stop("n2")
		c.Stop("n3")
		lost := time.Now()
		for _, step := range []struct{ stoppedFor, ahead time.Duration }{{0, 0}, {time.Hour, 0}, {0, -24 * time.Hour}} {
			if step.ahead != 0 {
				lost = lost.Add(time.Hour) // a clock that is set back hides only the time in which the node was stopped
			}
			time.Sleep(20 * time.Second)
			c.Stop("n1")
			time.Sleep(step.stoppedFor)
			s.set("n1", step.ahead)
			c.Start("n1")
			time.Sleep(time.Second)
			if got, want := c.Node("n1").SinceContact(), time.Since(lost); (got - want).Abs() > 3*time.Second {
				t.Errorf("%+v: the last contact was %s ago, want %s", step, got, want)
			}
		}
	})
}

func TestRemovedNodeHasNoContact(t *testing.T) {
	runWithClocks(t, 3, func(t *testing.T, c *clustertest.Cluster, _ *skewedClocks) {
		time.Sleep(5 * time.Second)
		if err := c.Node("n1").Remove(contextFor(t, 20*time.Second), "n3"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if got := c.Node("n3").SinceContact(); got != cluster.NeverFresh {
			t.Errorf("the last contact was %s ago, want none", got)
		}
	})
}
