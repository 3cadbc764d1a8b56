package cli_test

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

var webRole = []vaultsource.Role{{Name: "web", Policies: []string{"p0", "p1"}, RoleID: "web", NeedsSecretID: true, MaxTTL: 3600}}

// accessOf names the policies p0, p1 and so on.
func accessOf(roles []vaultsource.Role, texts ...string) vaultsource.Access {
	access := vaultsource.Access{Mounts: []vaultsource.Tree{{Mount: "old", Version: 1}, {Mount: "secret", Version: 2}}, Roles: roles}
	access.Keys = []vaultsource.Key{
		{Mount: "transit", Name: "k", Type: "aes256-gcm96"}, {Mount: "transit", Name: "derived", Type: "aes256-gcm96", IsDerived: true},
	}
	for i, text := range texts {
		access.Policies = append(access.Policies, vaultsource.Policy{Name: fmt.Sprint("p", i), Text: text})
	}
	return access
}

// draft translates policies. Package internal/e2e/workloads compares drafts with a real Vault.
func draft(t *testing.T, roles []vaultsource.Role, texts ...string) (vaultdraft.Drafts, *policy.Set) {
	t.Helper()
	drafts := vaultdraft.Make(accessOf(roles, texts...), vaultdraft.Target{Namespace: "shop"})
	var stored []policy.Stored
	for file, text := range drafts.Files {
		if name, isPolicy := strings.CutSuffix(path.Base(file), ".cedar"); isPolicy {
			document := policy.Document{ID: identity.MustName(name), Namespace: identity.MustName("shop"), Text: text}
			if _, _, err := policy.NewReviewer(policy.Inventory{}).Check(document); err != nil {
				t.Fatalf("%v\n%.2000s", err, text)
			}
			stored = append(stored, policy.Stored{Document: document, IsForWorkloads: true, HasSecretChanges: true})
		}
	}
	set := policy.Compile(nil, stored)
	key := policy.Resource{Type: policy.Credential, Namespace: identity.MustName("shop"), Name: identity.MustName("binance")}
	if found := set.FindNarrowed([]policy.Resource{key}, nil); len(found) > 0 {
		t.Errorf("a draft covers an exchange's key: %.500v", found)
	}
	return drafts, set
}

// permits reports whether the members of the first count groups may read a secret, or list a path that ends with a slash.
func permits(set *policy.Set, count int, path string) bool {
	shop := identity.MustName("shop")
	request := policy.Request{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: shop, Name: shop}, Context: map[string]any{"vault_path": path},
		Action: policy.CredentialReveal, Resource: policy.Resource{Type: policy.Credential, Namespace: shop, Name: shop},
	}
	if strings.HasSuffix(path, "/") {
		request.Action, request.Resource = policy.CredentialRead, policy.Resource{Type: policy.Namespace, Namespace: shop}
	}
	for i := range count {
		request.Groups = append(request.Groups, identity.MustName(fmt.Sprint("vault-p", i)))
	}
	return set.Decide(request).Allow
}

// hcl turns "a/* read,list; b deny" into a policy.
func hcl(short string) (text string) {
	for rule := range strings.SplitSeq(short, "; ") {
		path, capabilities, _ := strings.Cut(rule, " ")
		text += fmt.Sprintf("path %q { capabilities = [\"%s\"] }\n", path, strings.ReplaceAll(capabilities, ",", `", "`))
	}
	return text
}

