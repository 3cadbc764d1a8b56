package outage_test

import (
	"context"
	"testing"
	"time"

	"warder/cluster"
	"warder/daemon/trading/outage"
)

// silentCluster has had its last contact some time ago.
type silentCluster struct {
	outage.Cluster
	since time.Duration
}

func (c silentCluster) SinceContact() time.Duration { return c.since }

// A node that was restored or removed has never been up to date. It may lack any number of sales, halts and revocations.
func TestWhoIsServedWithoutQuorum(t *testing.T) {
	for _, c := range []struct {
		since, limit      time.Duration
		forBots, withRoot bool
	}{
		{time.Minute, time.Hour, true, true},
		{time.Minute, 0, false, true},
		{time.Hour, time.Hour, false, true},
		{1000 * time.Hour, time.Hour, false, true},
		{cluster.NeverFresh, time.Hour, false, false},
		{cluster.NeverFresh, 0, false, false},
	} {
		for isRoot, want := range map[bool]bool{false: c.forBots, true: c.withRoot} {
			state := outage.New(outage.Config{Cluster: silentCluster{since: c.since}, IsRoot: func(context.Context) bool { return isRoot }, Clock: time.Now})
			if got := state.Allows(t.Context(), c.limit); got != want {
				t.Errorf("%s after the last contact, with a limit of %s, root %t: got %t", c.since, c.limit, isRoot, got)
			}
			if isUnknown := state.LastContact().IsZero(); isUnknown != (c.since == cluster.NeverFresh) {
				t.Errorf("%s after the last contact, its time is %s", c.since, state.LastContact())
			}
		}
	}
}
