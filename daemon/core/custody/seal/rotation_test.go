package seal_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// waitPhase waits until the rotation is in this phase and waits only for these voters.
func (m *testMember) waitPhase(t *testing.T, phase seal.Phase, voters ...string) {
	t.Helper()
	eventually(t, "the other voters do their part", func() error {
		status, err := m.keeper.RotationStatus(t.Context())
		if err == nil && (status.Phase != phase || !slices.Equal(status.Waiting, voters)) {
			err = fmt.Errorf("the rotation is in phase %s and waits for %v", status.Phase, status.Waiting)
		}
		return err
	})
}

// TestNewRootKeyIsGeneratedOnce lets a member fail to publish its new root key several times. The member must not generate a key for
// each attempt, because that would fill its HSM.
func TestNewRootKeyIsGeneratedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		before := n2.hsm.Calls("CreateRootKey")
		n2.log.failing.Store(true)
		refused := n2.log.failures.Load()
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateRoot, ""); err != nil {
			t.Fatal(err)
		}
		eventually(t, "n2 tries three times", func() error {
			n2.db.WakeWatchers()
			if n2.log.failures.Load() < refused+3 {
				return errors.New("not yet")
			}
			return nil
		})
		n2.log.failing.Store(false)
		n1.waitRotationDone(t)
		if made := n2.hsm.Calls("CreateRootKey") - before; made != 1 {
			t.Errorf("n2 generated %d root keys for one rotation, want 1", made)
		}
	})
}

// TestRotationWaitsForDestructionOfReplacedKey lets a member fail to destroy its replaced root key. The next rotation must wait until
// the key is destroyed, and then both replaced keys must be gone.
func TestRotationWaitsForDestructionOfReplacedKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		first := n2.keeper.RootFingerprint()
		n2.hsm.Fail("DestroyKey", hsmtest.Fault{Err: hsm.ErrUnavailable})
		rotateRoot(t, n1)
		second := n2.keeper.RootFingerprint()
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateRoot, ""); err != nil {
			t.Fatal(err)
		}
		n1.waitPhase(t, seal.PhaseCollect, "n2")
		n2.hsm.ClearFaults()
		n1.waitRotationDone(t)
		for _, old := range []string{first, second} {
			eventually(t, "the replaced keys are destroyed", func() error { return n2.checkRotated(t, seal.RotateRoot, old) })
		}
	})
}

// rotateRoot rotates the root keys of all members.
func rotateRoot(t *testing.T, c *testMember) {
	t.Helper()
	if _, err := c.keeper.StartRotation(t.Context(), seal.RotateRoot, ""); err != nil {
		t.Fatal(err)
	}
	c.waitRotationDone(t)
}

// checkSealedTo checks whether the keyring is sealed to a root key.
func (m *testMember) checkSealedTo(t *testing.T, root seal.RootKey, want bool) {
	t.Helper()
	sealed, _, err := m.cluster.store.SealedKeyring()
	if err != nil {
		t.Fatal(err)
	}
	header, err := keyring.ParseHeader(sealed)
	if err != nil {
		t.Fatal(err)
	}
	id := fmt.Sprintf("rsa-oaep:%s:%x", root.Hash, hsmFingerprint(root))
	if slices.Contains(header.Recipients, id) != want {
		t.Errorf("the keyring is sealed to %v; contains %s: want %t", header.Recipients, id, want)
	}
}

func hsmFingerprint(root seal.RootKey) []byte {
	fingerprint := seal.JoinRequest{NodeKey: root.Public}.Fingerprint()
	return fingerprint[:]
}

// TestConcurrentStartsBeginOneRotation starts many rotations at the same time on two nodes.
func TestConcurrentStartsBeginOneRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		cluster.join(t, n1, "n3").stop() // without n3, no rotation can end
		var began atomic.Int32
		var asking sync.WaitGroup
		for i := range 40 {
			c, kind := []*testMember{n1, n2}[i%2], []seal.RotationKind{seal.RotateRoot, seal.RotateData}[i/2%2]
			asking.Go(func() {
				_, err := c.keeper.StartRotation(context.Background(), kind, "")
				switch {
				case err == nil:
					began.Add(1)
				case !errors.Is(err, seal.ErrRotating) && !errors.Is(err, seal.ErrKeyringOutdated) && !errors.Is(err, kv.ErrConflict):
					t.Errorf("a concurrent attempt failed with an unexpected error: %v", err)
				}
			})
		}
		asking.Wait()
		if began.Load() != 1 {
			t.Errorf("%d rotations started, want 1", began.Load())
		}
	})
}

