// SPDX-License-Identifier: Apache-2.0

package grant_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/cli/internal/grant"
)

// FuzzGrant checks that no name adds a statement, and that a stored grant is recognized.
func FuzzGrant(f *testing.F) {
	f.Add("group:shop/team", "editor", "shop", uint32(0))
	f.Add("workload:shop/"+strings.Repeat("a", 63), "deployer", "shop", uint32(1_900_000_000))
	f.Add("operator:system/a", "reader", `shop"); permit (principal, action, resource); //`, uint32(1))
	validName := regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	f.Fuzz(func(t *testing.T, whom, role, namespace string, seconds uint32) {
		_, _ = grant.Parse(whom, role)
		who, err := grant.ParseWho(whom, "shop")
		if err != nil {
			return
		}
		var end time.Time
		if seconds != 0 {
			end = time.Unix(int64(seconds), 0).UTC()
		}
		g, err := grant.New(who, grant.Role(role), namespace, end)
		if err != nil {
			return
		}
		if len(g.PolicyName) > 63 || !validName.MatchString(g.PolicyName) || strings.Count(g.Text, ";") != strings.Count(g.Text, "@id(") {
			t.Errorf("invalid grant %+v", g)
		}
		if seconds != 0 && strings.Count(g.Text, "@until(") != strings.Count(g.Text, ";") {
			t.Errorf("a permit does not end: %s", g.Text)
		}
		if parsed, isOne := grant.Parse(g.PolicyName, g.Text); !isOne || parsed != g {
			t.Errorf("parsed %+v as %+v", g, parsed)
		}
	})
}