func TestDraftsPermitWhatVaultPermits(t *testing.T) {
	all := hcl("secret/* read")
	for _, test := range []struct {
		policies       []string
		paths, leftOut string // a path with ! is refused
	}{
		{[]string{hcl("secret/data/prod/* read,sudo")},
			"secret/prod/db secret/prod/eu/db !secret/prod-old/root !secret/prod !secret/prod/", `prod/\*": sudo, because`},
		{[]string{hcl("secret/prod/* read; old/prod/* read")}, "!secret/prod/db old/prod/db", `"secret/prod/\*": read, because`},
		{[]string{hcl("* read,list")}, "secret/a old/a old/ secret/a/ !other/a", "outside the key-value mounts"},
		{[]string{hcl("secret/data/+/db read")}, "secret/a/db !secret/a/b/db !secret/a/db/x", "^$"},
		{[]string{hcl("secret/data/+/db/* read")}, "secret/a/db/x/y !secret/a/b/db/x", "appears again"},
		{[]string{hcl("secret/data/+/* read")}, "secret/a/b secret/a/b/c !secret/a", "^$"},
		{[]string{hcl("secret/* read; secret/data/hr/* deny; secret/data/hr/open read")}, "secret/a !secret/hr/pay secret/hr/open", "^$"},
		{[]string{all, hcl("secret/data/hr/* update")}, "secret/a !secret/hr/pay", "^$"},
		{[]string{hcl("secret/data/hr/* read"), hcl("secret/* deny")}, "secret/hr/pay", "^$"},
		{[]string{all, hcl("secret/* deny")}, "!secret/a", "^$"},
		{[]string{all, hcl("secret/data/users/{{identity.entity.id}}/x deny")}, "secret/a !secret/users/ann/x", "might match"},
		{[]string{hcl("secret/data/{{identity.entity.id}}/* read")}, "!secret/ann/x", "template"},
		{[]string{all, `path "secret/*" { capabilities = ["read"], max_wrapping_ttl = "1m" }`}, "!secret/a", "cannot enforce max_wrapping_ttl"},
		{[]string{all, `path "secret/*" {`}, "!secret/a", "cannot parse"},
		{[]string{`{"path": {"old/a": {"policy": "read"}, "/old/b*c": {"capabilities": ["read"]}}}`}, "old/a old/a/ old/b*c !old/bc", "^$"},
		{[]string{hcl(`old/ü"\(*/+ read`)}, `old/ü"\(*/x !old/ü"\(y/x`, "^$"},
		{[]string{hcl("secret/metadata/* list; secret/metadata/hr deny")}, "secret/ secret/a/ !secret/hr/ secret/hr/x/ !secret/a", "^$"},
		{[]string{hcl("secret/* deny; secret/metadata/a/* list")}, "!secret/a/ secret/a/b/", "^$"},
		{[]string{hcl("transit/decrypt/sops update")}, "!secret/a", "names no secret"},
	} {
		drafts, set := draft(t, webRole, test.policies...)
		for word := range strings.FieldsSeq(test.paths) {
			if path, isRefused := strings.CutPrefix(word, "!"); permits(set, len(test.policies), path) == isRefused {
				t.Errorf("%q: want %s:\n%v", test.policies, word, drafts.Files)
			}
		}
		if got := strings.Join(drafts.LeftOut, "\n"); !regexp.MustCompile(test.leftOut).MatchString(got) {
			t.Errorf("%q: left out %q, want %q", test.policies, got, test.leftOut)
		}
	}
}

func TestLargeDraftsStayValidAndNeverPermitMore(t *testing.T) {
	texts, long := []string{hcl("old/* read")}, ""
	for i := range 30 {
		texts = append(texts, hcl(fmt.Sprintf("old/%d deny", i)))
	}
	drafts, set := draft(t, webRole, texts...)
	if !permits(set, 2, "old/1") || permits(set, 2, "old/0") || permits(set, 3, "old/1") || len(drafts.LeftOut) != 1 {
		t.Errorf("with many policies: %v", drafts)
	}
	for i := range 400 {
		long += hcl(fmt.Sprintf("secret/data/%d read; secret/metadata/m%[1]d read,list", i))
	}
	if drafts, set = draft(t, nil, long); !permits(set, 1, "secret/200") || permits(set, 1, "secret/399") || !strings.Contains(fmt.Sprint(drafts.LeftOut), `399": read: the draft would be too long`) {
		t.Errorf("with many rules, it leaves out %.500s", fmt.Sprint(drafts.LeftOut))
	}
}

