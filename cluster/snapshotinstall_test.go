package cluster_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"warder/cluster/clustertest"
	"warder/cluster/logstore"
)

// A leader dies with many entries that it has sent to nobody. It returns when the others have a snapshot that ends among them.
func TestFollowerWithALongerLogThanItsSnapshotCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3, frequentSnapshots())
		former := c.Leader()
		c.Kill(former)
		appendUncommitted(t, c.Dir(former), 500)
		leader := c.Leader()
		for i := range 100 {
			put(t, c, leader, fmt.Sprint(i), "x")
		}
		c.Await("a snapshot is saved", func() bool { return snapshots(t, c, leader) > 0 })
		time.Sleep(time.Second) // Raft truncates the log after it has stored the snapshot
		for _, value := range []string{"installed", "restarted"} {
			put(t, c, leader, "key", value)
			c.Start(former)
			checkRead(t, c, former, "key", value)
			c.AwaitSameState()
			c.Kill(former)
		}
		c.StopAll()
	})
}

func appendUncommitted(t *testing.T, dir string, count uint64) {
	t.Helper()
	store, err := logstore.Open(logstore.Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	var last raft.Log
	index, err := store.Log.LastIndex()
	err = errors.Join(err, store.Log.GetLog(index, &last))
	var entries []*raft.Log
	for i := range count {
		entries = append(entries, &raft.Log{Index: index + 1 + i, Term: last.Term, Type: raft.LogNoop})
	}
	if err := errors.Join(err, store.Log.StoreLogs(entries), store.Close()); err != nil {
		t.Fatal(err)
	}
}
