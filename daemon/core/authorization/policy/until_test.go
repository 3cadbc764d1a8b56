// SPDX-License-Identifier: Apache-2.0

package policy_test

import (
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

func TestOnlyEndedGrantsOfTheCommandsAreCleanedUp(t *testing.T) {
	const grant, permit = "// warder policy grant x\n", "permit (principal, action, resource);\n"
	const early, late = `@until("2030-01-01T00:00:00Z") ` + permit, `@until("2031-01-01T00:00:00Z") ` + permit
	var documents []policy.Document
	for name, text := range map[string]string{
		"ended": grant + early, "later": grant + early + late, "permanent": grant + early + permit, "handwritten": early,
	} {
		documents = append(documents, policy.Document{Namespace: identity.MustName("shop"), ID: identity.MustName(name), Text: text})
	}
	set, err := policy.CompileAll(documents...)
	if err != nil {
		t.Fatal(err)
	}
	if ended := set.GrantsEndedBefore(time.Date(2030, 6, 1, 0, 0, 0, 0, time.UTC)); len(ended) != 1 || ended[0].ID.String() != "ended" {
		t.Errorf("got %v", ended)
	}
}
