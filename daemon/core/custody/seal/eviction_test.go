package seal_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// checkNoSharedKeys returns an error if the member still uses a data key of the keyring that an evicted node had.
func checkNoSharedKeys(c *testMember, known *keyring.Keyring) error {
	ring, err := c.holder.Keyring()
	if err != nil {
		return err
	}
	for _, key := range ring.DataKeys() {
		if slices.ContainsFunc(known.DataKeys(), func(k keyring.DataKey) bool { return k.ID == key.ID }) {
			return fmt.Errorf("the evicted node has data key %d", key.ID)
		}
	}
	return nil
}

func TestEvictingAnUnknownNodeFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		before := n1.keeper.Epoch()
		if err := n1.keeper.Evict(t.Context(), "n9"); !errors.Is(err, seal.ErrNoMember) {
			t.Errorf("evicting an unknown node: got %v; want %v", err, seal.ErrNoMember)
		}
		if n1.keeper.Epoch() != before {
			t.Error("the keyring was sealed again")
		}
	})
}

// TestEvictionDuringRotation evicts a member while a rotation is blocked in one of its phases. The evicted member has either done
// its part already or is the one that blocks the rotation. The rotation must complete, and the evicted member must not know any
// of the remaining keys.
func TestEvictionDuringRotation(t *testing.T) {
	for _, c := range []struct {
		kind  seal.RotationKind
		phase seal.Phase
		name  string // the evicted member; n3 is the one that blocks the rotation
	}{
		{seal.RotateRoot, seal.PhaseCollect, "n2"}, {seal.RotateRoot, seal.PhaseVerify, "n2"},
		{seal.RotateRoot, seal.PhaseVerify, "n3"}, {seal.RotateRoot, seal.PhaseDrop, "n3"},
		{seal.RotateData, seal.PhaseDistribute, "n2"}, {seal.RotateData, seal.PhaseActivate, "n3"}, {seal.RotateData, seal.PhaseDrop, "n2"},
	} {
		t.Run(fmt.Sprintf("%s %s %s", c.kind, c.phase, c.name), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { evictInPhase(t, c.kind, c.phase, c.name) })
		})
	}
}

func evictInPhase(t *testing.T, kind seal.RotationKind, phase seal.Phase, name string) {
	cluster, n1 := newTestCluster(t)
	n2, n3 := cluster.join(t, n1, "n2"), cluster.joinBlocking(t, n1, "n3")
	n3.blockIn(t, phase)
	if _, err := n1.keeper.StartRotation(t.Context(), kind, ""); err != nil {
		t.Fatal(err)
	}
	pause()
	n1.waitPhase(t, phase, "n3")
	evicted := map[string]*testMember{"n2": n2, "n3": n3.testMember}[name]
	known, err := evicted.holder.Keyring()
	if err != nil {
		t.Fatal(err)
	}
	cluster.removeVoter(name)
	if err := n1.keeper.Evict(t.Context(), name); err != nil {
		t.Fatal(err)
	}
	n3.unblock()
	pause()
	n1.waitRotationDone(t)
	if err := checkNoSharedKeys(n1, known); err != nil {
		t.Errorf("after the eviction: %v", err)
	}
	if err := evicted.keeper.Unseal(t.Context()); !errors.Is(err, keyring.ErrNotRecipient) {
		t.Errorf("the evicted member opens the new keyring: got %v, want %v", err, keyring.ErrNotRecipient)
	}
}

// TestEvictedNodeCannotConfirmForNewNode delays a node's confirmation that it has opened the keyring. Meanwhile the node is evicted, and
// another node joins with the same name. The confirmation must not count for the new node: otherwise the new node could not join
// again after a lost response.
func TestEvictedNodeCannotConfirmForNewNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		pause()
		n2.stop()
		n2.log.delay = make(chan struct{})
		n2.start(t)
		cluster.join(t, n1, "n3") // the keyring is sealed again; n2 opens it and tries to confirm that
		pause()
		cluster.removeVoter("n2")
		cluster.setLeader("") // without a leader, no data key is rotated yet, and n2 can still read
		if err := n1.keeper.Evict(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		successor := cluster.newNode(t, "n2")
		admit := func() error {
			request, _ := successor.joinRequestThrough(t, n1, time.Minute)
			_, err := n1.keeper.Admit(t.Context(), request)
			return err
		}
		if err := admit(); err != nil {
			t.Fatal(err)
		}
		close(n2.log.delay)
		pause()
		if err := admit(); err != nil {
			t.Errorf("the new node joins again: %v", err)
		}
	})
}

// TestNewNodeWithSameNameGetsCustodyKey evicts a member while the custody key is being wrapped for its HSM, and admits
// another node with the same name. The new node's HSM cannot unwrap that copy of the key, so it must get one of its own.
func TestNewNodeWithSameNameGetsCustodyKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n1.stop()
		n1.keyExports = newGate()
		n1.start(t)
		n1.waitUnsealed(t)
		cluster.newNode(t, "n2").joinThrough(t, n1)
		<-n1.keyExports.reached
		if err := n1.keeper.Evict(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		successor := cluster.newNode(t, "n2")
		successor.joinThrough(t, n1)
		close(n1.keyExports.open)
		successor.start(t)
		pause()
		var id hsm.KEKID
		err := n1.db.View(t.Context(), func(tx *kv.Tx) (err error) { id, err = seal.CustodyKEKID(tx); return err })
		if err != nil {
			t.Fatal(err)
		}
		if has, err := successor.hsm.HasKEK(t.Context(), id); err != nil || !has {
			t.Errorf("the new node's HSM has the custody key: got %t, want true; error %v", has, err)
		}
	})
}

