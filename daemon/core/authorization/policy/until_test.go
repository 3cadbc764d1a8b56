// SPDX-License-Identifier: Apache-2.0

package policy_test

import (
	"testing"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

func TestOnlyEndedGrantsAreCleanedUp(t *testing.T) {
	limit := time.Date(2030, 6, 1, 0, 0, 0, 0, time.UTC)
	var stored []policy.Stored
	for name, g := range map[string]*grant.Grant{"ended": {End: limit.Add(-1)}, "later": {End: limit}, "permanent": {}, "handwritten": nil} {
		const text = `@until("2030-01-01T00:00:00Z") permit (principal, action, resource);`
		stored = append(stored, policy.Stored{Namespace: identity.MustName("shop"), ID: identity.MustName(name), Text: text, Grant: g})
	}
	if ended := policy.Compile(nil, stored).GrantsEndedBefore(limit); len(ended) != 1 || ended[0].ID.String() != "ended" {
		t.Errorf("got %v", ended)
	}
}
