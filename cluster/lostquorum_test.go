package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func TestConfirmLostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		check := func(situation, id string, want error) {
			t.Helper()
			if _, err := c.Node(id).ConfirmLostQuorum(t.Context()); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", situation, err, want)
			}
		}
		check("with a leader", "n2", cluster.ErrHasQuorum)
		c.StopAll()
		c.Start("n1")
		check("alone", "n1", nil)
		c.EraseDisk("n3")
		c.Start("n3")
		check("with a voter that lost its disk", "n1", nil)
		check("without a log", "n3", cluster.ErrNotMember)
		c.Start("n2")
		check("before the election", "n1", cluster.ErrHasQuorum)
		c.StopAll()
	})
}

func TestContinueAlone(t *testing.T) {
	for name, options := range map[string][]clustertest.Option{
		"voter":           nil,
		"non-voter":       {clustertest.WithNonVoting("n3")},
		"with a snapshot": {clustertest.WithTiming(shortLog())},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 2, options...)
				c.Join("n3")
				c.Await("n3 accepts writes", func() bool { return c.Node("n3").CheckClock() == nil })
				for i := range 30 {
					put(t, c, "n3", "a", fmt.Sprint(i))
					time.Sleep(50 * time.Millisecond)
				}
				c.StopAll()
				c.EraseState("n3") // so the writes must come from the log
				c.ContinueAlone("n3")
				c.Kill("n3")
				c.ContinueAlone("n3")
				checkRead(t, c, "n3", "a", "29")
				put(t, c, "n3", "b", "1")
				c.StopAll()
			})
		})
	}
}

// The simulated network accepts every node, as a sealed node does with members that it has never heard of.
func TestFormerMembersCannotDisturbTheSurvivor(t *testing.T) {
	t.Run("continue alone", func(t *testing.T) {
		testFormerMembers(t, func(_ *testing.T, c *clustertest.Cluster) { c.ContinueAlone("n1") })
	})
	t.Run("seed", func(t *testing.T) {
		testFormerMembers(t, func(t *testing.T, c *clustertest.Cluster) {
			cfg := cluster.SeedConfig{Dir: c.Dir("n1"), ID: "n1", Advertise: "n1.test:7000", Machine: c.Machine("n1")}
			if err := errors.Join(os.RemoveAll(cfg.Dir), cluster.Seed(cfg)); err != nil {
				t.Fatal(err)
			}
			c.Start("n1")
		})
	})
}

func testFormerMembers(t *testing.T, startAlone func(*testing.T, *clustertest.Cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		put(t, c, "n1", "a", "before")
		c.StopAll()
		startAlone(t, c)
		put(t, c, "n1", "a", "survivor")
		term := c.Node("n1").Term()
		for range 4 { // each round increases the term of the former members
			c.Start("n2")
			c.Start("n3")
			put(t, c, c.Leader("n2", "n3"), "a", "former")
			time.Sleep(time.Second)
			c.Kill("n2")
			c.Kill("n3")
		}
		checkRead(t, c, "n1", "a", "survivor")
		if got := c.Node("n1").Term(); got != term {
			t.Errorf("the survivor's term changed from %d to %d", term, got)
		}
		c.StopAll()
	})
}
