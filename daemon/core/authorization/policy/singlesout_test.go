// SPDX-License-Identifier: Apache-2.0

package policy_test

import (
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

func TestOnlyAForbidWithoutAnExceptionSinglesOut(t *testing.T) {
	shop := identity.MustName("shop")
	read := policy.Request{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: shop, Name: identity.MustName("web")},
		Action:    policy.CredentialReveal,
		Resource:  policy.Resource{Type: policy.Credential, Namespace: shop, Name: identity.MustName("db")},
	}
	for condition, want := range map[string]bool{
		`when { principal.name == "web" }`:                                   true,
		`unless { principal.name == "wbe" }`:                                 false,
		`when { principal.name != "wbe" }`:                                   false,
		`when { !(principal.name == "wbe") }`:                                false,
		`when { (principal.name == "wbe") == false }`:                        false,
		`when { if principal.name == "wbe" then context.loosens else true }`: false,
	} {
		text := `forbid (principal, action == Action::"credential.reveal", resource) ` + condition + ";"
		policies := policy.Compile(nil, []policy.Stored{{Namespace: shop, ID: identity.MustName("rule"), Text: text}})
		if len(policies.Decide(read).Policies) == 0 {
			t.Errorf("%s does not match", condition)
		}
		if got := policies.SinglesOut(read); got != want {
			t.Errorf("%s: got %t", condition, got)
		}
	}
}
