package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/internal/testkit/seedtest"
)

func TestRemoveAndAdmitAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, removed := c.Leader(), c.Followers()[0]
		put(t, c, leader, "a", "1")
		if err := c.Node(leader).Remove(contextFor(t, 10*time.Second), removed); err != nil {
			t.Fatal(err)
		}
		put(t, c, leader, "a", "2")
		time.Sleep(5 * time.Second)
		if err := c.Node(removed).Barrier(contextFor(t, 5*time.Second)); !errors.Is(err, cluster.ErrNoLeader) {
			t.Errorf("barrier on a removed node: got %v, want ErrNoLeader", err)
		}
		if stale := c.Node(removed).Staleness(); stale < 4*time.Second {
			t.Errorf("the staleness of a removed node is %v, want more than 4s", stale)
		}
		members, err := c.Node(leader).Members(t.Context())
		if err != nil || len(members) != 2 {
			t.Errorf("the members are %v, error %v", members, err)
		}
		if err := c.Node(leader).Admit(contextFor(t, 10*time.Second), removed, removed+".test:7000"); err != nil {
			t.Fatal(err)
		}
		c.AwaitVoter(removed)
		checkRead(t, c, removed, "a", "2")
		c.StopAll()
	})
}

// A non-voting member has all data and accepts changes, and the others do not need it.
func TestNonVotingMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.WithNonVoting("n2"))
		c.Join("n2")
		time.Sleep(time.Minute)
		put(t, c, "n2", "a", "1")
		checkRead(t, c, "n2", "a", "1")
		members, err := c.Node("n1").Members(t.Context())
		if err != nil || len(members) != 2 || members[1].Voter {
			t.Errorf("members: got %+v, error %v; n2 must not be a voter", members, err)
		}
		c.Stop("n2")
		put(t, c, "n1", "a", "2")
		c.StopAll()
	})
}

func TestRemoveTheLeaderFromAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, follower := c.Leader(), c.Followers()[0]
		if err := c.Node(follower).Remove(contextFor(t, 10*time.Second), leader); err != nil {
			t.Fatal(err)
		}
		c.Stop(leader)
		put(t, c, follower, "a", "1")
		if err := c.Node(follower).Remove(contextFor(t, 10*time.Second), "n9"); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("remove an unknown node: got %v, want ErrNotMember", err)
		}
		c.StopAll()
	})
}

// TestParallelRemovalsKeepAMajority removes two of four nodes at the same time, while a third is down. Each removal alone is safe,
// but both together would leave one of two voters.
//
//suite:race
func TestParallelRemovalsKeepAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 4)
		leader, followers := c.Leader(), c.Followers()
		c.Stop(followers[0])
		results := make(chan error)
		for _, target := range followers[1:] {
			go func() { results <- c.Node(leader).Remove(contextFor(t, 10*time.Second), target) }()
		}
		first, second := <-results, <-results
		if first != nil && second != nil || !errors.Is(errors.Join(first, second), cluster.ErrMajority) {
			t.Fatalf("got %v and %v, want one success and ErrMajority", first, second)
		}
		put(t, c, leader, "a", "1")
		c.StopAll()
	})
}

// TestRemoveKeepsAMajority tries to remove a running node while another one is down. This must fail, because only one of the two
// remaining nodes responds, which is no majority.
func TestRemoveKeepsAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, followers := c.Leader(), c.Followers()
		down, up := followers[0], followers[1]
		c.Stop(down)
		for _, caller := range []string{leader, up} {
			for _, target := range []string{leader, up} {
				if err := c.Node(caller).Remove(contextFor(t, 10*time.Second), target); !errors.Is(err, cluster.ErrMajority) {
					t.Errorf("%s removes %s while %s is down: got %v, want ErrMajority", caller, target, down, err)
				}
				put(t, c, up, "a", "1")
			}
		}
		if err := c.Node(up).Remove(contextFor(t, 10*time.Second), down); err != nil {
			t.Errorf("removing the node that is down: %v", err)
		}
		put(t, c, up, "a", "2")
		c.StopAll()
	})
}

func TestLastVoterCannotBeRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		c.Leader()
		if err := c.Node("n1").Remove(contextFor(t, time.Second), "n1"); !errors.Is(err, cluster.ErrLastVoter) {
			t.Errorf("got %v, want ErrLastVoter", err)
		}
		c.StopAll()
	})
}

func TestStepDownFromAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, follower := c.Leader(), c.Followers()[0]
		if err := c.Node(follower).StepDown(contextFor(t, 10*time.Second)); err != nil {
			t.Fatal(err)
		}
		c.Await("another leads", func() bool { id, _ := c.Node(follower).Leader(); return id != "" && id != leader })
		put(t, c, leader, "a", "1")
		c.StopAll()
	})
}

// TestStoppingLeaderTransfersLeadership checks that no election is needed when the leader stops normally.
func TestStoppingLeaderTransfersLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader, follower := c.Leader(), c.Followers()[0]
		began := time.Now()
		c.Stop(leader)
		put(t, c, follower, "a", "1")
		if took := time.Since(began); took > 250*time.Millisecond {
			t.Errorf("a write after the leader has stopped took %v, as long as an election", took)
		}
		c.StopAll()
	})
}

// Followers forward proposals to a stopping leader until they learn of the new term. None of these proposals may fail.
func TestStoppingLeaderFailsNoForwardedProposal(t *testing.T) {
	for seed := range seedtest.Size[uint64](4, 20) {
		synctest.Test(t, func(t *testing.T) {
			c := clustertest.New(t, 3)
			leader, followers := c.Leader(), c.Followers()
			c.Network.Delay(15*time.Millisecond, seed)
			end := time.Now().Add(400 * time.Millisecond)
			var clients sync.WaitGroup
			for _, id := range slices.Repeat(followers, 4) {
				node := c.Node(id)
				clients.Go(func() {
					for time.Now().Before(end) {
						if _, err := node.Propose(t.Context(), []byte("put a x")); err != nil {
							t.Errorf("seed %d, node %s: %v", seed, id, err)
							return
						}
					}
				})
			}
			time.Sleep(100 * time.Millisecond)
			c.Stop(leader)
			clients.Wait()
			c.StopAll()
		})
	}
}

// TestNodeRecoversFromALostDisk starts a member with an empty disk. The leader must demote it, bring it up to date and promote
// it.
func TestNodeRecoversFromALostDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		for i := range 50 {
			put(t, c, "n1", fmt.Sprint(i), "x")
		}
		lost := c.Followers()[0]
		c.Kill(lost)
		c.EraseDisk(lost)
		c.Start(lost)
		if c.Node(lost).IsEligible() {
			t.Error("a node with an empty disk may take part in elections")
		}
		c.Await("the member is demoted", func() bool { return !votes(c, c.Leader(), lost) })
		if c.Node(c.Leader()).AdvanceIneligible(t.Context(), lost); votes(c, c.Leader(), lost) {
			t.Error("the leader made a member a voter that may not take part in elections")
		}
		c.AwaitVoter(lost)
		c.Await("the member may take part in elections", func() bool { return c.Node(lost).IsEligible() })
		checkRead(t, c, lost, "49", "x")
		other := c.Followers()[0]
		if other == lost {
			other = c.Followers()[1]
		}
		c.Kill(other) // the majority now needs the rebuilt member
		put(t, c, lost, "a", "2")
		c.StopAll()
	})
}

func votes(c *clustertest.Cluster, at, id string) bool {
	members, err := c.Node(at).Members(context.Background())
	for _, one := range members {
		if one.ID == id {
			return err == nil && one.Voter
		}
	}
	return false
}

// TestNodeWithAnEmptyDiskDoesNotVote checks that no acknowledged write is lost. Only the leader and a second node have the write.
// The second node loses its disk, and the leader is down. The third node lacks the write, so it must not be elected with the vote
// of the second, which hashicorp/raft would give.
func TestNodeWithAnEmptyDiskDoesNotVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		leader := c.Leader()
		behind, lost := c.Followers()[0], c.Followers()[1]
		c.Network.Partition([]string{leader, lost}, []string{behind})
		put(t, c, leader, "a", "acknowledged")
		c.Kill(leader)
		c.Kill(lost)
		c.EraseDisk(lost)
		c.Network.Heal()
		c.Start(lost)
		time.Sleep(20 * time.Second)
		for _, id := range []string{behind, lost} {
			if c.Node(id).IsLeader() {
				t.Fatalf("%s was elected without the acknowledged write", id)
			}
		}
		c.Start(leader)
		c.AwaitVoter(lost)
		for _, id := range c.IDs() {
			checkRead(t, c, id, "a", "acknowledged")
		}
		c.StopAll()
	})
}

