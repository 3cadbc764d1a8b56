package issuer_test

import (
	"io"
	"strings"
	"testing"

	"warder/daemon/core/authorization/token"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
)

func TestReplaceEndsOnlySessionsThatItMayNotAdmit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		for _, c := range []struct {
			before, after string
			isKept        bool
		}{
			{"sub=job", "sub=job,other", true}, {"sub=job,other", "sub=job", true}, {"sub=job,other", "sub=other", false},
			{"sub=job ref=a", "sub=job", true}, {"sub=job", "sub=job ref=a", false}, {"ref=a", "ref=a sub=j*", true},
			{"ref=ab*", "ref=a*", true}, {"ref=a*", "ref=ab*", false}, {"ref=a*", "ref=a", false}, {"ref=a", "env=a", false},
		} {
			next := f.settings(issuer.JWT, strings.Fields(c.after)...)
			next.ID, f.keeps = f.add(f.settings(issuer.JWT, strings.Fields(c.before)...)), nil
			_, err := f.Replace(t.Context(), next)
			if isKept := f.keeps == nil || f.keeps("job"); err != nil || isKept != c.isKept {
				t.Errorf("%+v: the session is kept: %t; %v", c, isKept, err)
			}
		}
		people := f.settings(issuer.OIDC)
		f.add(people)
		people.AccountClaim = "sub"
		_, err := f.Replace(t.Context(), people)
		wantError(t, err, issuer.ErrExists)
	})
}

func TestReplaceIsFinishedAfterAnInterruption(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		next := f.settings(issuer.JWT, "sub=job")
		verified := f.accepts(f.add(next), f.token())
		next.Audience, f.endError = "other", io.EOF
		if _, err := f.Replace(t.Context(), next); err == nil || f.redeem(verified) == nil {
			t.Errorf("got %v; want an error, and no session for a proof that the old settings have accepted", err)
		}
		_, err := f.Replace(t.Context(), next) // a repetition must not succeed while the sessions remain
		wantError(t, err, io.EOF)
		wantError(t, f.CheckOrigin(t.Context(), verified.Origin()), token.ErrRevoked)
		for _, isLeft := range []bool{true, false} {
			f.keeps, f.endError = nil, nil
			wantError(t, f.FinishChanges(t.Context()), nil)
			if hasEnded := f.keeps != nil && !f.keeps("job"); hasEnded != isLeft {
				t.Errorf("has ended the session: %t, want %t", hasEnded, isLeft)
			}
		}
	})
}
