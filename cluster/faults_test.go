package cluster_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/cluster/transport"
)

func TestMachineFailureStopsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, follower := c.Leader(), c.Followers()[0]
		fault := errors.New("disk is full")
		c.Machine(leader).Fail(fault)
		_, err := c.Node(leader).Propose(contextFor(t, 10*time.Second), []byte("put a 1"))
		if !errors.Is(err, cluster.ErrOutcomeUnknown) {
			t.Errorf("propose on a failing node: got %v, want ErrOutcomeUnknown", err)
		}
		if err := c.AwaitStopped(leader); !errors.Is(err, fault) {
			t.Errorf("Run returned %v, want %v", err, fault)
		}
		checkRead(t, c, follower, "a", "1")
		c.Machine(leader).Fail(nil)
		c.Start(leader)
		checkRead(t, c, leader, "a", "1")
		c.StopAll()
	})
}

// TestLeaderWhoseMachineHangsIsReplaced also covers a disk that hangs, because both are detected in the same way.
func TestLeaderWhoseMachineHangsIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, follower := c.Leader(), c.Followers()[0]
		release := c.Machine(leader).Hang()
		var requests sync.WaitGroup
		requests.Go(func() {
			_, err := c.Node(leader).Propose(contextFor(t, 30*time.Second), []byte("put a 1"))
			if err != nil && !errors.Is(err, cluster.ErrOutcomeUnknown) {
				t.Errorf("propose on a hanging node: got %v, want nil or %v", err, cluster.ErrOutcomeUnknown)
			}
		})
		c.Await("another leads", func() bool {
			for _, id := range c.IDs() {
				if id != leader && c.Node(id).IsLeader() {
					return true
				}
			}
			return false
		})
		put(t, c, follower, "b", "2")
		release()
		requests.Wait()
		checkRead(t, c, leader, "b", "2")
		c.AwaitSameState()
		c.StopAll()
	})
}

func TestNodeWithADifferentStateStops(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		t.Run(role, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 3)
				put(t, c, "n1", "a", "1")
				corrupt := c.Leader()
				if role == "follower" {
					corrupt = c.Followers()[0]
				}
				c.Machine(corrupt).Corrupt()
				if err := c.AwaitStopped(corrupt); !errors.Is(err, cluster.ErrDiverged) {
					t.Errorf("Run returned %v, want ErrDiverged", err)
				}
				c.Leader()
				for _, id := range c.IDs() {
					if id != corrupt {
						put(t, c, id, "a", id)
					}
				}
				c.StopAll()
			})
		})
	}
}

// TestConcurrentProposalsShareRaftEntries proposes 200 entries that exclude each other. Each must get its own result, and exactly
// one must succeed.
//
//suite:race
func TestConcurrentProposalsShareRaftEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader := c.Leader()
		c.Network.Delay(time.Millisecond, 1) // virtual time passes only after all proposals are waiting
		before, _ := c.Machine(leader).Calls()
		var all sync.WaitGroup
		var mu sync.Mutex
		succeeded := 0
		for i := range 200 {
			id := c.IDs()[i%3]
			all.Go(func() {
				result, err := c.Node(id).Propose(contextFor(t, 30*time.Second), fmt.Appendf(nil, "add token %d", i))
				if err != nil {
					t.Errorf("propose: %v", err)
				}
				mu.Lock()
				defer mu.Unlock()
				if string(result) != "refused" {
					succeeded++
				}
			})
		}
		all.Wait()
		if succeeded != 1 {
			t.Errorf("%d of 200 proposals succeeded, want 1", succeeded)
		}
		after, entries := c.Machine(leader).Calls()
		if entries != 200 || after-before > 100 {
			t.Errorf("%d proposals needed %d Raft entries, want at most 100", entries, after-before)
		}
		c.StopAll()
	})
}

// TestOutcomeIsUnknownIfTheLeaderChanges lets the followers store an entry but drops their responses. The leader loses its
// leadership, and the next leader commits the entry. Propose must therefore return ErrOutcomeUnknown: a caller that was told "not
// proposed" would propose the entry a second time.
func TestOutcomeIsUnknownIfTheLeaderChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader := c.Leader()
		for _, id := range c.Followers() {
			c.Network.Block(id, leader)
		}
		result, err := c.Node(leader).Propose(contextFor(t, 20*time.Second), []byte("add token 1"))
		if !errors.Is(err, cluster.ErrOutcomeUnknown) {
			t.Errorf("got %q, error %v; want %v", result, err, cluster.ErrOutcomeUnknown)
		}
		c.Network.Heal()
		for _, id := range c.IDs() {
			checkRead(t, c, id, "token", "1")
		}
		c.StopAll()
	})
}

// TestOutcomeIsUnknownAfterATimeout lets the caller's time run out while its entry is being replicated: once on
// the leader, and once on a follower that has forwarded the entry to the leader. The entry is applied later, so Propose must
// return ErrOutcomeUnknown.
func TestOutcomeIsUnknownAfterATimeout(t *testing.T) {
	for name, block := range map[string]func(c *clustertest.Cluster, leader string, followers []string) (caller string){
		"on the leader": func(c *clustertest.Cluster, leader string, followers []string) string {
			for _, id := range followers {
				c.Network.Block(id, leader)
			}
			return leader
		},
		"on a follower": func(c *clustertest.Cluster, leader string, followers []string) string {
			c.Network.Block(leader, followers[0])
			return followers[0]
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 3)
				put(t, c, c.Followers()[0], "a", "1") // this opens the follower's stream to the leader
				caller := block(c, c.Leader(), c.Followers())
				if _, err := c.Node(caller).Propose(contextFor(t, 100*time.Millisecond), []byte("add token 1")); !errors.Is(err, cluster.ErrOutcomeUnknown) {
					t.Errorf("got %v, want %v", err, cluster.ErrOutcomeUnknown)
				}
				c.Network.Heal()
				for _, id := range c.IDs() {
					c.Await("the entry is applied on "+id, func() bool { return c.Machine(id).Get("token") == "1" })
				}
				c.StopAll()
			})
		})
	}
}