// TestNodeWithAPartOfTheLogDoesNotElectItself separates the cluster's first node from the others after it has lost its disk and
// received the first log entries again. In these entries, it is the only member, and so a majority.
func TestNodeWithAPartOfTheLogDoesNotElectItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 1)
		for i := range 100 {
			put(t, c, "n1", fmt.Sprint(i), "x")
		}
		for _, id := range []string{"n2", "n3"} {
			c.Join(id)
			c.AwaitVoter(id)
		}
		c.Kill("n1")
		c.EraseDisk("n1")
		put(t, c, c.Leader(), "a", "1")
		c.Network.Delay(20*time.Millisecond, 1)
		c.Start("n1")
		for len(members(t, c.Node("n1"))) == 0 {
			time.Sleep(time.Millisecond)
		}
		c.Network.Partition([]string{"n1"}, []string{"n2", "n3"})
		time.Sleep(20 * time.Second)
		if known := members(t, c.Node("n1")); len(known) != 1 {
			t.Fatalf("n1 knows the members %v, want only itself", known)
		}
		if _, err := c.Node("n1").Propose(contextFor(t, 10*time.Second), []byte("put a 2")); !errors.Is(err, cluster.ErrNoLeader) {
			t.Errorf("propose without the other members: got %v, want ErrNoLeader", err)
		}
		// A higher term makes the leader step down once. How many terms the next election takes is chance, because votes can split.
		if own, others := c.Node("n1").Term(), c.Node("n2").Term(); own > others+1 {
			t.Errorf("n1 has raised its term to %d, and the others have %d; want at most one election by n1", own, others)
		}
		c.Network.Heal()
		c.Await("n1 may take part in elections", c.Node("n1").IsEligible)
		c.AwaitVoter("n1")
		checkRead(t, c, "n1", "a", "1")
		settled := c.Node("n2").Term()
		if time.Sleep(5 * time.Second); c.Node("n2").Term() != settled {
			t.Errorf("the term has risen from %d to %d after the return of n1", settled, c.Node("n2").Term())
		}
		c.StopAll()
	})
}

// TestLeaderFailsWhileAVoterIsAdded stops the leader at different moments while it makes a fourth node a voter. Three of four
// voters are left. They must elect a leader, even if the new voter never heard that its promotion was committed.
func TestLeaderFailsWhileAVoterIsAdded(t *testing.T) {
	for after := 0; after < 12; after += seedtest.Size(3, 1) {
		t.Run(fmt.Sprint(after, "ms"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 3)
				leader := c.Leader()
				c.Network.Delay(4*time.Millisecond, uint64(after))
				c.Join("n4")
				for !isVoter(t, c.Node(leader), "n4") {
					time.Sleep(time.Millisecond)
				}
				time.Sleep(time.Duration(after) * time.Millisecond)
				c.Kill(leader)
				c.Leader()
				c.StopAll()
			})
		})
	}
}

func isVoter(t *testing.T, node *cluster.Node, id string) bool {
	t.Helper()
	return slices.ContainsFunc(members(t, node), func(m cluster.Member) bool { return m.ID == id && m.Voter })
}

func members(t *testing.T, node *cluster.Node) []cluster.Member {
	t.Helper()
	known, err := node.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return known
}

func frequentSnapshots() clustertest.Option {
	return clustertest.WithTiming(cluster.Timing{SnapshotBytes: 1000, TrailingEntries: 4, SnapshotEntries: 16})
}

func TestLaggingAndNewNodesGetASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3, frequentSnapshots())
		behind := c.Followers()[0]
		c.Kill(behind)
		leader := c.Leader()
		for i := range 200 {
			put(t, c, leader, fmt.Sprint(i), "x")
		}
		c.Await("a snapshot is saved", func() bool { return snapshots(t, c, leader) > 0 })
		time.Sleep(time.Second) // Raft truncates the log after it has stored the snapshot
		c.Start(behind)
		checkRead(t, c, behind, "199", "x")
		c.Join("n4")
		c.AwaitVoter("n4")
		checkRead(t, c, "n4", "0", "x")
		if calls, _ := c.Machine("n4").Calls(); calls > 150 {
			t.Errorf("the new node applied %d entries, so it did not get a snapshot", calls)
		}
		for _, id := range c.IDs() {
			c.Kill(id)
			c.Start(id)
		}
		for _, id := range c.IDs() {
			checkRead(t, c, id, "100", "x")
		}
		c.AwaitSameState()
		c.StopAll()
	})
}

