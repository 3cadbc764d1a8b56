package cluster_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster/clustertest"
)

// TestStepDownFailsNoProposal moves the leadership while every member proposes. A planned change of the leader must not leave the
// outcome of a proposal unknown.
func TestStepDownFailsNoProposal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 5)
		c.Network.Delay(10*time.Millisecond, 1)
		var stop atomic.Bool
		var writers sync.WaitGroup
		for _, id := range c.IDs() {
			writers.Go(func() {
				for i := 0; !stop.Load(); i++ {
					if _, err := c.Node(id).Propose(t.Context(), fmt.Appendf(nil, "put %s %d", id, i)); err != nil {
						t.Errorf("propose on %s: %v", id, err)
					}
				}
			})
		}
		for range 30 {
			time.Sleep(100 * time.Millisecond)
			if err := c.Node(c.Leader()).StepDown(t.Context()); err != nil {
				t.Error(err)
			}
		}
		stop.Store(true)
		writers.Wait()
	})
}
