package issuer_test

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const (
	audience = "https://warder.test"
	leeway   = 30 * time.Second
)

type claims = stubissuer.Claims

var (
	system = identity.MustName("system")
	bot    = identity.Principal{Kind: identity.Workload, Namespace: system, Name: identity.MustName("bot")}
	alice  = identity.Principal{Kind: identity.Operator, Namespace: system, Name: identity.MustName("alice")}
	bob    = identity.Principal{Kind: identity.Operator, Namespace: system, Name: identity.MustName("bob")}
)

// fixture is a store with a clock that only the test moves, and a stub issuer.
type fixture struct {
	*issuer.Store
	t           testing.TB
	db          *kv.DB
	registry    *registry.Registry
	stub        *stubissuer.Issuer
	key         crypto.Signer
	csr         []byte
	nanoseconds atomic.Int64
	keeps       func(subject string) bool // of the last call that has ended sessions
	endError    error                     // the result of ending sessions
}

func newFixture(t testing.TB) *fixture {
	f := &fixture{t: t, stub: stubissuer.New(t)}
	f.nanoseconds.Store(time.Now().Truncate(time.Second).UnixNano())
	f.db, _ = keystoretest.Open(t)
	f.key, f.csr = newCSR(t)
	f.registry = registry.New(f.db, f.now, nil)
	for _, p := range []identity.Principal{bot, alice, bob} {
		_, err := f.registry.Create(t.Context(), p, nil)
		wantError(t, err, nil)
	}
	f.restart("127.0.0.0/8")
	return f
}

func (f *fixture) restart(privateNetwork string) {
	f.Store = issuer.New(issuer.Config{
		DB: f.db, Sessions: f, Audience: audience, PrivateNetworks: []netip.Prefix{netip.MustParsePrefix(privateNetwork)}, Leeway: leeway, Clock: f.now,
		Network: memnet.Of(f.t),
	})
}

func (f *fixture) EndUnless(_ context.Context, _ string, keeps func(string) bool) error {
	f.keeps = keeps
	return f.endError
}

func (f *fixture) EndByIssuer(context.Context, identity.Principal, string) error { return f.endError }
func (f *fixture) now() time.Time                                                { return time.Unix(0, f.nanoseconds.Load()) }
func (f *fixture) advance(d time.Duration)                                       { f.nanoseconds.Add(int64(d)) }

// at returns a time relative to the clock, as a claim.
func (f *fixture) at(d time.Duration) int64 { return f.now().Add(d).Unix() }

// settings returns an issuer with a new name. Conditions are written as claim=value.
func (f *fixture) settings(preset issuer.Preset, conditions ...string) issuer.Issuer {
	i := issuer.Issuer{
		ID:     issuer.ID{Namespace: system, Name: identity.MustName(strings.ToLower(rand.Text()))},
		Preset: preset, URL: f.stub.URL, CA: f.stub.CA, Identity: bot, SingleUse: preset.SingleUse(),
	}
	if preset == issuer.OIDC {
		i.Identity, i.Audience = identity.Principal{}, audience
	}
	for _, condition := range conditions {
		claim, values, _ := strings.Cut(condition, "=")
		i.Conditions = append(i.Conditions, issuer.Condition{Claim: claim, Values: strings.Split(values, ",")})
	}
	return i
}

func (f *fixture) add(i issuer.Issuer) issuer.ID {
	f.t.Helper()
	_, err := f.Add(f.t.Context(), i)
	wantError(f.t, err, nil)
	return i.ID
}

func (f *fixture) invalid(i issuer.Issuer, message string) {
	f.t.Helper()
	if _, err := f.Add(f.t.Context(), i); !errors.Is(err, issuer.ErrInvalid) || !strings.Contains(err.Error(), message) {
		f.t.Errorf("add %s with %v: got %v; want %q", i.Preset, i.Conditions, err, message)
	}
}

// token returns a token for the subject "job" that is valid by the fixture's clock.
func (f *fixture) token(more ...claims) string {
	return f.stub.Token(audience, append([]claims{{"sub": "job", "iat": f.at(0), "nbf": f.at(0), "exp": f.at(time.Hour)}}, more...)...)
}

func (f *fixture) accepts(id issuer.ID, proof string) *issuer.Verified {
	f.t.Helper()
	verified, err := f.Verify(f.t.Context(), id, proof, f.csr)
	if err != nil {
		f.t.Fatalf("%v: %v", err, f.refusals(id))
	}
	return verified
}

// refuses checks that the caller gets the uniform error, and that operators get the cause.
func (f *fixture) refuses(id issuer.ID, proof, cause string) {
	f.t.Helper()
	f.advance(time.Nanosecond) // sorts this refusal first
	verified, err := f.Verify(f.t.Context(), id, proof, f.csr)
	want := issuer.ErrRefused
	if f.refusals(id) != nil && strings.Contains(f.refusals(id)[0].Cause, "cannot fetch") {
		want = issuer.ErrNoKeys
	}
	if verified != nil || err == nil || err.Error() != want.Error() {
		f.t.Errorf("got %v; want a refusal because of %q", err, cause)
	} else if got := f.refusals(id)[0].Cause; !strings.Contains(got, cause) {
		f.t.Errorf("got the cause %q; want %q", got, cause)
	}
}

// refusals returns nil for an unknown issuer.
func (f *fixture) refusals(id issuer.ID) []issuer.Refusal {
	registered, err := f.Get(context.Background(), id)
	if err != nil {
		return nil
	}
	return f.Refusals(registered)
}

func (f *fixture) redeem(v *issuer.Verified) error { return f.db.Update(f.t.Context(), v.Redeem) }

func newCSR(t testing.TB) (crypto.Signer, []byte) {
	_, key, err := ed25519.GenerateKey(nil)
	wantError(t, err, nil)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	wantError(t, err, nil)
	return key, csr
}

func wantError(t testing.TB, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v; want %v", got, want)
	}
}
