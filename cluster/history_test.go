package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func TestNodeAheadOfDisksThatWerePutBackStopsAndKeepsItsData(t *testing.T) {
	for name, test := range map[string]struct {
		timing        cluster.Timing
		ahead, others int // the changes that each side makes after the copy
	}{
		"the node is far ahead":          {ahead: 40},
		"the others have overtaken it":   {ahead: 5, others: 30},
		"both have compacted their logs": {cluster.Timing{SnapshotBytes: 300, TrailingEntries: 1}, 40, 15},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 3, clustertest.WithTiming(test.timing))
				count := func(id, key string, changes int) {
					for i := range changes {
						put(t, c, id, key, strconv.Itoa(i+1))
						time.Sleep(10 * time.Millisecond) // lets the nodes save snapshots
					}
				}
				put(t, c, "n1", "identity", "valid")
				c.AwaitSameState()
				putBack := copyDisks(t, c, "n1", "n2")
				put(t, c, "n3", "identity", "revoked")
				count("n3", "newer", test.ahead)
				c.AwaitSameState()
				putBack()
				count(c.Leader("n1", "n2"), "other", test.others)

				c.Start("n3")
				node := c.Node("n3")
				started := time.Now()
				if err := node.Barrier(contextFor(t, 15*time.Second)); err == nil || node.Staleness() != cluster.NeverFresh {
					t.Errorf("the node counts as up to date: %v", err)
				}
				if err := c.AwaitStopped("n3"); !errors.Is(err, cluster.ErrDiverged) || time.Since(started) > 15*time.Second {
					t.Errorf("after %s, Run returned %v, want ErrDiverged", time.Since(started), err)
				}

				count(c.Leader("n1", "n2"), "other", 60) // a supervisor starts the node again, whatever the others have done since
				c.Start("n3")
				if err := c.AwaitStopped("n3"); !strings.Contains(fmt.Sprint(err), "keeps this node's data") {
					t.Errorf("after a restart, Run returned %v", err)
				}

				c.StopAll()
				c.EraseState("n3") // the log and the snapshot must have everything too
				c.ContinueAlone("n3")
				checkRead(t, c, c.Leader("n3"), "identity", "revoked")
				checkRead(t, c, "n3", "newer", strconv.Itoa(test.ahead))
				checkRead(t, c, "n3", "other", "")

				t.Log("After the recovery, the node can follow a leader again.")
				c.EraseDisk("n1")
				c.Start("n1")
				if err := c.Node("n3").Admit(contextFor(t, time.Minute), "n1", "n1.test:7000"); err != nil {
					t.Fatal(err)
				}
				c.AwaitVoter("n1")
				if err := c.Node("n3").TransferTo("n1"); err != nil {
					t.Fatal(err)
				}
				put(t, c, "n1", "identity", "new")
				checkRead(t, c, "n3", "identity", "new")
				c.StopAll()
			})
		})
	}
}

// copyDisks copies the directories of some nodes. putBack stops all nodes, and starts these with the copies.
func copyDisks(t *testing.T, c *clustertest.Cluster, ids ...string) (putBack func()) {
	copies := t.TempDir()
	for _, id := range ids {
		c.Stop(id)
		if err := os.CopyFS(filepath.Join(copies, id), os.DirFS(c.Dir(id))); err != nil {
			t.Fatal(err)
		}
		c.Start(id)
		c.Leader()
	}
	return func() {
		c.StopAll()
		for _, id := range ids {
			c.EraseDisk(id)
			if err := os.CopyFS(c.Dir(id), os.DirFS(filepath.Join(copies, id))); err != nil {
				t.Fatal(err)
			}
			c.Start(id)
		}
		for range 4 { // their term passes that of the other node, which could otherwise win the next election
			leader := c.Leader(ids...)
			c.Stop(leader)
			c.Start(leader)
		}
	}
}