// TestNodeStopsIfItCannotRestoreASnapshot makes restoring a received snapshot fail. Raft has stored the snapshot by then
// and counts its entries as applied, so the node must stop. Its next start restores the snapshot.
func TestNodeStopsIfItCannotRestoreASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3, frequentSnapshots())
		behind := c.Followers()[0]
		c.Kill(behind)
		leader := c.Leader()
		for i := range 200 {
			put(t, c, leader, fmt.Sprint(i), "x")
		}
		c.Await("a snapshot is saved", func() bool { return snapshots(t, c, leader) > 0 })
		time.Sleep(time.Second) // Raft truncates the log after it has stored the snapshot
		fault := errors.New("disk is full")
		c.Machine(behind).Fail(fault)
		c.Start(behind)
		if err := c.AwaitStopped(behind); !errors.Is(err, fault) {
			t.Errorf("Run returned %v, want %v", err, fault)
		}
		c.Machine(behind).Fail(nil)
		c.Start(behind)
		checkRead(t, c, behind, "0", "x")
		c.AwaitSameState()
		c.StopAll()
	})
}

func snapshots(t *testing.T, c *clustertest.Cluster, id string) int {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(c.Dir(id), "snapshots", "*.snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	return len(found)
}

func TestMissingFilesAreDetected(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, c *clustertest.Cluster){
		"all files are missing":  func(t *testing.T, c *clustertest.Cluster) { remove(t, c.Dir("n1")) },
		"eligibility is missing": func(t *testing.T, c *clustertest.Cluster) { remove(t, filepath.Join(c.Dir("n1"), "eligibility")) },
		"stable is missing":      func(t *testing.T, c *clustertest.Cluster) { remove(t, filepath.Join(c.Dir("n1"), "stable")) },
		"log is missing":         func(t *testing.T, c *clustertest.Cluster) { remove(t, filepath.Join(c.Dir("n1"), "log")) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := clustertest.New(t, 1)
				put(t, c, "n1", "a", "1")
				c.Stop("n1")
				damage(t, c)
				node, err := c.Open("n1")
				if !errors.Is(err, cluster.ErrDamaged) {
					t.Errorf("got node %v, error %v; want ErrDamaged", node, err)
				}
			})
		})
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

// TestStopDuringProposals stops a leader while entries wait for the state machine. If Raft shut down now, it would not complete their
// futures in about half of these cases, and the node would wait for them forever. After 10 s, Run gives up.
func TestStopDuringProposals(t *testing.T) {
	for _, hang := range []time.Duration{time.Second, 7 * time.Second, 30 * time.Second} {
		t.Run(hang.String(), func(t *testing.T) {
			for range seedtest.Size(3, 10) {
				synctest.Test(t, func(t *testing.T) { stopDuringProposals(t, hang) })
			}
		})
	}
}

func stopDuringProposals(t *testing.T, hang time.Duration) {
	c := clustertest.New(t, 1)
	c.Stop("n1")
	node, err := c.Open("n1")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- node.Run(ctx) }()
	if err := node.Barrier(t.Context()); err != nil {
		t.Fatal(err)
	}
	release := c.Machine("n1").Hang()
	var clients sync.WaitGroup
	for key := range 2 {
		clients.Go(func() {
			if _, err := node.Propose(contextFor(t, time.Minute), fmt.Appendf(nil, "put %d x", key)); errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("the stopped node did not answer: %v", err)
			}
		})
		synctest.Wait() // each entry in a group of its own
	}
	clients.Go(func() {
		time.Sleep(hang)
		release()
	})
	stop()
	began := time.Now()
	err = <-ended
	if took := time.Since(began); took > 11*time.Second || (err != nil) != (hang > took) {
		t.Errorf("Run returned %v after %v", err, took)
	}
	clients.Wait()
}

// Under the race detector, this also checks that Raft does not read a member's record while its address changes.
func TestAddressChangesDuringReplication(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 2)
		leader, moved := c.Leader(), c.Followers()[0]
		var writing sync.WaitGroup
		writing.Go(func() {
			for i := range 20 {
				put(t, c, leader, "a", fmt.Sprint(i))
			}
		})
		for i := range 10 {
			if err := c.Node(leader).Admit(contextFor(t, 10*time.Second), moved, fmt.Sprintf("%s.test:%d", moved, 7009-i)); err != nil {
				t.Error(err)
			}
		}
		writing.Wait()
		checkRead(t, c, moved, "a", "19")
		c.StopAll()
	})
}
