package factor_test

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-webauthn/webauthn/protocol"

	"warder/api/challenge"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/factor/factortest"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

func TestEachTimeStepWorksOnce(t *testing.T) {
	f := newFixture(t)
	password := f.addApp()
	f.want("the code of the enrolment", f.enter(password, f.code(0)), factor.ErrRefused)
	f.wait(time.Hour)
	f.want("two steps behind", f.enter(password, f.code(-2)), factor.ErrRefused)
	f.want("two steps ahead", f.enter(password, f.code(2)), factor.ErrRefused)
	f.want("one step behind", f.enter(password, f.code(-1)), nil)
	f.want("one step ahead", f.enter(password, f.code(1)), nil)
	f.want("the same step", f.enter(password, f.code(1)), factor.ErrRefused)
	f.want("an earlier step", f.enter(password, f.code(0)), factor.ErrRefused)

	f.now = time.Unix(1234567890, 0)
	for _, spelling := range []string{"5924", "+05924", "0005924", "005924 "} {
		f.want(spelling, f.enter(password, spelling), factor.ErrRefused)
	}
	f.want("the code in RFC 6238", f.enter(password, "005924"), nil)
}

func TestStrangersCannotLockAnybodyOut(t *testing.T) {
	f := newFixture(t)
	password, key := f.addApp(), f.addKey()
	forged := factortest.NewKey()
	forged.ID, forged.Counter = key.ID, 1<<31
	for range 10 {
		for _, guess := range []string{"", alice.String(), string(key.ID), strings.ToLower(password), password + " ", password[:len(password)-1]} {
			f.want("a wrong password", f.enter(guess, "000000"), factor.ErrRefused)
		}
		f.want("a forged signature", f.prove(f.sign(forged)), factor.ErrRefused)
	}
	f.want("the app", f.enter(password, f.code(1)), nil)
	f.want("the key", f.prove(f.sign(key)), nil)
}

func TestWrongCodesLockOnlyTheirApp(t *testing.T) {
	f := newFixture(t)
	password, other := f.addApp(), f.addApp()
	var guesses sync.WaitGroup
	var answered atomic.Int32
	for range 50 {
		guesses.Go(func() {
			if errors.Is(f.enter(password, "000000"), factor.ErrRefused) {
				answered.Add(1)
			}
		})
	}
	if guesses.Wait(); answered.Load() != 5 {
		t.Errorf("%d parallel guesses were answered, want 5", answered.Load())
	}
	f.want("the right code", f.enter(password, f.code(1)), factor.ErrLocked)
	f.want("another app", f.enter(other, f.code(1)), nil)
	f.wait(time.Minute)
	f.want("the sixth guess", f.enter(password, "000000"), factor.ErrRefused)
	f.wait(2*time.Minute - 1)
	f.want("during the doubled lock", f.enter(password, f.code(0)), factor.ErrLocked)
	f.wait(1)
	f.want("after the lock", f.enter(password, f.code(0)), nil)
	f.want("a typing error", f.enter(password, "000000"), factor.ErrRefused)
	f.want("after the typing error", f.enter(password, f.code(1)), nil)
}

func TestInvalidResponsesOfKeysAreRefused(t *testing.T) {
	f := newFixture(t)
	key, invitation := f.addKey(), f.invite(root, bob)
	for name, change := range map[string]func(*factortest.Key){
		"no PIN":                func(k *factortest.Key) { k.Flags = protocol.FlagUserPresent },
		"no touch":              func(k *factortest.Key) { k.Flags = protocol.FlagUserVerified },
		"another site":          func(k *factortest.Key) { k.Origin = "http://localhost.example.com:4711" },
		"localhost as a user":   func(k *factortest.Key) { k.Origin = "http://localhost:4711@example.com" },
		"another relying party": func(k *factortest.Key) { k.RelyingParty = "example.com" },
	} {
		changed := key
		change(&changed)
		f.want(name, f.prove(f.sign(changed)), factor.ErrRefused)
		f.want(name+" at the enrolment", f.register(invitation, changed), factor.ErrInvalid)
	}
	f.want("another invitation", errorOf(f.AddKey(t.Context(), invitation, unnamed, key.Register(challenge.Enrolment("other")))), factor.ErrInvalid)
	f.want("another operator's credential ID", f.register(invitation, key), kv.ErrConflict)
	for _, other := range []challenge.Purpose{challenge.SignIn([]byte("another key")), challenge.SecondFactor([]byte("a public key"))} {
		f.want("another purpose", errorOf(f.Prove(t.Context(), f.sign(key), other)), factor.ErrRefused)
	}

	ring, err := keyring.New(rand.Reader)
	f.want("create a keyring", err, nil)
	holder := &keyring.Holder{}
	holder.Set(ring)
	otherCluster := factor.New(f.db, holder.Derive, func() time.Time { return f.now })
	f.want("another cluster", errorOf(otherCluster.Prove(t.Context(), f.sign(key), purpose)), factor.ErrRefused)

	late := f.sign(key)
	f.wait(5 * time.Minute)
	f.want("an expired nonce", f.prove(late), factor.ErrRefused)
	key.Counter = 7
	f.want("a correct response", f.prove(f.sign(key)), nil)
	f.want("a cloned key", f.prove(f.sign(key)), factor.ErrRefused)
}

