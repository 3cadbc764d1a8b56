package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

// stallReplication gives the leader an entry that no follower stores, although they respond to heartbeats, as with stalled disks.
func stallReplication(t *testing.T, c *clustertest.Cluster, leader string) {
	t.Helper()
	c.Network.DropLargeWrites(leader, 1000)
	if _, err := c.Node(leader).Propose(contextFor(t, 100*time.Millisecond), make([]byte, 2000)); !errors.Is(err, cluster.ErrOutcomeUnknown) {
		t.Fatalf("got %v, want %v", err, cluster.ErrOutcomeUnknown)
	}
}

func awaitWrite(t *testing.T, c *clustertest.Cluster, id string) {
	t.Helper()
	for ctx := contextFor(t, 40*time.Second); ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		if _, err := c.Node(id).Propose(ctx, []byte("put a 1")); err == nil {
			return
		}
	}
	t.Fatalf("%s has accepted no write for 40 s", id)
}

func TestLeaderThatCannotCommitGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		defer c.Network.Heal()
		for range 2 {
			leader := c.Leader()
			stallReplication(t, c, leader)
			awaitWrite(t, c, leader)
			c.Network.Heal()
			time.Sleep(5 * time.Second)
			c.AwaitSameState()
		}
	})
}

func TestLeaderThatRefusesEntriesGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader := c.Leader()
		c.Node(leader).LeaveTransferUnfinished()
		awaitWrite(t, c, leader)

		successor := c.Leader()
		time.Sleep(5 * time.Second)
		if err := c.Node(successor).TransferTo(leader); err != nil {
			t.Fatal(err)
		}
		c.Await("the faulty node leads again", c.Node(leader).IsLeader)
		awaitWrite(t, c, successor)
	})
}

// The test also fails if a goroutine of a transfer stays blocked.
func TestFailedStepDownsLeaveAWorkingLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		for range 4 { // Raft's fault depends on a random choice
			leader := c.Leader()
			stallReplication(t, c, leader)
			for range 2 {
				if err := c.Node(leader).StepDown(t.Context()); err == nil {
					t.Error("a step-down succeeded, although no voter has the log")
				}
			}
			c.Network.Partition()
			time.Sleep(2 * time.Second)
			c.Network.Heal()
			awaitWrite(t, c, leader)
			c.AwaitSameState()
		}
	})
}

func TestIdleOrSlowLeaderStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 2)
		leader := c.Leader()
		term := c.Node(leader).Term()
		time.Sleep(15 * time.Second)
		c.Network.LimitRate(c.Followers()[0], 64<<10)
		put(t, c, leader, "large", strings.Repeat("x", 1<<20))
		if got := c.Node(leader).Term(); got != term {
			t.Errorf("the term is %d, want %d", got, term)
		}
	})
}

func TestOnlyTheMainLoopTakesTheTermOfAHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, sender := c.Leader(), c.Node(c.Followers()[0])
		term := c.Node(leader).Term()
		release := c.Node(leader).BlockMainLoop()
		sent := make(chan error, 1)
		go func() { sent <- sender.SendHeartbeat(leader, term+1) }()
		time.Sleep(100 * time.Millisecond)
		if got := c.Node(leader).Term(); got != term {
			t.Errorf("the term has changed from %d to %d while the leader was busy", term, got)
		}
		release()
		if err := <-sent; err != nil || c.Node(leader).Term() <= term {
			t.Errorf("the former leader has not taken the newer term: error %v", err)
		}
		awaitWrite(t, c, leader)
	})
}

func TestBusyFollowerRespondsToHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 2)
		leader := c.Leader()
		release := c.Node(c.Followers()[0]).BlockMainLoop()
		time.Sleep(2 * time.Second)
		if !c.Node(leader).IsLeader() {
			t.Error("the leader has stepped down")
		}
		release()
		awaitWrite(t, c, leader)
	})
}

func TestStandbyNeverStopsAVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.WithNonVoting("n2"))
		c.Join("n2")
		for range 4 {
			put(t, c, "n1", "a", "1")
			c.AwaitSameState()
			c.Machine("n2").Corrupt()
			if err := c.AwaitStopped("n2"); !errors.Is(err, cluster.ErrDiverged) {
				t.Fatalf("Run returned %v, want ErrDiverged", err)
			}
			c.EraseState("n2")
			c.Start("n2")
		}
	})
}
