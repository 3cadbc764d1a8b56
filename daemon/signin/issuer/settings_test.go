package issuer_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/signin/issuer"
	"warder/internal/testkit/memnet"
)

func (f *fixture) appRole() issuer.Issuer {
	role := f.settings(issuer.AppRole)
	role.URL, role.CA, role.SingleUse = "", "", false
	return role
}

func TestSettingsMustFitThePreset(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f, other := newFixture(t), identity.MustName("other")
		job := func() issuer.Issuer { return f.settings(issuer.JWT, "sub=job") }
		people := func() issuer.Issuer { return f.settings(issuer.OIDC) }
		svid := func() issuer.Issuer {
			i := f.settings(issuer.SPIFFEX509, "sub=spiffe://example.org/job")
			i.URL, i.KeysURL, i.SingleUse = "spiffe://example.org", f.stub.URL, false
			return i
		}
		for _, c := range []struct {
			valid   func() issuer.Issuer
			change  func(*issuer.Issuer)
			message string
		}{
			{job, func(i *issuer.Issuer) { i.RoleID = "web" }, "only the preset approle"},
			{job, func(i *issuer.Issuer) { i.Keys, i.KeysURL = "{}", f.stub.URL }, "either the keys or their address"},
			{job, func(i *issuer.Issuer) { i.URL = "" }, "URL is missing"},
			{job, func(i *issuer.Issuer) { i.AccountClaim = "email" }, "only the preset oidc"},
			{job, func(i *issuer.Issuer) { i.PublicClientSecret = "public" }, "only the preset oidc"},
			{people, func(i *issuer.Issuer) { i.ID.Namespace = other }, "belongs to the whole cluster"},
			{people, func(i *issuer.Issuer) { i.Identity = alice }, "has no identity"},
			{people, func(i *issuer.Issuer) { i.Audience = "" }, "client ID is missing"},
			{people, func(i *issuer.Issuer) { i.SingleUse = false }, "always single-use"},
			{people, func(i *issuer.Issuer) { i.AccountClaim = "name" }, "email, sub or oid"},
			{svid, func(i *issuer.Issuer) { i.URL = f.stub.URL }, "spiffe://TRUST-DOMAIN"},
			{svid, func(i *issuer.Issuer) { i.URL += "/path" }, "spiffe://TRUST-DOMAIN"},
			{svid, func(i *issuer.Issuer) { i.KeysURL = "" }, "bundle"},
			{svid, func(i *issuer.Issuer) { i.Audience = audience }, "no audience"},
			{svid, func(i *issuer.Issuer) { i.SingleUse = true }, "cannot be single-use"},
			{f.appRole, func(i *issuer.Issuer) { i.URL = f.stub.URL }, "has only an identity"},
			{f.appRole, func(i *issuer.Issuer) { i.Conditions = job().Conditions }, "has only an identity"},
			{f.appRole, func(i *issuer.Issuer) { i.SingleUse = true }, "has only an identity"},
			{f.appRole, func(i *issuer.Issuer) { i.Identity = alice }, "needs a workload"},
			{f.appRole, func(i *issuer.Issuer) { i.ID.Namespace = other }, "identity's namespace"},
			{f.appRole, func(i *issuer.Issuer) { i.RoleID = "a\nb" }, "printable"},
		} {
			settings := c.valid()
			c.change(&settings)
			f.invalid(settings, c.message)
		}
	})
}

func TestSecretIDWorksOnlyWhileItsRoleAndIdentityDo(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		role, err := f.Get(t.Context(), f.add(f.appRole()))
		wantError(t, err, nil)
		add := func(secret string, ttl time.Duration) error {
			_, err := f.AddSecretID(t.Context(), role, secret, ttl, alice)
			return err
		}
		wantLogin := func(roleID, secret string, want bool) {
			t.Helper()
			login, err := f.VerifySecretID(t.Context(), system, roleID, secret)
			if (err == nil) != want || (want && login.Identity.Principal != bot) {
				t.Fatalf("%s: got %+v, %v", secret, login, err)
			}
		}
		wantError(t, add("hourly", time.Hour), nil)
		wantError(t, add("lasting", 0), nil)
		if add("hourly", 0) == nil {
			t.Error("a second secret ID has the same secret, and outlives the first")
		}
		wantLogin("another role", "hourly", false)
		f.advance(time.Hour - time.Second)
		wantLogin(role.ClientRoleID(), "hourly", true)
		f.advance(2 * time.Second)
		wantLogin(role.ClientRoleID(), "hourly", false)

		begun, err := f.VerifySecretID(t.Context(), system, role.ClientRoleID(), "lasting")
		wantError(t, err, nil)
		wantError(t, f.Remove(t.Context(), role.ID), nil)
		if f.db.Update(t.Context(), begun.Redeem) == nil {
			t.Error("a login that began before the removal has ended well")
		}
		successor := f.appRole()
		successor.ID = role.ID
		f.add(successor)
		wantLogin(role.ClientRoleID(), "lasting", false)
		if add("late", 0) == nil {
			t.Error("a secret ID for the removed role was stored for its successor")
		}
	})
}

func TestLoginAtAnEndpointNamesItsOwnRole(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		id := f.add(f.settings(issuer.JWT, "sub=job"))
		for role, passes := range map[string]bool{"": true, "bot": true, id.Name.String(): true, "alice": false} {
			if _, err := f.VerifyWorkloadToken(t.Context(), id, f.token(), role, f.csr); (err == nil) != passes {
				t.Errorf("role %q: got %v", role, err)
			}
		}
		forDevice := f.settings(issuer.JWT, "sub=job")
		forDevice.Identity.Kind = identity.Device
		_, err := f.registry.Create(t.Context(), forDevice.Identity, nil)
		wantError(t, err, nil)
		_, err = f.VerifyWorkloadToken(t.Context(), f.add(forDevice), f.token(), "", f.csr)
		wantError(t, err, issuer.ErrRefused)
		if cause := f.refusals(forDevice.ID)[0].Cause; !strings.Contains(cause, "no workload") {
			t.Errorf("a device is refused because %s", cause)
		}
	})
}
