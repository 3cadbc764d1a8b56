package issuer_test

import (
	"testing"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
)

func (f *fixture) shared(preset issuer.Preset) issuer.Issuer {
	i := f.settings(preset)
	i.Identity = identity.Principal{}
	return i
}

func TestLinkDecidesAboutAWorkloadsProofs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const subject = "system:serviceaccount:shop:bot"
		f, ctx := newFixture(t), t.Context()
		f.invalid(f.shared(issuer.GitHubActions), "repository_id") // a stranger can take the name in a subject

		id, proof := f.add(f.shared(issuer.Kubernetes)), f.token(stubissuer.Kubernetes("shop", "bot"))
		f.refuses(id, proof, "not linked")
		wantError(t, f.Link(ctx, id, subject, bot), nil)
		f.refuses(id, f.token(stubissuer.Kubernetes("shop", "bot2")), "not linked")
		verified := f.accepts(id, proof)
		wantError(t, f.CheckOrigin(ctx, verified.Origin()), nil)

		wantError(t, f.Unlink(ctx, id, bot), nil)
		wantError(t, f.redeem(verified), issuer.ErrRefused)
		wantError(t, f.CheckOrigin(ctx, verified.Origin()), token.ErrRevoked)
		wantError(t, f.Link(ctx, id, subject, bot), nil)
		wantError(t, f.CheckOrigin(ctx, verified.Origin()), token.ErrRevoked)
	})
}
