package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

// TestFollowersDoNotWaitForTheCommitDelay makes an idle leader inform its followers of commits only after two seconds. Writes and
// linearizable reads on a follower must not wait for that. The time is virtual.
func TestFollowersDoNotWaitForTheCommitDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 2 * time.Second
		c := clustertest.New(t, 3, clustertest.WithTiming(cluster.Timing{CommitDelay: delay}))
		leader := c.Leader()
		for _, id := range c.Followers() {
			began := time.Now()
			put(t, c, id, "a", id)
			if took := time.Since(began); took > delay/10 {
				t.Errorf("a write on %s took %s", id, took)
			}
			put(t, c, leader, "b", id)
			began = time.Now()
			checkRead(t, c, id, "b", id)
			if took := time.Since(began); took > delay/10 {
				t.Errorf("a linearizable read on %s took %s", id, took)
			}
		}
		c.StopAll()
	})
}
