package factor_test

import (
	"errors"
	"testing"
	"time"

	"warder/api/challenge"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/factor"
	"warder/daemon/signin/factor/factortest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

var (
	alice   = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("alice")}
	bob     = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("system"), Name: identity.MustName("bob")}
	root    = identity.Creator{Principal: registry.LocalSocketPrincipal()}
	secret  = []byte("12345678901234567890") // RFC 6238, appendix B
	purpose = challenge.SignIn([]byte("a public key"))
	unnamed identity.Name
)

// fixture is a store with the operators alice and bob. The test sets its clock.
type fixture struct {
	*factor.Store
	t        testing.TB
	db       *kv.DB
	registry *registry.Registry
	now      time.Time
}

func newFixture(t testing.TB) *fixture {
	db, log := keystoretest.Open(t)
	f := &fixture{t: t, db: db, now: time.Unix(1_000_000_020, 0)}
	clock := func() time.Time { return f.now }
	f.Store, f.registry = factor.New(db, log.Keys().Derive, clock), registry.New(db, clock, nil)
	for _, operator := range []identity.Principal{alice, bob} {
		f.want("create an operator", errorOf(f.registry.Create(t.Context(), operator, nil)), nil)
	}
	return f
}

func errorOf[T any](_ T, err error) error { return err }

func (f *fixture) want(what string, got, want error) {
	f.t.Helper()
	if !errors.Is(got, want) {
		f.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (f *fixture) wait(d time.Duration) { f.now = f.now.Add(d) }

func (f *fixture) invite(creator identity.Creator, operator identity.Principal) string {
	invitation, err := f.Invite(f.t.Context(), creator, operator, time.Hour)
	f.want("invite", err, nil)
	return invitation.Token
}

func (f *fixture) addApp() (password string) {
	_, password, err := f.AddApp(f.t.Context(), f.invite(root, alice), unnamed, secret, f.code(0))
	f.want("add an app", err, nil)
	return password
}

func (f *fixture) addKey() factortest.Key {
	key := factortest.NewKey()
	f.want("add a key", f.register(f.invite(root, alice), key), nil)
	return key
}

func (f *fixture) register(invitation string, key factortest.Key) error {
	return errorOf(f.AddKey(f.t.Context(), invitation, unnamed, key.Register(challenge.Enrolment(invitation))))
}

// code returns the code of a time step, counted from now.
func (f *fixture) code(step int) string {
	return factortest.Code(secret, f.now.Add(time.Duration(step)*30*time.Second))
}

func (f *fixture) sign(key factortest.Key) factor.Proof {
	f.wait(time.Nanosecond)
	nonce, err := f.Nonce()
	f.want("get a nonce", err, nil)
	return factor.Proof{Nonce: nonce, Assertion: key.Sign(purpose.Challenge(nonce))}
}

func (f *fixture) prove(proof factor.Proof) error {
	return errorOf(f.Prove(f.t.Context(), proof, purpose))
}

func (f *fixture) enter(password, code string) error {
	return f.prove(factor.Proof{Password: password, Code: code})
}