// TestConcurrentKeyringChangesAreBothKept delays an eviction by one node while another node adds a data key to the keyring. The
// eviction must not remove that data key.
func TestConcurrentKeyringChangesAreBothKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		cluster.join(t, n1, "n3").stop()
		pause()
		n2.stop()
		n2.log.delay = make(chan struct{})
		n2.newKeeper()
		if err := n2.keeper.Unseal(t.Context()); err != nil {
			t.Fatal(err)
		}
		cluster.removeVoter("n3")
		evicted := make(chan error)
		go func() { evicted <- n2.keeper.Evict(t.Context(), "n3") }()
		synctest.Wait()
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateData, ""); err != nil {
			t.Fatal(err)
		}
		close(n2.log.delay)
		if err := <-evicted; err != nil {
			t.Fatal(err)
		}
		n2.start(t)
		pause()
		if status, err := n1.keeper.RotationStatus(t.Context()); err != nil || status.Running() {
			t.Errorf("the rotation is in phase %s and waits for %v, error %v", status.Phase, status.Waiting, err)
		}
	})
}

// TestEvictedSince checks that an eviction invalidates only certificates that were issued before it. A later node with the same name
// has a newer certificate.
func TestEvictedSince(t *testing.T) {
	var identity seal.NodeIdentity
	first, second := time.Unix(1_000_000, 0), time.Unix(2_000_000, 0)
	identity.AddEvictions(map[string]time.Time{"n2": second}, second)
	identity.AddEvictions(map[string]time.Time{"n2": first}, second) // an earlier eviction must not replace the later one
	for name, c := range map[string]struct {
		node   string
		issued time.Time
		want   bool
	}{
		"before":           {"n2", first, true},
		"at the same time": {"n2", second, true},
		"a later node":     {"n2", second.Add(time.Second), false},
		"another node":     {"n3", first, false},
	} {
		if got := identity.EvictedSince(c.node, c.issued); got != c.want {
			t.Errorf("%s: evicted: got %t, want %t", name, got, c.want)
		}
	}
	identity.AddEvictions(nil, second.Add(366*24*time.Hour)) // a node's certificate is valid for a year
	if !identity.EvictedSince("n2", second) {
		t.Error("the eviction was deleted although the certificate may still be valid")
	}
}

func TestRotationDoesNotWaitForEvictedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		n2.stop()
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateData, ""); err != nil {
			t.Fatal(err)
		}
		cluster.mu.Lock()
		cluster.voters = []string{"n1"}
		cluster.mu.Unlock()
		if err := n1.keeper.Evict(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		n1.waitRotationDone(t)
		n2.start(t)
		eventually(t, "the evicted node cannot open the keyring", func() error {
			if err := n2.keeper.Unseal(t.Context()); !errors.Is(err, keyring.ErrNotRecipient) {
				return fmt.Errorf("unseal: got %w, want %w", err, keyring.ErrNotRecipient)
			}
			return nil
		})
	})
}

// Another node adds a data key while an eviction runs, so the eviction runs again. During that second run, the evicting node opens the new
// keyring. It must not write the keyring that it had open before.
func TestEvictionKeepsADataKeyThatIsAddedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		cluster.join(t, n1, "n3").stop()
		cluster.setLeader("") // the rotation stays in its first phase
		n2.stop()
		var rotation seal.Rotation
		meanwhile := []func() error{ // each run of the eviction reads the clock twice
			func() error { return nil },
			func() (err error) {
				rotation, err = n1.keeper.StartRotation(t.Context(), seal.RotateData, "")
				return err
			},
			func() error { return n2.keeper.Unseal(t.Context()) },
		}
		n2.clock = func() time.Time {
			if len(meanwhile) > 0 {
				if err := meanwhile[0](); err != nil {
					t.Error(err)
				}
				meanwhile = meanwhile[1:]
			}
			return time.Now()
		}
		n2.newKeeper()
		if err := errors.Join(n2.keeper.Unseal(t.Context()), n2.keeper.Evict(t.Context(), "n3"), n2.keeper.Unseal(t.Context())); err != nil {
			t.Fatal(err)
		}
		ring, err := n2.holder.Keyring()
		if err != nil || len(meanwhile) > 0 {
			t.Fatalf("got %v, and %d steps did not run", err, len(meanwhile))
		}
		if keys := ring.DataKeys(); !slices.Contains(keys, keyring.DataKey{ID: rotation.NewKey, State: keyring.Pending}) {
			t.Errorf("the keyring has the data keys %v; want the new key %d among them", keys, rotation.NewKey)
		}
	})
}
