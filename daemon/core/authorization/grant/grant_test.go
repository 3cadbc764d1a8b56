// SPDX-License-Identifier: Apache-2.0

package grant_test

import (
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/base/identity"
)

// FuzzGrant checks that no argument adds a statement, and that only the unedited text converts back to the grant.
func FuzzGrant(f *testing.F) {
	f.Add("group:shop/team", "editor", "", "secret/shop/*", "", uint32(0))
	f.Add("operator:people/fay", "owner", "", "", "shop-", uint32(1_900_000_000))
	f.Add("workload:shop/"+strings.Repeat("a", 63), "deployer", "", "", "", uint32(1_900_000_000))
	f.Add("group:mail/"+strings.Repeat("b", 63), "reader", strings.Repeat("a", 39), "", "", uint32(0))
	f.Add("operator:system/a", "reader", "", `a" }; permit (principal, action, resource); //*`, "", uint32(1))
	f.Add("operator:system/a", "reader", "", "", `a" }; permit (principal, action, resource); //`, uint32(1))
	f.Add("operator:system/a", "reader", `a"); permit (principal, action, resource); //`, "", "", uint32(1))
	f.Fuzz(func(t *testing.T, whom, role, secret, path, prefix string, seconds uint32) {
		who, err := grant.ParseWho(whom)
		g := grant.Grant{Who: who, Role: grant.Role(role), Namespace: identity.MustName("shop"), Secret: secret, Path: path, Prefix: prefix}
		if seconds != 0 {
			g.End = time.Unix(int64(seconds), 0).UTC()
		}
		if err != nil || g.Check() != nil {
			return
		}
		if g.NeedsTeams(true) {
			g = g.ForTeams(identity.MappedGroups{{Namespace: g.Namespace, Name: who.Name}, {Namespace: g.Namespace, Name: g.Namespace}})
		}
		text, namespace, name := g.Text(), g.PolicyNamespace(), g.PolicyName()
		if strings.Count(text, ";") != strings.Count(text, "@id(") {
			t.Errorf("an argument adds a statement: %s", text)
		}
		if seconds != 0 && strings.Count(text, "@until(") != strings.Count(text, ";") {
			t.Errorf("a permit does not end: %s", text)
		}
		if converted := grant.FromText(namespace, name, text); converted == nil || *converted != g {
			t.Errorf("converted %+v to %+v", g, converted)
		}
		commented := "// reviewed\r\n\r\n" + strings.ReplaceAll(strings.ReplaceAll(text, ";", "; // why"), "\n", " \r\n\r\n")
		if converted := grant.FromText(namespace, name, commented); converted == nil || *converted != g {
			t.Errorf("comments and line ends turn %+v into %+v", g, converted)
		}
		other := identity.MustName("other")
		for _, wrong := range []*grant.Grant{
			grant.FromText(other, name, text), grant.FromText(namespace, other, text),
			grant.FromText(namespace, name, text+"permit (principal, action, resource);"),
			grant.FromText(namespace, name, text+"// a\rpermit (principal, action, resource);"),
			grant.FromText(namespace, name, strings.Replace(text, "@id", "// @id", 1)),
		} {
			if wrong != nil {
				t.Errorf("an edited or moved policy is the grant %+v", wrong)
			}
		}
		_, _ = g.Sample() // it must not panic
	})
}

func TestWhichPartsIncludeOthers(t *testing.T) {
	whole, path, prefix := grant.Part{}, grant.Part{Path: "secret/shop/*"}, grant.Part{Prefix: "shop-"}
	for _, c := range []struct {
		own, other grant.Part
		vaultPath  string
		want       bool
	}{
		{whole, whole, "", true}, {whole, path, "", true}, {whole, prefix, "", true}, {whole, grant.Part{Secret: "a"}, "", true},
		{path, whole, "", false}, {prefix, whole, "", false}, {path, prefix, "", false}, {prefix, path, "", false},
		{path, path, "", true}, {path, grant.Part{Path: "secret/shop/a/*"}, "", true},
		{path, grant.Part{Path: "secret/*"}, "", false}, {path, grant.Part{Path: "secret/shopping/*"}, "", false},
		{prefix, grant.Part{Prefix: "shop-a"}, "", true}, {prefix, grant.Part{Prefix: "shop"}, "", false},
		{prefix, grant.Part{Secret: "shop-a"}, "kv/a", true}, {prefix, grant.Part{Secret: "shop"}, "", false},
		{path, grant.Part{Secret: "a"}, "secret/shop/a", true}, {path, grant.Part{Secret: "shop-a"}, "", false},
	} {
		if got := c.own.Includes(c.other, c.vaultPath); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestWhichPartsAreNested(t *testing.T) {
	for _, c := range []struct {
		path, prefix string
		want         bool
	}{
		{"secret/shop/*", "shop-", true}, {"secret/shop/*", "shop-db", true}, {"secret/shop/eu/*", "shop", true},
		{"secret/*", "tax-", false}, {"secret/shop/*", "tax-", false}, {"secret/shop/*", "shopping-", false},
	} {
		path, prefix := grant.Part{Path: c.path}, grant.Part{Prefix: c.prefix}
		if path.IsNestedWith(prefix) != c.want || prefix.IsNestedWith(path) != c.want {
			t.Errorf("want %+v", c)
		}
	}
}

func TestWhichGrantsOutlastOthers(t *testing.T) {
	permanent, early, late := grant.Grant{}, grant.Grant{End: time.Unix(1, 0)}, grant.Grant{End: time.Unix(2, 0)}
	all := []grant.Grant{early, late, permanent}
	for i, a := range all {
		for j, b := range all {
			if got := a.Outlasts(b); got != (i > j) {
				t.Errorf("%v and %v: got %t", a.End, b.End, got)
			}
		}
	}
}
