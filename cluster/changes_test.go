package cluster_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

// shortLog makes the nodes compact their logs after about 16 entries.
func shortLog() cluster.Timing { return cluster.Timing{SnapshotEntries: 16} }

func TestChangesReproduceTheState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		c := clustertest.New(t, 3)
		replica := clustertest.NewMachine()
		for _, id := range c.IDs() {
			put(t, c, id, "a", id)
			put(t, c, id, "b", id)
			index, hash := c.Machine(id).StateHash()
			put(t, c, id, "later", id)
			err := c.Node(id).Changes(replica.Applied(), index, func(change cluster.Change) error {
				if change.Time.Before(start) || change.Time.After(time.Now()) {
					t.Errorf("change %d has the time %v", change.Index, change.Time)
				}
				_, err := replica.Apply(change.Index, change.Batches)
				return err
			})
			if gotIndex, gotHash := replica.StateHash(); err != nil || gotIndex != index || gotHash != hash {
				t.Fatalf("after the changes of %s: index %d, hash %x, error %v; want %d, %x", id, gotIndex, gotHash, err, index, hash)
			}
		}
		if err := c.Node("n1").Changes(0, 1000, nil); err == nil || errors.Is(err, cluster.ErrCompacted) {
			t.Errorf("changes that are not applied yet: got %v, want an invalid range", err)
		}
		c.StopAll()
	})
}

func TestRetainAfter(t *testing.T) {
	for name, test := range map[string]struct {
		retain bool
		limit  uint64
		want   error
	}{
		"not retained":    {want: cluster.ErrCompacted},
		"retained":        {retain: true},
		"above the limit": {retain: true, limit: 1000, want: cluster.ErrCompacted},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				timing := shortLog()
				timing.RetainedBytes = test.limit
				c := clustertest.New(t, 1, clustertest.WithTiming(timing))
				put(t, c, "n1", "a", "first")
				node, after := c.Node("n1"), c.Machine("n1").Applied()
				if test.retain {
					node.RetainAfter(after)
				}
				for i := range 40 {
					put(t, c, "n1", "a", fmt.Sprint(i))
					time.Sleep(50 * time.Millisecond)
				}
				ignore := func(cluster.Change) error { return nil }
				if err := node.Changes(after, c.Machine("n1").Applied(), ignore); !errors.Is(err, test.want) {
					t.Errorf("got %v, want %v", err, test.want)
				}
				if err := node.Changes(after-1, after, ignore); !errors.Is(err, cluster.ErrCompacted) {
					t.Errorf("the entry before the retained ones: got %v, want ErrCompacted", err)
				}
				c.StopAll()
			})
		})
	}
}

func TestRetainingCompactedEntriesDoesNotKeepTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.WithTiming(shortLog()))
		fillLog := func() (last uint64) {
			for i := range 40 {
				put(t, c, "n1", "a", fmt.Sprint(i))
				time.Sleep(50 * time.Millisecond)
			}
			return c.Machine("n1").Applied()
		}
		middle := fillLog()
		c.Node("n1").RetainAfter(1)
		last := fillLog()
		if err := c.Node("n1").Changes(middle, last, func(cluster.Change) error { return nil }); !errors.Is(err, cluster.ErrCompacted) {
			t.Errorf("got %v, want ErrCompacted", err)
		}
		c.StopAll()
	})
}

// The snapshot takes 8 s to arrive. Meanwhile the leader saves two newer snapshots.
func TestCatchUpOnASlowLink(t *testing.T) {
	for name, reports := range map[string]time.Duration{"the member reports its state": 0, "the leader has no report yet": time.Hour} {
		t.Run(name, func(t *testing.T) {
			timing := shortLog()
			timing.ReconcileInterval = reports
			synctest.Test(t, func(t *testing.T) { catchUpOnASlowLink(t, timing) })
		})
	}
}

func catchUpOnASlowLink(t *testing.T, timing cluster.Timing) {
	c := clustertest.New(t, 1, clustertest.WithTiming(timing), clustertest.WithNonVoting("n2"))
	put(t, c, "n1", "large", strings.Repeat("x", 1<<20))
	c.Network.LimitRate("n2", 128<<10)
	for i := range 200 {
		if i == 20 {
			c.Join("n2")
		}
		put(t, c, "n1", "a", fmt.Sprint(i))
		time.Sleep(200 * time.Millisecond)
		if i > 20 && c.Machine("n2").Get("a") == fmt.Sprint(i) {
			return
		}
	}
	t.Error("the new member does not catch up while the writes continue")
}

func TestLargeEntriesOnASlowLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		put(t, c, "n1", "large", strings.Repeat("x", 1<<20))
		c.Network.LimitRate("n2", 128<<10)
		c.Join("n2")
		c.AwaitSameState()
		c.StopAll()
	})
}

func TestLargeStateIsSavedLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.WithTiming(cluster.Timing{SnapshotBytes: 1000, TrailingEntries: 1}))
		causesSnapshot := func(key string, size int) bool {
			before := c.Machine("n1").Applied()
			put(t, c, "n1", "small", "x")
			put(t, c, "n1", key, strings.Repeat("x", size))
			time.Sleep(time.Second)
			return errors.Is(c.Node("n1").Changes(before, before+1, func(cluster.Change) error { return nil }), cluster.ErrCompacted)
		}
		if !causesSnapshot("a", 100_000) || causesSnapshot("b", 5000) || !causesSnapshot("c", 50_000) {
			t.Error("want a snapshot after each large change, and none after the small one")
		}
		c.StopAll()
	})
}
