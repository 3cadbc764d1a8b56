package issuer_test

import (
	"crypto/x509"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
)

func TestAProofFromBeforeARevocationIsRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const own, cause = "spiffe://example.org/bot", "from before workload:system/bot was revoked"
		f, authority := newFixture(t), stubissuer.NewAuthority(t)
		add := func(preset issuer.Preset) issuer.ID {
			i := f.settings(preset, "sub="+own)
			i.URL, i.Keys = "spiffe://example.org", authority.Bundle(f.stub)
			return f.add(i)
		}
		tokens, certificates := add(issuer.SPIFFEJWT), add(issuer.SPIFFEX509)
		token := func(more claims) string { return f.token(claims{"sub": own}, more) }
		svid := func() string {
			return authority.SVID(own, f.key.Public(), func(c *x509.Certificate) { c.NotBefore = f.now() })
		}
		oldToken, oldSVID := token(nil), svid()
		for _, state := range []registry.State{registry.Disabled, registry.Enabled} {
			_, err := f.registry.SetState(t.Context(), bot, state)
			wantError(t, err, nil)
		}
		f.accepts(tokens, oldToken)

		ahead := token(claims{"iat": f.at(leeway)})
		f.accepts(tokens, ahead)
		_, err := f.registry.Revoke(t.Context(), bot)
		wantError(t, err, nil)
		f.advance(leeway + time.Second)
		f.refuses(tokens, ahead, cause)
		f.refuses(tokens, oldToken, cause)
		f.refuses(certificates, oldSVID, cause)
		_, err = f.VerifyToken(t.Context(), tokens, oldToken, registry.KeyHash{})
		wantError(t, err, issuer.ErrRefused)
		f.accepts(tokens, token(claims{"nbf": f.at(-time.Minute)}))
		f.accepts(tokens, token(claims{"iat": nil}))
		f.accepts(certificates, svid())
		f.refuses(tokens, token(claims{"iat": nil, "nbf": nil}), cause)
		f.advance(47 * time.Hour)
		f.accepts(tokens, token(claims{"iat": nil, "nbf": nil}))
	})
}
