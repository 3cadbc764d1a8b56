package cluster_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func TestLaggingFollowerCatchesUpAfterErase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		for _, round := range []string{"first", "second"} {
			c.Stop("n3")
			put(t, c, c.Leader(), "early", round)
			index := c.Machine(c.Leader()).Applied()
			put(t, c, c.Leader(), "late", round)
			checkRead(t, c, "n1", "late", round)
			checkRead(t, c, "n2", "late", round)
			if cluster.Erase(c.Dir("n3"), c.Machine("n3"), index) == nil {
				t.Fatal("a node erases an entry that it has not applied")
			}
			for _, id := range []string{"n1", "n2"} {
				c.Stop(id)
				if err := cluster.Erase(c.Dir(id), c.Machine(id), index); err != nil {
					t.Fatal(err)
				}
				c.EraseState(id) // the snapshot and the log must be enough
				c.Start(id)
			}
			c.Start("n3")
			for _, id := range c.IDs() {
				checkRead(t, c, id, "early", round)
				checkRead(t, c, id, "late", round)
				if got := members(t, c.Node(id)); len(got) != 3 {
					t.Errorf("%s knows the members %v", id, got)
				}
			}
			changes := func(after uint64) error {
				return c.Node("n1").Changes(after, c.Machine("n1").Applied(), func(cluster.Change) error { return nil })
			}
			if erased, kept := changes(index-1), changes(index); !errors.Is(erased, cluster.ErrCompacted) || kept != nil {
				t.Errorf("reading the erased entry: %v; reading the later ones: %v", erased, kept)
			}
		}
		c.StopAll()
	})
}
