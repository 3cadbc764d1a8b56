package issuer_test

import (
	"testing"
	"time"

	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/internal/version"
	"warder/keystore/kv"
)

const (
	apiServer  = "https://kubernetes.default.svc"
	botAccount = "system:serviceaccount:shop:bot"
)

func (f *fixture) finishUpgrade() {
	wantError(f.t, f.db.Update(f.t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }), nil)
}

func TestWhichTokensOfPodsAnEndpointAccepts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const year = 365 * 24 * time.Hour
		f, ctx := newFixture(t), t.Context()
		plain, listing := f.add(f.shared(issuer.Kubernetes)), f.add(f.shared(issuer.Kubernetes))
		wantError(t, f.Link(ctx, plain, botAccount, bot), nil)
		wantError(t, f.Link(ctx, listing, botAccount, bot, apiServer), upgrade.ErrFeatureOff)
		f.finishUpgrade()
		wantError(t, f.Link(ctx, listing, botAccount, bot, apiServer, "vault"), nil)
		extended := func(audience string, expires, warnAfter time.Duration) claims {
			return claims{"aud": audience, "exp": f.at(expires), "kubernetes.io": claims{"warnafter": f.at(warnAfter)}}
		}
		for name, c := range map[string]struct {
			id                 issuer.ID
			claims             claims
			atEndpoint, atNode bool
		}{
			"the issuer's audience":              {plain, nil, true, true},
			"a second audience":                  {plain, claims{"aud": []string{"vault://shop/ca", audience}}, true, false},
			"another audience":                   {plain, claims{"aud": apiServer}, false, false},
			"no audience":                        {plain, claims{"aud": nil}, false, false},
			"a default token for the issuer":     {plain, extended(audience, year, time.Hour), true, false},
			"one of the link's audiences":        {listing, claims{"aud": []string{"k3s", "vault"}}, true, false},
			"an audience that the link replaces": {listing, nil, false, true},
			"a default token":                    {listing, extended(apiServer, year, time.Hour), true, false},
			"warnafter has passed":               {listing, extended(apiServer, year, -leeway), false, false},
			"warnafter is far":                   {listing, extended(apiServer, year, 49*time.Hour), false, false},
			"warnafter after the expiry":         {listing, extended(apiServer, -leeway, time.Hour), false, false},
			"a year without warnafter":           {listing, claims{"aud": apiServer, "exp": f.at(year)}, false, false},
		} {
			proof := f.token(stubissuer.Kubernetes("shop", "bot"), c.claims)
			if _, err := f.VerifyWorkloadToken(ctx, c.id, proof, "", f.csr); (err == nil) != c.atEndpoint {
				t.Errorf("%s, at an endpoint: %v", name, err)
			}
			if _, err := f.Verify(ctx, c.id, proof, f.csr); (err == nil) != c.atNode {
				t.Errorf("%s, at a node: %v", name, err)
			}
		}
	})
}

func TestSettingsForAnEndpoint(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		with := func(preset issuer.Preset, settings issuer.AtEndpoint) issuer.Issuer {
			i := f.settings(preset, "sub=job")
			i.AtEndpoint = settings
			return i
		}
		f.invalid(with(issuer.JWT, issuer.AtEndpoint{IsPeriodic: true}), "only the preset approle")
		f.invalid(with(issuer.JWT, issuer.AtEndpoint{MaxTTL: time.Hour - time.Second}), "shorter than the ttl")
		f.invalid(with(issuer.OIDC, issuer.AtEndpoint{MaxTTL: 20 * time.Hour}), "does not serve the preset oidc")
		renewable := with(issuer.JWT, issuer.AtEndpoint{MaxTTL: time.Hour})
		_, err := f.Add(t.Context(), renewable)
		wantError(t, err, upgrade.ErrFeatureOff)
		f.finishUpgrade()
		f.add(renewable)

		renewable.AtEndpoint.MaxTTL, renewable.CA = 2*time.Hour, renewable.CA+"\n" // new keys alone need no replacement
		_, err = f.Add(t.Context(), renewable)
		wantError(t, err, issuer.ErrExists)
	})
}

// The fixture ends no sessions, as after an interrupted request.
func TestARenewalNeedsWhatHasAdmittedTheSession(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, ctx := newFixture(t), t.Context()
		f.finishUpgrade()
		renew := func(login *issuer.Login) error {
			return f.db.Update(ctx, func(tx *kv.Tx) error {
				_, err := f.RenewedEnd(tx, bot, login.SignIn, login.SecretID, 0)
				return err
			})
		}
		shared := f.shared(issuer.Kubernetes)
		shared.AtEndpoint.MaxTTL = 3 * time.Hour
		wantError(t, f.Link(ctx, f.add(shared), botAccount, bot), nil)
		pod, err := f.VerifyWorkloadToken(ctx, shared.ID, f.token(stubissuer.Kubernetes("shop", "bot")), "", f.csr)
		wantError(t, err, nil)
		role, err := f.Add(ctx, issuer.Issuer{
			ID: f.settings(issuer.AppRole).ID, Preset: issuer.AppRole, Identity: bot, AtEndpoint: issuer.AtEndpoint{IsPeriodic: true},
		})
		wantError(t, err, nil)
		secretID, err := f.AddSecretID(ctx, role, "secret", 0, alice)
		wantError(t, err, nil)
		program, err := f.VerifySecretID(ctx, role.ID.Namespace, role.ClientRoleID(), "secret")
		wantError(t, err, nil)

		f.advance(2 * time.Hour)
		wantError(t, renew(pod), nil)
		wantError(t, renew(program), nil)
		if all, err := f.SecretIDs(ctx, role.ID); err != nil || !all[0].Used.Equal(f.now()) {
			t.Errorf("a renewal does not count as a use of the secret ID: %v, %v", all, err)
		}

		lower := shared
		lower.AtEndpoint.MaxTTL = 2 * time.Hour
		_, err = f.Replace(ctx, lower)
		wantError(t, err, nil)
		wantError(t, renew(pod), issuer.ErrRefused)
		_, err = f.Replace(ctx, shared)
		wantError(t, err, nil)
		wantError(t, renew(pod), nil)
		wantError(t, f.Unlink(ctx, shared.ID, bot), nil)
		wantError(t, renew(pod), issuer.ErrRefused)

		wantError(t, f.RevokeSecretID(ctx, role.ID, secretID.Accessor), nil)
		wantError(t, renew(program), issuer.ErrRefused)
		_, err = f.AddSecretID(ctx, role, "secret", 0, alice)
		wantError(t, err, nil)
		wantError(t, renew(program), issuer.ErrRefused)
	})
}