// pause lets every keeper run many rounds. The test must run in virtual time.
func pause() {
	time.Sleep(seedtest.Size(6*time.Second, time.Minute))
	synctest.Wait()
}

// blockingMember is a member that can block a rotation in a given phase.
type blockingMember struct {
	*testMember
	phase atomic.Pointer[seal.Phase]
}

// joinBlocking adds a blockingMember to the cluster.
func (c *testCluster) joinBlocking(t *testing.T, through *testMember, name string) *blockingMember {
	t.Helper()
	s := &blockingMember{testMember: c.join(t, through, name)}
	s.stop()
	s.beforeRootKey = func(hsm.Fingerprint) error {
		held := s.phase.Load()
		if held == nil {
			return nil
		}
		status, err := through.keeper.RotationStatus(context.Background())
		if err == nil && status.Phase == *held {
			err = hsm.ErrUnavailable
		}
		return err
	}
	s.start(t)
	s.waitUnsealed(t)
	return s
}

// blockIn makes the member's HSM fail in the given phase, so that the rotation stops there. If it already blocks the rotation in an
// earlier phase, the rotation first continues to this one.
func (s *blockingMember) blockIn(t *testing.T, phase seal.Phase) {
	t.Helper()
	s.phase.Store(&phase)
	if phase == seal.PhaseCollect { // a running rotation would pass if the fault were cleared for a moment
		s.hsm.Fail("CreateRootKey", hsmtest.Fault{Err: hsm.ErrUnavailable})
	} else {
		s.hsm.ClearFaults()
	}
	pause()
}

func (s *blockingMember) unblock() {
	s.hsm.ClearFaults()
	s.phase.Store(nil)
}

// members returns all member records by node name.
func (m *testMember) members(t *testing.T) map[string]seal.Member {
	t.Helper()
	found := map[string]seal.Member{}
	err := m.db.View(t.Context(), func(tx *kv.Tx) error {
		members, err := seal.Members(tx)
		for _, member := range members {
			found[member.Node] = member
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// TestOldRootKeysRemainUntilRotationIsDone blocks a root rotation in each phase. The old root keys must open the keyring until every
// member has opened it with its new key. No HSM may destroy its old key before the rotation is complete.
func TestOldRootKeysRemainUntilRotationIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2, n3 := cluster.join(t, n1, "n2"), cluster.joinBlocking(t, n1, "n3")
		all := []*testMember{n1, n2, n3.testMember}
		newcomer, _ := cluster.newNode(t, "n4").joinRequestThrough(t, n1, time.Hour)
		before := n1.members(t)
		n3.blockIn(t, seal.PhaseCollect)
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateRoot, ""); err != nil {
			t.Fatal(err)
		}
		for _, at := range []struct {
			phase    seal.Phase
			old, new bool // whether the keyring is sealed to the old and to the new keys
		}{{seal.PhaseCollect, true, false}, {seal.PhaseVerify, true, true}, {seal.PhaseDrop, false, true}} {
			n3.blockIn(t, at.phase)
			n1.waitPhase(t, at.phase, "n3")
			if _, err := n1.keeper.Admit(t.Context(), newcomer); !errors.Is(err, seal.ErrRotating) {
				t.Errorf("joining in phase %s: got %v, want %v", at.phase, err, seal.ErrRotating)
			}
			for _, c := range all {
				old, now := before[c.name].Root, n1.members(t)[c.name]
				n1.checkSealedTo(t, old, at.old)
				if now.Next != nil {
					n1.checkSealedTo(t, *now.Next, at.new)
				} else if at.phase == seal.PhaseDrop {
					n1.checkSealedTo(t, now.Root, at.new)
				}
				if _, err := c.hsm.RootKey(t.Context(), old.Fingerprint()); err != nil {
					t.Errorf("in phase %s the HSM of %s has lost its old key: %v", at.phase, c.name, err)
				}
			}
		}
		n3.unblock()
		pause()
		n1.waitRotationDone(t)
		for _, c := range all {
			if err := c.checkRotated(t, seal.RotateRoot, before[c.name].RootFingerprint()); err != nil {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	})
}

// TestRotationOfOneRootKeyKeepsTheOthers checks that a rotation of one node's root key does not replace the other members' keys.
func TestRotationOfOneRootKeyKeepsTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		kept, replaced := n1.keeper.RootFingerprint(), n2.keeper.RootFingerprint()
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateRoot, "n2"); err != nil {
			t.Fatal(err)
		}
		pause()
		n1.waitRotationDone(t)
		if n1.keeper.RootFingerprint() != kept {
			t.Error("another member's root key was replaced")
		}
		if err := n2.checkRotated(t, seal.RotateRoot, replaced); err != nil {
			t.Errorf("n2: %v", err)
		}
	})
}