func TestEachAssertionWorksOnce(t *testing.T) {
	f := newFixture(t)
	key := f.addKey()
	var used []factor.Proof
	for range 12 { // more nonces than the record lists
		first, second := f.sign(key), f.sign(key)
		f.want("two assertions in reverse order", errors.Join(f.prove(second), f.prove(first)), nil)
		used = append(used, first, second)
	}
	for _, proof := range used {
		f.want("a replay", f.prove(proof), factor.ErrRefused)
	}
}

func TestInvalidInvitationsAreRefused(t *testing.T) {
	f, key := newFixture(t), factortest.NewKey()
	invitation := f.invite(identity.Creator{Principal: bob, Epoch: 1}, alice)
	f.want("unconfirmed", f.register(invitation, key), factor.ErrInvitation)
	f.want("somebody else confirms", f.Confirm(t.Context(), invitation, factor.Proved{Operator: alice, Epoch: 1}), factor.ErrInvitation)
	f.want("the creator confirms", f.Confirm(t.Context(), invitation, factor.Proved{Operator: bob, Epoch: 1}), nil)
	f.want("confirmed", errorOf(f.Invited(t.Context(), invitation)), nil)
	f.want("revoke the creator", errorOf(f.registry.Revoke(t.Context(), bob)), nil)
	f.want("revoked creator", f.register(invitation, key), factor.ErrInvitation)

	replaced, invitation := f.invite(root, alice), f.invite(root, alice)
	f.want("replaced", f.register(replaced, key), factor.ErrInvitation)
	f.wait(time.Hour)
	f.want("expired", f.register(invitation, key), factor.ErrInvitation)
	for range factor.MaxFactors {
		invitation = f.invite(root, alice)
		f.want("valid", f.register(invitation, factortest.NewKey()), nil)
		f.want("used", f.register(invitation, key), factor.ErrInvitation)
	}
	f.want("too many", errorOf(f.Invite(t.Context(), root, alice, time.Hour)), factor.ErrTooMany)
}

func TestNoFactorOutlivesARevocation(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	for name, end := range map[string]func() error{
		"revoke": func() error { return errorOf(f.registry.Revoke(ctx, alice)) },
		"reset":  func() error { return f.Reset(ctx, alice) },
		"remove": func() error {
			return errors.Join(f.Remove(ctx, alice, identity.MustName("totp")), f.Remove(ctx, alice, identity.MustName("security-key")))
		},
		"disable and enable": func() error {
			return errors.Join(errorOf(f.registry.SetState(ctx, alice, registry.Disabled)), errorOf(f.registry.SetState(ctx, alice, registry.Enabled)))
		},
	} {
		password, key, invitation := f.addApp(), f.addKey(), f.invite(root, alice)
		f.want(name, end(), nil)
		f.want(name+": the invitation", f.register(invitation, factortest.NewKey()), factor.ErrInvitation)
		f.want(name+": the app", f.enter(password, f.code(1)), factor.ErrRefused)
		f.invite(root, alice)
		f.want(name+": the key, after a new invitation", f.prove(f.sign(key)), factor.ErrRefused)
	}
}

func TestFindRevocations(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	f.addKey()
	f.addApp()
	f.invite(root, alice)
	var got []string
	err := f.db.View(ctx, func(earlier *kv.Tx) error {
		f.want("remove", f.Remove(ctx, alice, identity.MustName("totp")), nil)
		return f.db.View(ctx, func(later *kv.Tx) error {
			return factor.FindRevocations(earlier, later, func(object, _ string) { got = append(got, object) })
		})
	})
	if want := []string{"factor totp of operator:system/alice", "invitation of operator:system/alice"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func FuzzKeyResponse(fuzz *testing.F) {
	f := newFixture(fuzz)
	key := factortest.NewKey()
	key.ID = []byte("the same in every process")
	f.want("add a key", f.register(f.invite(root, alice), key), nil)
	nonce := f.sign(key).Nonce
	fuzz.Add(key.Sign([]byte("another challenge")))
	fuzz.Add([]byte{})
	fuzz.Add(key.Register(challenge.Enrolment("unknown")))
	fuzz.Fuzz(func(t *testing.T, response []byte) {
		want := factor.ErrRefused
		if len(response) == 0 {
			want = factor.ErrNoProof
		}
		if _, err := f.Prove(t.Context(), factor.Proof{Nonce: nonce, Assertion: response}, purpose); !errors.Is(err, want) {
			t.Errorf("Prove: %v", err)
		}
		if _, err := f.AddKey(t.Context(), "unknown", unnamed, response); !errors.Is(err, factor.ErrInvalid) && !errors.Is(err, factor.ErrInvitation) {
			t.Errorf("AddKey: %v", err)
		}
	})
}
