// SPDX-License-Identifier: Apache-2.0

package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

func TestOnlyAPersonsTimedRoleCrossesNamespaces(t *testing.T) {
	const until, who, which = `@until("2030-01-01T00:00:00Z")`, `== Operator::"people/fay"`, `in Namespace::"shop"`
	const valid = `@share("role") ` + until + ` permit (principal ` + who + `, action in [Action::"credential.read"], resource ` + which + ");"
	compile := func(namespace, text string) error {
		_, err := policy.CompileAll(policy.Document{Namespace: identity.MustName(namespace), ID: identity.MustName("p"), Text: text})
		return err
	}
	if err := compile("system", valid); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ namespace, old, changed string }{
		{"shop", "people/", "shop/"}, {"system", until, ""}, {"system", who, `in Group::"people/all"`}, {"system", which, "is Credential"},
		{"system", "]", `, Action::"policy.write"]`},
	} {
		text := strings.Replace(valid, c.old, c.changed, 1)
		if err := compile(c.namespace, text); !strings.Contains(fmt.Sprint(err), `@share("role")`) {
			t.Errorf("%s in %s: %v", text, c.namespace, err)
		}
	}
}