// TestStalenessCountsFromTheStartOfABarrier checks that staleness does not count from the end of the barrier. The node can lack
// changes that were acknowledged in between.
func TestStalenessCountsFromTheStartOfABarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, slow := c.Leader(), c.Followers()[0]
		release := c.Machine(slow).Hang()
		put(t, c, leader, "a", "1")
		var requests sync.WaitGroup
		requests.Go(func() { checkRead(t, c, slow, "a", "1") })
		time.Sleep(time.Second)
		release()
		requests.Wait()
		// The node's own periodic checks were blocked too. The last of them started up to 200 ms later
		// (FreshnessInterval).
		if stale := c.Node(slow).Staleness(); stale < 700*time.Millisecond {
			t.Errorf("staleness is %s, want at least 700ms: the barrier started a second ago", stale)
		}
		c.StopAll()
	})
}

func TestIsolatedLeaderConfirmsNoReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		put(t, c, "n1", "a", "old")
		leader, others := c.Leader(), c.Followers()
		c.Network.Partition([]string{leader}, others)
		if err := c.Node(leader).Barrier(contextFor(t, 5*time.Second)); !errors.Is(err, cluster.ErrNoLeader) {
			t.Errorf("barrier on an isolated leader: got %v, want ErrNoLeader", err)
		}
		if _, err := c.Node(leader).Propose(contextFor(t, 10*time.Second), []byte("put b 1")); err == nil {
			t.Error("an isolated leader accepted a write")
		}
		put(t, c, others[0], "a", "new")
		c.Network.Heal()
		checkRead(t, c, leader, "a", "new")
		if stale := c.Node(leader).Staleness(); stale > time.Second {
			t.Errorf("staleness after a barrier: %v", stale)
		}
		c.StopAll()
	})
}

// TestVoteThatCannotBeStoredStopsTheNode checks that the node reports the failure, where hashicorp/raft alone would panic.
func TestVoteThatCannotBeStoredStopsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		broken := c.Followers()[0]
		if err := os.Mkdir(filepath.Join(c.Dir(broken), "stable.new"), 0o700); err != nil {
			t.Fatal(err)
		}
		c.Kill(c.Leader())
		if err := c.AwaitStopped(broken); err == nil || !strings.Contains(err.Error(), "stable") {
			t.Errorf("Run returned %v, want the failed write of the vote", err)
		}
		c.StopAll()
	})
}

// TestDamagedLogStopsARunningLeader changes an entry in the leader's log file. The leader must not send the damaged entry to a
// follower.
func TestDamagedLogStopsARunningLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, behind := c.Leader(), c.Followers()[0]
		c.Kill(behind)
		for i := range 300 {
			put(t, c, leader, fmt.Sprint("key", i), "value")
		}
		damageLog(t, c.Dir(leader), "key7 value")
		c.Start(behind)
		if err := c.AwaitStopped(leader); !errors.Is(err, cluster.ErrDamaged) {
			t.Errorf("Run returned %v, want ErrDamaged", err)
		}
		checkRead(t, c, behind, "key7", "value")
		if _, err := c.Open(leader); !errors.Is(err, cluster.ErrDamaged) {
			t.Errorf("open: got %v, want ErrDamaged", err)
		}
		c.EraseDisk(leader) // as an operator would do
		c.Start(leader)
		c.AwaitVoter(leader)
		checkRead(t, c, leader, "key299", "value")
		c.StopAll()
	})
}

func damageLog(t *testing.T, dir, text string) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "log", "*.wal"))
	if err != nil || len(found) == 0 {
		t.Fatalf("no log: %v", err)
	}
	data, err := os.ReadFile(found[0])
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(found[0], os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteAt([]byte("X"), int64(strings.Index(string(data), text)))
	if err = errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestOnlyTheLeaderCanStopADivergedNode sends the "your state differs" request from a follower. The other nodes must ignore it.
func TestOnlyTheLeaderCanStopADivergedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		put(t, c, "n1", "a", "1")
		follower := c.Followers()[0]
		c.Stop(follower)
		network := c.Network.Connect(follower)
		for _, id := range c.IDs() {
			if id == follower {
				continue
			}
			conn, err := network.Dial(t.Context(), id, "", transport.Forward)
			if err != nil {
				t.Fatal(err)
			}
			request := append([]byte{0, 0, 0, 17, 9}, make([]byte, 16)...) // length, opDiverged, ID, index
			if _, err := conn.Write(request); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadFull(conn, make([]byte, 13)); err != nil {
				t.Errorf("%s does not respond: %v", id, err)
			}
			if err := conn.Close(); err != nil {
				t.Error(err)
			}
			put(t, c, id, "a", id)
		}
		if err := network.Close(); err != nil {
			t.Error(err)
		}
		c.StopAll()
	})
}
