package seal_test

import (
	"bytes"
	"context"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/keystore/kv"
)

// TestNodeJoinsAgainAfterALostResponse admits a node that does not receive the response. The node must be able to join again until
// it has opened the keyring. Another HSM must not be able to take its place.
func TestNodeJoinsAgainAfterALostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		c := cluster.newNode(t, "n2")
		admit := func(c *testMember) (seal.JoinRequest, error) {
			fingerprint := c.joinRequest(t, "").Fingerprint()
			token, _, err := n1.keeper.CreateJoinToken(t.Context(), identity.Creator{}, "n2", fingerprint, time.Minute, false)
			if err != nil {
				return seal.JoinRequest{}, err
			}
			request := c.joinRequest(t, token)
			_, err = n1.keeper.Admit(t.Context(), request)
			return request, err
		}
		lost, err := admit(c)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n1.keeper.Admit(t.Context(), lost); !errors.Is(err, seal.ErrJoinRefused) {
			t.Errorf("using the token a second time: got %v, want %v", err, seal.ErrJoinRefused)
		}
		other := cluster.newNode(t, "n2")
		if _, err := admit(other); !errors.Is(err, seal.ErrMemberExists) {
			t.Errorf("joining with the same name and another HSM: got %v, want %v", err, seal.ErrMemberExists)
		}
		again, err := admit(c)
		if err != nil {
			t.Fatalf("the node joins again, with a new token: %v", err)
		}
		n1.checkSealedTo(t, again.Root, true)
		n1.checkSealedTo(t, lost.Root, false)
		c.identity.Commitment = n1.identity.Commitment
		c.signKeyringBinding(t)
		c.start(t)
		eventually(t, "the node confirms that it has opened the keyring", func() error {
			if _, err := admit(c); !errors.Is(err, seal.ErrMemberExists) {
				return fmt.Errorf("joining a third time: got %w, want %w", err, seal.ErrMemberExists)
			}
			return nil
		})
	})
}

// TestJoinSignatureCoversEveryField changes each field of a join request, and checks that the signed digest changes too.
func TestJoinSignatureCoversEveryField(t *testing.T) {
	plain := seal.JoinRequest{}.SigningDigest()
	fields := reflect.TypeFor[seal.JoinRequest]()
	for i := range fields.NumField() {
		var request seal.JoinRequest
		switch field := reflect.ValueOf(&request).Elem().Field(i); field.Interface().(type) {
		case string:
			field.SetString("x")
		case []byte:
			field.SetBytes([]byte("x"))
		case seal.RootKey:
			field.Set(reflect.ValueOf(seal.RootKey{Public: []byte("x")}))
		default:
			t.Fatalf("field %s: the test cannot change a %s", fields.Field(i).Name, field.Type())
		}
		if covered := !bytes.Equal(request.SigningDigest(), plain); covered != (fields.Field(i).Name != "Signature") {
			t.Errorf("field %s is signed: %t", fields.Field(i).Name, covered)
		}
	}
	if bytes.Equal(seal.JoinRequest{Root: seal.RootKey{Hash: "x"}}.SigningDigest(), plain) {
		t.Error("the root key's hash is not signed")
	}
}

// TestShortRootKeyIsRefused checks that a node with a root key of 3,071 bits cannot join. The keyring is only as safe as the weakest
// key that it is sealed to.
func TestShortRootKeyIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		c := cluster.newNode(t, "n2")
		request, _ := c.joinRequestThrough(t, n1, time.Minute)
		modulus := new(big.Int).Lsh(big.NewInt(1), 3070) // of 3,071 bits
		weak, err := x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: modulus.SetBit(modulus, 0, 1), E: 65537})
		if err != nil {
			t.Fatal(err)
		}
		request.Root.Public = weak
		c.sign(t, &request)
		if _, err := n1.keeper.Admit(t.Context(), request); err == nil {
			t.Error("a member with a root key of 3071 bits was admitted")
		}
	})
}

// TestExpiredJoinTokenIsRefused checks a token at its expiry time and 1 ns later.
func TestExpiredJoinTokenIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		request, expires := cluster.newNode(t, "n2").joinRequestThrough(t, n1, time.Minute)
		time.Sleep(time.Until(expires))
		if found, err := n1.keeper.CheckJoinToken(t.Context(), request.Token); err != nil || found.Node != "n2" {
			t.Errorf("at its expiry time, the token admits %q, error %v; want n2", found.Node, err)
		}
		time.Sleep(time.Nanosecond)
		_, checkErr := n1.keeper.CheckJoinToken(t.Context(), request.Token)
		_, admitErr := n1.keeper.Admit(t.Context(), request)
		if !errors.Is(checkErr, seal.ErrJoinRefused) || !errors.Is(admitErr, seal.ErrJoinRefused) {
			t.Errorf("after the token's expiry time, CheckJoinToken returns %v and Admit %v; want %v from both", checkErr, admitErr, seal.ErrJoinRefused)
		}
	})
}

func TestJoinTokenAdmitsOneNodeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, n1 := newTestCluster(t)
		c := cluster.newNode(t, "n2")
		good, _ := c.joinRequestThrough(t, n1, time.Minute)
		other := cluster.newNode(t, "n2") // another HSM
		if _, err := n1.keeper.Admit(t.Context(), other.joinRequest(t, good.Token)); !errors.Is(err, seal.ErrJoinRefused) {
			t.Errorf("joining with another HSM: got %v, want %v", err, seal.ErrJoinRefused)
		}
		changed := good
		changed.Address = "127.0.0.1:666"
		if _, err := n1.keeper.Admit(t.Context(), changed); !errors.Is(err, seal.ErrJoinRefused) {
			t.Errorf("joining with a request that was changed after signing: got %v, want %v", err, seal.ErrJoinRefused)
		}
		var won atomic.Int32
		var racing sync.WaitGroup
		for range 200 {
			racing.Go(func() {
				if _, err := n1.keeper.Admit(context.Background(), good); err == nil {
					won.Add(1)
				} else if !errors.Is(err, seal.ErrJoinRefused) && !errors.Is(err, kv.ErrConflict) && !errors.Is(err, seal.ErrKeyringOutdated) {
					t.Errorf("a concurrent attempt failed with an unexpected error: %v", err)
				}
			})
		}
		racing.Wait()
		if won.Load() != 1 {
			t.Errorf("one token admitted %d of 200 requests, want 1", won.Load())
		}
		if _, _, err := n1.keeper.CreateJoinToken(t.Context(), identity.Creator{}, "n1", good.Fingerprint(), time.Minute, false); !errors.Is(err, seal.ErrMemberExists) {
			t.Errorf("creating a join token for a member: got %v, want %v", err, seal.ErrMemberExists)
		}
	})
}
