package issuer_test

import (
	"slices"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
)

const address = "alice@work.example"

func (f *fixture) addProvider() issuer.ID {
	id := f.add(f.settings(issuer.OIDC))
	wantError(f.t, f.Link(f.t.Context(), id, address, alice), nil)
	return id
}

func (f *fixture) idToken(more claims) string {
	return f.token(claims{"email": address, "email_verified": true}, more)
}

func TestAccountHasOneSpellingAndOneOwner(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id := f.addProvider()
		wantError(t, f.Link(t.Context(), id, "Alice@work.example", bob), issuer.ErrLinked)
		wantError(t, f.Link(t.Context(), id, "bob@work.example", alice), issuer.ErrLinked)
		wantError(t, f.Link(t.Context(), id, "bot@work.example", bot), issuer.ErrInvalid)
		for _, variant := range []any{"Alice@work.example", address + " ", "alice@wor\u212a.example", address + "\x00", []string{address}, nil} {
			f.refuses(id, f.idToken(claims{"email": variant}), "")
		}
		for _, verified := range []any{false, "false", nil} {
			f.refuses(id, f.idToken(claims{"email_verified": verified}), "not verified")
		}
		wantError(t, f.redeem(f.accepts(id, f.idToken(nil))), nil)
		f.refuses(id, f.idToken(claims{"sub": "successor"}), "another subject")

		begun := f.accepts(id, f.idToken(nil))
		wantError(t, f.Unlink(t.Context(), id, alice), nil)
		wantError(t, f.Link(t.Context(), id, address, bob), nil)
		wantError(t, f.redeem(begun), issuer.ErrRefused)

		wantError(t, f.Remove(t.Context(), id), nil)
		replacement := f.settings(issuer.OIDC)
		replacement.ID = id
		f.refuses(f.add(replacement), f.idToken(nil), "not linked")
	})
}

func TestStolenIDTokenIsRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id, token := f.addProvider(), f.idToken(nil)
		f.refuses(id, f.idToken(claims{"nonce": "of the victim's key"}), "nonce")
		f.refuses(id, f.idToken(claims{"iat": f.at(-6 * time.Minute)}), "older")
		f.accepts(id, f.idToken(claims{"iat": f.at(-9 * time.Minute), "tid": "a tenant of Microsoft Entra ID"}))
		f.refuses(id, f.idToken(claims{"iat": f.at(-11 * time.Minute), "tid": "a tenant of Microsoft Entra ID"}), "older")
		f.refuses(id, f.idToken(claims{"azp": "other"}), "client")
		f.refuses(id, stubissuer.Sign(t, f.stub.Key(), map[jose.HeaderKey]any{"typ": "at+jwt"}, []byte("{}")), "not an ID token")
		_, err := f.VerifyToken(t.Context(), id, token, registry.KeyHash{})
		wantError(t, err, issuer.ErrRefused)
		wantError(t, f.redeem(f.accepts(id, token)), nil)
		f.key, f.csr = newCSR(t)
		f.refuses(id, token, "already used")
	})
}

// TestIDTokenWithoutAuthTimeIsNoRecentSignIn imitates the thief of an old browser cookie, who does not ask the provider for auth_time.
func TestIDTokenWithoutAuthTimeIsNoRecentSignIn(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		if got := f.accepts(f.addProvider(), f.idToken(claims{"auth_time": nil})).SignIn.Time; !got.IsZero() {
			t.Errorf("the sign-in has the time %v; want none", got)
		}
	})
}

func TestSecondFactorNeedsAuthTimeAndTwoFactors(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id, earlier := f.addProvider(), f.now().Add(-time.Hour)
		for _, c := range []struct {
			amr      []string
			authTime any
			want     time.Time
		}{
			{[]string{"mfa"}, earlier.Unix(), earlier},
			{[]string{"pwd", "otp"}, earlier.Unix(), earlier},
			{[]string{"mfa"}, f.at(leeway), f.now()},
			{[]string{"mfa"}, nil, time.Time{}},
			{[]string{"otp"}, earlier.Unix(), time.Time{}},
			{[]string{"pwd", "security-key"}, earlier.Unix(), time.Time{}},
		} {
			got := f.accepts(id, f.idToken(claims{"amr": c.amr, "auth_time": c.authTime})).SignIn
			if !got.SecondFactorTime.Equal(c.want) || !slices.Contains(got.Factors, c.amr[0]) || slices.Contains(got.Factors, "security-key") {
				t.Errorf("amr %v at %v: got %+v; want a second factor at %v", c.amr, c.authTime, got, c.want)
			}
		}
	})
}