// TestRotationWaitsUntilNewRootKeyWorks lets a member open the keyring with its old root key, because its HSM does not
// find the new one yet. The rotation must wait until the member has opened the keyring with the new key.
func TestRotationWaitsUntilNewRootKeyWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		old := n1.members(t)["n2"].Root.Fingerprint()
		n2.stop()
		var hidden atomic.Bool
		hidden.Store(true)
		n2.beforeRootKey = func(fp hsm.Fingerprint) error {
			if fp != old && hidden.Load() {
				return hsm.ErrKeyNotFound
			}
			return nil
		}
		n2.start(t)
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateRoot, ""); err != nil {
			t.Fatal(err)
		}
		pause()
		n1.waitPhase(t, seal.PhaseVerify, "n2")
		if n2.keeper.Epoch() != n1.keeper.Epoch() {
			t.Fatal("n2 has not opened the keyring, so the test proves nothing")
		}
		hidden.Store(false)
		pause()
		n1.waitRotationDone(t)
	})
}

// TestOldDataKeysRemainUntilNoRecordUsesThem blocks a data rotation in each phase. A slow member may write with the old data key
// until the new one is active everywhere. Later writes must be refused, because they would become unreadable when the old key
// is destroyed.
func TestOldDataKeysRemainUntilNoRecordUsesThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.joinBlocking(t, n1, "n2")
		n1.writeRecord(t, "early", "value")
		ring, err := n1.holder.Keyring()
		if err != nil {
			t.Fatal(err)
		}
		old := ring.ActiveKeyID()
		outdated := &keyring.Holder{}
		outdated.Set(ring)
		slow := kv.New(cluster.store, cluster.log, outdated)
		change := func(name string) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return slow.Update(ctx, func(tx *kv.Tx) error { tx.Put(kv.K("test", name), []byte("value")); return nil })
		}
		n2.blockIn(t, seal.PhaseDistribute)
		if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateData, ""); err != nil {
			t.Fatal(err)
		}
		for _, at := range []struct {
			phase  seal.Phase
			active uint32
			keys   []uint32
			accept bool
		}{
			{seal.PhaseDistribute, old, []uint32{old, old + 1}, true},
			{seal.PhaseActivate, old + 1, []uint32{old, old + 1}, true},
			{seal.PhaseDrop, old + 1, []uint32{old + 1}, false},
		} {
			n2.blockIn(t, at.phase)
			n1.waitPhase(t, at.phase, "n2")
			ring, err := n1.holder.Keyring()
			if err != nil {
				t.Fatal(err)
			}
			var keys []uint32
			for _, key := range ring.DataKeys() {
				keys = append(keys, key.ID)
			}
			if ring.ActiveKeyID() != at.active || !slices.Equal(keys, at.keys) {
				t.Errorf("in phase %s the keyring has the data keys %v and encrypts with %d; want %v and %d", at.phase, keys, ring.ActiveKeyID(), at.keys, at.active)
			}
			if err := change(string(at.phase)); (err == nil) != at.accept || err != nil && !errors.Is(err, kv.ErrStaleKey) {
				t.Errorf("in phase %s, writing with the old key returns %v; want success: %t", at.phase, err, at.accept)
			}
		}
		n2.unblock()
		pause()
		n1.waitRotationDone(t)
		if used, err := n1.db.KeysInUse(t.Context()); err != nil || used[old] != 0 {
			t.Errorf("number of records for each data key: got %v, error %v; want none for key %d", used, err, old)
		}
		for _, name := range []string{"early", string(seal.PhaseDistribute), string(seal.PhaseActivate)} {
			n1.checkRecord(t, name, "value")
		}
	})
}

func TestRotationsReplaceEveryKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		for i := range 40 {
			n1.writeRecord(t, fmt.Sprint(i), fmt.Sprint("value ", i))
		}
		for _, kind := range []seal.RotationKind{seal.RotateRoot, seal.RotateData, seal.RotateRoot} {
			before := map[string]string{"n1": n1.keeper.RootFingerprint(), "n2": n2.keeper.RootFingerprint()}
			if _, err := n2.keeper.StartRotation(t.Context(), kind, ""); err != nil {
				t.Fatal(err)
			}
			n1.waitRotationDone(t)
			for _, c := range []*testMember{n1, n2} {
				eventually(t, c.name+" completes its rotation", func() error { return c.checkRotated(t, kind, before[c.name]) })
				for i := range 40 {
					c.checkRecord(t, fmt.Sprint(i), fmt.Sprint("value ", i))
				}
			}
		}
		used, err := n1.db.KeysInUse(t.Context())
		if err != nil || len(used) != 1 || used[2] == 0 {
			t.Errorf("number of records for each data key: got %v, error %v; want records only for key 2", used, err)
		}
	})
}

// checkRotated returns an error unless the member has completed a rotation. After a root rotation, its HSM must have a new root key
// and no longer the old one. After a data rotation, its keyring must contain only one data key.
func (m *testMember) checkRotated(t *testing.T, kind seal.RotationKind, before string) error {
	if kind == seal.RotateData {
		ring, err := m.holder.Keyring()
		if err == nil && len(ring.DataKeys()) != 1 {
			err = fmt.Errorf("its data keys are %v, want one", ring.DataKeys())
		}
		return err
	}
	if m.keeper.RootFingerprint() == before {
		return errors.New("its root key is the old one")
	}
	old, err := hsm.ParseFingerprint(before)
	if err != nil {
		return err
	}
	if _, err := m.hsm.RootKey(t.Context(), old); !errors.Is(err, hsm.ErrKeyNotFound) {
		return fmt.Errorf("looking up the old root key: got %w, want %w", err, hsm.ErrKeyNotFound)
	}
	return nil
}

func TestRotationWaitsForEveryVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		for kind, phase := range map[seal.RotationKind]seal.Phase{seal.RotateRoot: seal.PhaseCollect, seal.RotateData: seal.PhaseDistribute} {
			n2.stop()
			if _, err := n1.keeper.StartRotation(t.Context(), kind, ""); err != nil {
				t.Fatal(err)
			}
			eventually(t, "the other voters do their part", func() error {
				status, err := n1.keeper.RotationStatus(t.Context())
				if err == nil && !slices.Equal(status.Waiting, []string{"n2"}) {
					err = fmt.Errorf("the rotation is in phase %s and waits for %v", status.Phase, status.Waiting)
				}
				return err
			})
			for i := range 20 { // each change wakes the leader's keeper
				n1.writeRecord(t, "wake", fmt.Sprint(i))
			}
			if status, err := n1.keeper.RotationStatus(t.Context()); err != nil || status.Phase != phase {
				t.Errorf("without n2, the %s rotation is in phase %s, error %v; want phase %s", kind, status.Phase, err, phase)
			}
			if _, err := n1.keeper.StartRotation(t.Context(), seal.RotateData, ""); !errors.Is(err, seal.ErrRotating) {
				t.Errorf("starting a second rotation: got %v; want %v", err, seal.ErrRotating)
			}
			n2.start(t)
			n1.waitRotationDone(t)
			eventually(t, "n2 opens the newest keyring", func() error {
				if n2.keeper.Epoch() != n1.keeper.Epoch() {
					return fmt.Errorf("it has opened epoch %d, and n1 epoch %d", n2.keeper.Epoch(), n1.keeper.Epoch())
				}
				return nil
			})
		}
	})
}

func TestRotationForANonVoterWaitsForIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, first := newTestCluster(t)
		standby, bystander := cluster.join(t, first, "n2"), cluster.join(t, first, "n3")
		old := standby.keeper.RootFingerprint()
		for _, m := range []*testMember{standby, bystander} {
			cluster.removeVoter(m.name)
			m.log.failing.Store(true)
		}
		if _, err := first.keeper.StartRootRotation(t.Context(), "n2", false); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		standby.log.failing.Store(false)
		first.waitRotationDone(t)
		if standby.keeper.RootFingerprint() == old {
			t.Error("the rotation is done, but the node has its old root key")
		}
	})
}
