package seal_test

import (
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"math/big"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/internal/testkit/rocatest"
)

func TestWeakerNodeJoinsOnlyIfAccepted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, first := newTestCluster(t)
		join := func(name string, bits int, accepts bool) (err error) {
			m := cluster.newNode(t, name)
			request := m.joinRequest(t, "")
			modulus := new(big.Int).SetBytes([]byte(name + "1")) // odd
			request.Root.Public, _ = x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: modulus.SetBit(modulus, bits-1, 1), E: 65537})
			request.Token, _, err = first.keeper.CreateJoinToken(t.Context(), identity.Creator{}, name, request.Fingerprint(), time.Minute, accepts)
			if err == nil {
				m.sign(t, &request)
				_, err = first.keeper.Admit(t.Context(), request)
			}
			return err
		}
		want := func(err, want error) {
			t.Helper()
			if !errors.Is(err, want) {
				t.Fatalf("got %v; want %v", err, want)
			}
		}
		want(join("n2", 2048, false), seal.ErrWeakerKey)
		if join("n2", 2047, true) == nil {
			t.Fatal("a node with 2047 bits has joined")
		}
		want(join("n2", 2048, true), nil)
		want(join("n3", 2048, false), nil) // it weakens nothing further
	})
}

type smallKeys struct{ hsm.Token }

func (smallKeys) Info() hsm.Info { return hsm.Info{SmallRootKeys: true} }

// A node may get the setting after the rotation has begun.
func TestRotationWaitsForNodeWithWeakerSetting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, m := newTestCluster(t)
		m.keeper.SetHSMToken(smallKeys{testToken{m.hsm, m}})
		if _, err := m.keeper.StartRootRotation(t.Context(), "", false); err != nil {
			t.Fatal(err)
		}
		for _, want := range []seal.Phase{seal.PhaseCollect, seal.PhaseDone} {
			time.Sleep(10 * time.Second)
			if status, err := m.keeper.RotationStatus(t.Context()); err != nil || status.Phase != want {
				t.Fatalf("the phase is %s, not %s: %v", status.Phase, want, err)
			}
			m.keeper.SetHSMToken(testToken{m.hsm, m})
		}
	})
}

// A node of an earlier release does not check its own keys.
func TestNodeWithROCAIsNotAdmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, first := newTestCluster(t)
		m := cluster.newNode(t, "n2")
		key, _ := rocatest.NewKey()
		weak, _ := x509.MarshalPKIXPublicKey(key.Public())
		requests := []seal.JoinRequest{m.joinRequest(t, ""), m.joinRequest(t, "")}
		requests[0].Root.Public, requests[1].TransportKey = weak, weak
		for _, request := range requests {
			request.Token, _, _ = first.keeper.CreateJoinToken(t.Context(), identity.Creator{}, "n2", request.Fingerprint(), time.Minute, false)
			m.sign(t, &request)
			if _, err := first.keeper.Admit(t.Context(), request); err == nil || !strings.Contains(err.Error(), "ROCA") {
				t.Errorf("got %v", err)
			}
		}
	})
}
