package seal_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/internal/testkit/seedtest"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// TestConcurrentUnsealsLogInOnce lets operators unseal a node while its keeper is logging in. There must be one login, because each
// login with a wrong PIN brings the HSM closer to locking it.
func TestConcurrentUnsealsLogInOnce(t *testing.T) {
	// Virtual time would stand still while the callers wait for a mutex.
	cluster, n1 := newTestCluster(t)
	n2 := cluster.join(t, n1, "n2")
	n2.stop()
	n2.logins.Store(0)
	n2.loginDelay = make(chan struct{})
	n2.start(t)
	var asking sync.WaitGroup
	for range 4 {
		asking.Go(func() {
			if err := n2.keeper.Unseal(context.Background()); err != nil {
				t.Errorf("unseal: %v", err)
			}
		})
	}
	eventually(t, "the first login starts", func() error {
		if n2.logins.Load() == 0 {
			return errors.New("not yet")
		}
		return nil
	})
	close(n2.loginDelay)
	asking.Wait()
	if got := n2.logins.Load(); got != 1 {
		t.Errorf("%d logins, want 1", got)
	}
}

// TestSealWhileHSMCloses stops a node whose HSM takes long to close. Operators and requests must not wait for the HSM.
func TestSealWhileHSMCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.join(t, n1, "n2")
		n2.stop()
		n2.closing = newGate()
		n2.start(t)
		n2.waitUnsealed(t)
		n2.stopRun()
		<-n2.closing.reached
		done := make(chan struct{})
		go func() {
			defer close(done)
			n2.keeper.Seal()
			_, _ = n2.keeper.Token() // the result does not matter, only that it does not wait
		}()
		select {
		case <-done:
		case <-time.After(10 * time.Second):
			t.Error("Seal and Token wait for the HSM")
		}
		close(n2.closing.open)
		<-done
	})
}

// TestConcurrentUnsealsOfDifferentKeyrings delays an unseal until the cluster has a newer keyring, which a second unseal opens. Both
// must succeed.
func TestConcurrentUnsealsOfDifferentKeyrings(t *testing.T) {
	// Virtual time would stand still while the callers wait for a mutex.
	cluster, n1 := newTestCluster(t)
	n2 := cluster.join(t, n1, "n2")
	n2.stop()
	n2.decryptions = newGate()
	n2.newKeeper()
	first := make(chan error, 1)
	go func() { first <- n2.keeper.Unseal(context.Background()) }()
	<-n2.decryptions.reached
	n2.decryptions.passing.Store(true) // later decryptions are not delayed
	cluster.join(t, n1, "n3")
	second := make(chan error, 1)
	go func() { second <- n2.keeper.Unseal(context.Background()) }()
	done := false
	select {
	case err := <-second:
		done = true
		if err != nil {
			t.Errorf("the second unseal: %v", err)
		}
	case <-time.After(200 * time.Millisecond): // the second call waits for the first
	}
	close(n2.decryptions.open)
	if err := <-first; err != nil {
		t.Errorf("the first unseal: %v", err)
	}
	if !done {
		if err := <-second; err != nil {
			t.Errorf("the second unseal: %v", err)
		}
	}
}

// TestOlderKeyringIsRefused writes back a sealed keyring from before an eviction. The evicted node could open it.
func TestOlderKeyringIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		cluster.join(t, n1, "n2").stop()
		older, _, err := cluster.store.SealedKeyring()
		if err != nil {
			t.Fatal(err)
		}
		if err := n1.keeper.Evict(t.Context(), "n2"); err != nil {
			t.Fatal(err)
		}
		cluster.removeVoter("n2")
		n1.waitRotationDone(t)
		n1.waitUnsealed(t)
		before, ring := n1.keeper.Epoch(), n1.activeDataKey(t)
		if err := n1.db.Update(t.Context(), func(tx *kv.Tx) error { tx.PutKeyring(older); return nil }); err != nil {
			t.Fatal(err)
		}
		if err := n1.keeper.Unseal(t.Context()); !errors.Is(err, seal.ErrForeignKeyring) {
			t.Errorf("unsealing with an older keyring: got %v; want %v", err, seal.ErrForeignKeyring)
		}
		if n1.keeper.Epoch() < before || n1.activeDataKey(t) < ring {
			t.Error("the node uses the older keyring")
		}
	})
}

func (m *testMember) activeDataKey(t *testing.T) uint32 {
	t.Helper()
	ring, err := m.holder.Keyring()
	if err != nil {
		t.Fatal(err)
	}
	return ring.ActiveKeyID()
}

// TestNodeStaysSealedIfSealedDuringUnseal seals a node while an unseal is in progress, which an operator or the node's start has begun.
// The node must stay sealed until an operator unseals it again.
func TestNodeStaysSealedIfSealedDuringUnseal(t *testing.T) {
	for _, step := range []string{"login", "decryption"} {
		for _, who := range []string{"operator", "keeper"} {
			t.Run(step+" by the "+who, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { sealDuring(t, step, who) })
			})
		}
	}
}

