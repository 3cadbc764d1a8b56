package seal_test

import (
	"context"
	"testing"
	"testing/synctest"

	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/kv"
)

// sharedToken gives all its nodes the same node key, as release 0.8.0 did. That alone shows who shares it, so it lists no keys.
type sharedToken struct{ testToken }

func (sharedToken) Keys(context.Context) ([]hsm.StoredKey, error) { return nil, nil }

func (t sharedToken) ClaimRootKey(ctx context.Context, fp hsm.Fingerprint) error {
	_, err := t.RootKey(ctx, fp)
	return err
}

// startOnOneToken starts n1, n2 and n3.
func startOnOneToken(t *testing.T) (*testCluster, []*testMember) {
	cluster, n1 := newTestCluster(t)
	n1.stop()
	n1.sharesToken = true
	n1.start(t)
	n1.waitUnsealed(t)
	members := []*testMember{n1}
	for _, name := range []string{"n2", "n3"} {
		m := cluster.newNode(t, name)
		m.hsm, m.sharesToken = n1.hsm, true
		m.joinThrough(t, n1)
		cluster.mu.Lock()
		cluster.voters = append(cluster.voters, name)
		cluster.mu.Unlock()
		m.start(t)
		m.waitUnsealed(t)
		members = append(members, m)
	}
	return cluster, members
}

func TestNodesOnOneTokenRotateWithTheirOwnKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, members := startOnOneToken(t)
		rotateRoot(t, members[0])
		for _, m := range members {
			if own := m.members(t)[m.name].RootFingerprint(); m.keeper.RootFingerprint() != own {
				t.Errorf("%s uses the root key %s, want %s", m.name, m.keeper.RootFingerprint(), own)
			}
		}
	})
}

func TestRemovedNodeIsExposedUntilThePINChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, members := startOnOneToken(t)
		n1 := members[0]
		members[2].stop()
		cluster.removeVoter("n3")
		if err := n1.keeper.Evict(t.Context(), "n3"); err != nil {
			t.Fatal(err)
		}
		want := func(token inventory.TokenState, stage inventory.Stage) {
			t.Helper()
			got, err := kvread.View(t.Context(), n1.db, func(tx *kv.Tx) (inventory.Removal, error) { return seal.ReadRemoval(tx, "n3") })
			if err != nil || got.Token != token || got.Stage != stage {
				t.Fatalf("got the token %q at stage %d, want %q at %d: %v", got.Token, got.Stage, token, stage, err)
			}
		}
		eventually(t, "the rotation after the removal ends", func() error {
			_, isBusy, err := n1.keeper.UnfinishedRotation(t.Context())
			if isBusy {
				return seal.ErrRotating
			}
			return err
		})
		want(inventory.TokenShared, inventory.Removed)

		members[1].stop()
		if _, err := n1.keeper.StartDataRotation(t.Context(), false, "n3"); err != nil {
			t.Fatal(err)
		}
		want(inventory.TokenPINChanged, inventory.RecoveryReplaced) // the cluster has no recovery key
		members[1].start(t)
		n1.waitRotationDone(t)
		want(inventory.TokenSecured, inventory.DataRotated)
	})
}
