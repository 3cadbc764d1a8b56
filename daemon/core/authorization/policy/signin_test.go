package policy_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// TestPoliciesReadEachFactOfASignIn uses one set for all requests, so that a fact that is missing from the cache key fails the test.
func TestPoliciesReadEachFactOfASignIn(t *testing.T) {
	set := compile(t, doc(t, "a/recent", `permit (principal, action, resource) when {
		principal.sign_in.method == "oidc" && principal.sign_in.issuer == "a/sso" && principal.sign_in.subject like "*@example.org" &&
		principal.sign_in.factors.contains("totp") && principal.sign_in.age <= 3600 && principal.sign_in.second_factor_age <= 60 };`))
	now := time.Now()
	valid := identity.SignIn{
		Method: "oidc", Issuer: "a/sso", Subject: "al@example.org", Factors: []string{"totp"}, Time: now.Add(-time.Hour), SecondFactorTime: now,
	}
	expect := func(signIn identity.SignIn, want bool) {
		t.Helper()
		r := sign(t, "a/bot", "a/binance", nil)
		r.SignIn = policy.SignInAt(signIn, now)
		if got := set.Decide(r); got.Allow != want || len(got.Errors) > 0 || set.PermitsEveryClass(r, []string{"trade"}) != want {
			t.Errorf("%+v: got %+v, want allow = %t", signIn, got, want)
		}
	}
	expect(valid, true)
	expect(identity.SignIn{}, false)
	for _, change := range []func(*identity.SignIn){
		func(s *identity.SignIn) { s.Method = "jwt" },
		func(s *identity.SignIn) { s.Issuer = "b/sso" },
		func(s *identity.SignIn) { s.Subject = "al@example.com" },
		func(s *identity.SignIn) { s.Factors = []string{"pwd"} },
		func(s *identity.SignIn) { s.Time = s.Time.Add(-time.Second) },
		func(s *identity.SignIn) { s.SecondFactorTime = time.Time{} },
	} {
		changed := valid
		change(&changed)
		expect(changed, false)
	}
}

// TestAnotherSignInIsAnEscalation checks that callers cannot avoid a condition by giving themselves a certificate or an issuer.
func TestAnotherSignInIsAnEscalation(t *testing.T) {
	set := compile(t, doc(t, "system/keys", `forbid (principal is Operator, action, resource) when { principal.sign_in.method == "totp" };`))
	alice, bot := subject(t, identity.Operator, "a/alice"), subject(t, identity.Workload, "a/bot")
	signedIn, withIssuer := alice, alice
	signedIn.SignIn.Method, withIssuer.AnySignIn = "totp", true
	for name, c := range map[string]struct {
		caller, target policy.Subject
		missing        int
	}{
		"a session gets a certificate":       {signedIn, alice, 1},
		"a certificate adds an issuer":       {alice, withIssuer, 1},
		"a certificate gets another one":     {alice, alice, 0},
		"the policy is not about the target": {signedIn, bot, 0},
	} {
		if got, _ := set.RightsBeyondCaller(c.caller, c.target); len(got) != c.missing {
			t.Errorf("%s: got %v, want %d policies", name, got, c.missing)
		}
	}
}

// TestWorkloadsKeyGivesAnOperatorAnotherSignIn covers the method oauth, which works with every registered key except an operator's.
func TestWorkloadsKeyGivesAnOperatorAnotherSignIn(t *testing.T) {
	set := compile(t, doc(t, "a/sso", `forbid (principal, action == Action::"credential.reveal", resource) when { principal.sign_in.method == "certificate" };`))
	for kind, want := range map[identity.Kind]int{identity.Operator: 0, identity.Workload: 1, identity.Device: 1} {
		if got, _ := set.RightsBeyondCaller(subject(t, identity.Operator, "a/alice"), subject(t, kind, "a/puppet")); len(got) != want {
			t.Errorf("%s: got %v, want %d policies", kind, got, want)
		}
	}
}

// An operator must not escape a requirement for operators by acting as a workload of the same namespace.
func TestRequirementForOneKindInANamespace(t *testing.T) {
	for scope, isAvoided := range map[string]bool{`is Operator in Namespace::"a"`: true, `is Workload in Namespace::"a"`: false, `in Namespace::"a"`: false} {
		set := compile(t, doc(t, "a/reveal", `permit (principal, action == Action::"credential.reveal", resource);
			@second_factor("5m") forbid (principal `+scope+`, action == Action::"credential.reveal", resource);`))
		if got := set.RequirementsAvoidedAs(subject(t, identity.Operator, "a/alice"), subject(t, identity.Workload, "a/bot")); got.IsZero() == isAvoided {
			t.Errorf("principal %s: the avoided requirements are %+v", scope, got)
		}
	}
}

func TestSignInsCannotLockOutAdministrators(t *testing.T) {
	db, _ := keystoretest.Open(t)
	s, ctx := policy.New(db, nil), t.Context()
	unguarded, one, two := twoAdministrators(t, db, nil)
	expect := func(what string, got, want error) {
		t.Helper()
		if !errors.Is(got, want) {
			t.Fatalf("%s: got %v, want %v", what, got, want)
		}
	}
	demand := func(method string) error {
		_, err := s.Put(ctx, doc(t, "system/method", `forbid (principal, action, resource) unless { principal.sign_in.method == "`+method+`" };`), nil)
		return err
	}
	revoked, err := unguarded.Revoke(ctx, two)
	expect("revoke", err, nil)
	expect("sign in", db.Update(ctx, func(tx *kv.Tx) error {
		return registry.RecordSignInTx(tx, two, revoked.Epoch, identity.SignIn{Method: "oidc", Time: time.Now()})
	}), nil)
	expect("exclude the last certificate", demand("oidc"), policy.ErrLastAdministrator)

	_, err = unguarded.Revoke(ctx, one) // as if the last certificate had expired
	expect("revoke", err, nil)
	expect("exclude the last sign-in", demand("security-key"), policy.ErrLastAdministrator)
	expect("demand the last sign-in", demand("oidc"), nil)
}