func TestDraftsNameTheirLimits(t *testing.T) {
	repeat := func(count int, format string) string {
		var text strings.Builder
		for i := range count {
			fmt.Fprintf(&text, format, i)
		}
		return text.String()
	}
	for _, c := range []struct{ text, limit string }{
		{strings.Repeat(" ", 1<<20+1), "longer than 1 MiB"},
		{"a = " + strings.Repeat("[", 1<<20-4), "more than 16 deep"},
		{"a = " + strings.Repeat("[ \"]\", # ]\n", 100), "more than 16 deep"},
		{strings.Repeat("a {", 100), "more than 16 deep"},
		{strings.Repeat(`{"a":`, 100), "more than 16 deep"},
		{hcl("old/" + strings.Repeat("+/", 600) + " read"), "longer than 1024 bytes"},
		{repeat(2000, hcl("old/+/%[1]d read; old/%[1]d/* deny")), "more than 1 MiB of conditions"},
	} {
		drafts, set := draft(t, nil, c.text)
		if got := fmt.Sprint(drafts.LeftOut); !strings.Contains(got, c.limit) || permits(set, 1, "old/1999/1") {
			t.Fatalf("%.40q: want no permit, and %q in %.300s", c.text, c.limit, got)
		}
	}
	if _, set := draft(t, nil, "# "+strings.Repeat("[{", 20)+"\n"+hcl("old/a read")); !permits(set, 1, "old/a") {
		t.Error("brackets in a comment count as nested")
	}
}

func TestAppRolesWithSimilarNamesStayApart(t *testing.T) {
	drafts, _ := draft(t, []vaultsource.Role{{Name: "a-b", Policies: []string{"P0", "missing"}}, {Name: "a_b"}, {Mount: "other", Name: "a_b"}}, hcl("old/a read"))
	if got := fmt.Sprint(drafts.Files); strings.Count(got, "shop/workloads/a-b-") != 3 || strings.Count(got, "groups: [vault-p0]") != 1 {
		t.Error(got)
	}
}

func FuzzDraftsAreValid(f *testing.F) {
	f.Add(hcl("secret/+/a/* read,list; +/{{x}} deny"), `{"path": {"old/+": {"policy": "write"}}}`)
	f.Add(`path = 1`, `path "\777" "b" { capabilities = "read" }`)
	f.Fuzz(func(t *testing.T, first, second string) { draft(t, nil, first, second) })
}

func TestDraftsTakeOverNothing(t *testing.T) {
	web := &warderv1.Principal{Name: "web"}
	issuer := func(preset, roleID, workload string) []*warderv1.Issuer {
		settings := &warderv1.IssuerSettings{Preset: preset, RoleId: roleID, Identity: &warderv1.Principal{Name: workload}}
		return []*warderv1.Issuer{{Name: "web", Settings: settings}}
	}
	withLogin := vaultsource.Role{Name: "web", RoleID: "id", NeedsSecretID: true}
	for i, c := range []struct {
		role    vaultsource.Role
		groups  []string
		issuers []*warderv1.Issuer
		want    string
	}{
		{withLogin, nil, nil, "the workload web"},
		{withLogin, []string{"vault-p0", "frontend"}, nil, "the workload web"},
		{withLogin, []string{"vault-p0"}, nil, ""},
		{withLogin, []string{"frontend"}, issuer("approle", "id", "web"), ""},
		{withLogin, []string{"vault-p0"}, issuer("approle", "of-another-vault", "web"), "the issuer web"},
		{withLogin, []string{"vault-p0"}, issuer("approle", "id", "api"), "the issuer web"},
		{withLogin, []string{"vault-p0"}, issuer("github", "id", "web"), "the issuer web"},
		{vaultsource.Role{Name: "web"}, nil, issuer("github", "", "web"), ""},
		{vaultsource.Role{Name: "web", Policies: []string{"p0"}}, nil, nil, "the workload web"},
		{vaultsource.Role{Name: "api", Policies: []string{"p0"}}, nil, nil, ""},
	} {
		target := vaultdraft.Target{Namespace: "shop", Workloads: []*warderv1.Identity{{Principal: web, Groups: c.groups}}, Issuers: c.issuers}
		drafts := vaultdraft.Make(accessOf([]vaultsource.Role{c.role}, hcl("old/a read")), target)
		if got := strings.Join(drafts.Collisions, ", "); got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}
