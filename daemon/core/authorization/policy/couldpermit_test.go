package policy_test

import (
	"testing"

	"warder/daemon/core/authorization/policy"
)

// A caller gets a lease only if some request with it could be permitted.
func TestCouldPermit(t *testing.T) {
	for _, c := range []struct {
		name, text string
		want       bool
	}{
		{"unconditional", `permit (principal == Workload::"trading/bot", action == Action::"credential.use", resource);`, true},
		{"with a condition", `permit (principal, action == Action::"credential.use", resource) when { context.class == "trade" && context has qty && context.qty < 5 };`, true},
		{"with an exception", `permit (principal, action == Action::"credential.use", resource) unless { context.class == "read" };`, true},
		{"with a forbid", `permit (principal, action == Action::"credential.use", resource); forbid (principal, action == Action::"credential.use", resource) when { context.class == "withdraw" };`, true},
		{"another credential", `permit (principal, action, resource == Credential::"trading/other");`, false},
		{"another principal", `permit (principal == Workload::"trading/other", action, resource);`, false},
		{"another action", `permit (principal, action == Action::"credential.sign", resource);`, false},
		{"only a forbid", `forbid (principal, action, resource);`, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			asked := sign(t, "trading/bot", "trading/main", nil)
			asked.Action, asked.Context = policy.CredentialUse, nil
			if got := compile(t, doc(t, "trading/p", c.text)).CouldPermit(asked); got != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

// A list decides for each credential only if a forbid could hide its labels.
func TestMayForbidIn(t *testing.T) {
	for text, want := range map[string]bool{
		`permit (principal, action, resource);`:                                                      false,
		`forbid (principal == Workload::"trading/other", action, resource);`:                         false,
		`forbid (principal, action == Action::"credential.sign", resource);`:                         false,
		`forbid (principal, action, resource);`:                                                      true,
		`forbid (principal, action, resource == Credential::"trading/other");`:                       true,
		`forbid (principal, action, resource is Credential) when { resource.name like "secret-*" };`: true,
		`permit (principal, action, resource) when { 9223372036854775807 + 1 > 0 };`:                 true,
	} {
		asked := sign(t, "trading/bot", "trading/main", nil)
		asked.Action, asked.Context = policy.CredentialRead, nil
		if got := compile(t, doc(t, "trading/p", text)).MayForbidIn(asked); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