func sealDuring(t *testing.T, step, who string) {
	_, n1 := newTestCluster(t)
	n1.stop()
	wait := make(chan struct{})
	if step == "login" {
		n1.loginDelay = wait
	} else {
		n1.decryptions = &gate{reached: make(chan struct{}), open: wait}
	}
	unsealed := make(chan error, 1)
	if who == "keeper" {
		n1.start(t)
		unsealed <- seal.ErrSealedByOperator
	} else {
		n1.newKeeper()
		go func() { unsealed <- n1.keeper.Unseal(t.Context()) }()
	}
	synctest.Wait()
	n1.keeper.Seal()
	close(wait)
	if err := <-unsealed; !errors.Is(err, seal.ErrSealedByOperator) {
		t.Errorf("the unseal that was in progress returned %v; want %v", err, seal.ErrSealedByOperator)
	}
	pause()
	if !n1.keeper.Sealed() || n1.keeper.Epoch() != 0 {
		t.Error("the node is unsealed, although an operator sealed it during the unseal")
	}
	if err := n1.keeper.Unseal(t.Context()); err != nil || n1.keeper.Sealed() {
		t.Errorf("unsealing the node again: %v, sealed: %t", err, n1.keeper.Sealed())
	}
	n1.keeper.Seal()
	pause()
	if !n1.keeper.Sealed() {
		t.Error("the node is still unsealed after Seal")
	}
}

// TestSealNotifiesWatchers checks that sealing a node notifies the components that keep decrypted records in memory. They must drop
// these records.
func TestSealNotifiesWatchers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		pause()
		watcher := n1.db.Watch(kv.K("test"))
		defer watcher.Close()
		n1.keeper.Seal()
		if watcher.ChangeCount() == 0 {
			t.Error("the watcher was not notified")
		}
	})
}

// TestForgedKeyringIsRefused replaces the sealed keyring by one that an attacker made and sealed to the node's public root key. An
// attacker with access to the disk can do this.
func TestForgedKeyringIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		forged, err := keyring.New(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		before := n1.keeper.Epoch()
		err = n1.db.Update(t.Context(), func(tx *kv.Tx) error {
			members, err := seal.Members(tx)
			if err != nil {
				return err
			}
			return seal.InitCluster(tx, forged, clusterID, members[0], nil)
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := n1.keeper.Unseal(t.Context()); !errors.Is(err, seal.ErrForeignKeyring) {
			t.Errorf("unsealing with a forged keyring: got %v; want %v", err, seal.ErrForeignKeyring)
		}
		if ring, err := n1.holder.Keyring(); err == nil && ring.Commitment() == forged.Commitment() || n1.keeper.Epoch() != before {
			t.Error("the node uses the forged keyring")
		}
	})
}

func TestRefusedPINIsTriedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		n2 := cluster.newNode(t, "n2")
		refused := fmt.Errorf("%w: test", hsm.ErrPINRefused)
		n2.loginErr.Store(&refused)
		n2.identity.Commitment = n1.identity.Commitment
		n2.signKeyringBinding(t)
		n2.start(t)
		eventually(t, "the first login", func() error {
			if n2.logins.Load() == 0 {
				return errors.New("not yet")
			}
			return nil
		})
		for i := range 20 { // each change wakes the keeper
			n1.writeRecord(t, "wake", fmt.Sprint(i))
		}
		n2.db.WakeWatchers()
		if got := n2.logins.Load(); got != 1 {
			t.Errorf("%d logins with a refused PIN, want 1", got)
		}
		if err := n2.keeper.Unseal(t.Context()); !errors.Is(err, hsm.ErrPINRefused) || n2.logins.Load() != 2 {
			t.Errorf("unsealing by an operator: %v after %d logins in all; want 2", err, n2.logins.Load())
		}
	})
}

// TestRefusedPINIsNotTriedLater checks that the keeper does not send a refused PIN again, even after hours. An HSM locks its PIN
// after about three wrong attempts, however much time passes between them.
func TestRefusedPINIsNotTriedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		n1.stop()
		for _, refused := range []error{hsm.ErrPINRefused, hsm.ErrPINLocked} {
			n1.logins.Store(0)
			n1.loginErr.Store(&refused)
			n1.start(t)
			time.Sleep(seedtest.Size(11*time.Minute, 2*time.Hour))
			if got := n1.logins.Load(); got != 1 {
				t.Errorf("after %v: %d logins, want 1", refused, got)
			}
			n1.stop()
		}
	})
}

func TestNodeUnsealsAfterALockout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, n1 := newTestCluster(t)
		n1.stop()
		n1.logins.Store(0)
		n1.loginErr.Store(&hsm.ErrLockedOut)
		n1.start(t)
		time.Sleep(5 * hsm.LockoutRetry / 2)
		if got := n1.logins.Load(); got != 3 {
			t.Errorf("%d logins during the lockout, want 3", got)
		}
		n1.loginErr.Store(nil)
		time.Sleep(hsm.LockoutRetry)
		if n1.keeper.Sealed() {
			t.Errorf("the node stays sealed: %v", n1.keeper.WhySealed())
		}
	})
}
