package cli_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// roleOf returns the role web with the policy p0. settings has members of Vault's JSON for the role and for its mount.
func roleOf(t *testing.T, method, settings string) vaultsource.Role {
	t.Helper()
	role := vaultsource.Role{Mount: "auth/" + method, Name: "web", Policies: []string{"p0"}}
	role.Method = vaultsource.AuthMethod{Kind: method, Accessor: "acc"}
	defaults := map[string]string{
		"approle":    `{"role_id":"id","bind_secret_id":true}`,
		"jwt":        `{"bound_issuer":"https://ci","jwks_url":"https://ci/keys","bound_audiences":["vault"],"bound_claims":{}}`,
		"kubernetes": `{"issuer":"https://k8s","bound_service_account_names":["web"],"bound_service_account_namespaces":["shop"]}`,
	}
	for _, text := range []string{defaults[method], "{" + settings + "}"} {
		for _, into := range []any{&role, &role.Method} {
			if err := json.Unmarshal([]byte(text), into); err != nil {
				t.Fatal(err)
			}
		}
	}
	return role
}

// wantInDrafts checks patterns against all files, flags and reports. A pattern that begins with ! must not match.
func wantInDrafts(t *testing.T, drafts vaultdraft.Drafts, patterns ...string) {
	t.Helper()
	text := strings.Join(slices.Concat(drafts.Flags, drafts.Outdated), " ") + "\n"
	for _, name := range slices.Sorted(maps.Keys(drafts.Files)) {
		text += name + "\n" + drafts.Files[name]
	}
	for _, pattern := range patterns {
		if plain, isNegated := strings.CutPrefix(pattern, "!"); regexp.MustCompile(plain).MatchString(text) == isNegated {
			t.Errorf("want %s in:\n%s", pattern, text)
		}
	}
}

func TestRolesBecomeIssuersThatAdmitNoMore(t *testing.T) {
	const noLogin, sub = "!issuers/", `"bound_subject":"job",`
	const github = `"bound_issuer":"https://token.actions.githubusercontent.com",`
	for _, c := range [][]string{
		{"approle", `"token_ttl":1200,"token_max_ttl":3600`, "ttl: 20m\nmax_ttl: 1h\nno_child_tokens: true"},
		{"approle", `"token_ttl":1200,"token_explicit_max_ttl":600`, "\nttl: 10m", "!max_ttl"},
		{"approle", `"token_ttl":1200,"token_type":"batch"`, "\nttl: 20m", "!max_ttl"},
		{"approle", `"token_period":600`, "ttl: 10m\nperiodic: true", "!max_ttl"},
		{"approle", `"token_period":600,"token_explicit_max_ttl":600`, "periodic: true\nmax_ttl: 10m"},
		{"approle", ``, "ttl: 1d\nmax_ttl: 32d", "within 24 hours"},
		{"jwt", sub + `"token_period":600`, "!periodic: ", "renewals after 32d"},
		{"jwt", sub + `"default_role":"web"`, "single_use: false", `"sub", values: \["job"\]`, "--vault-default-role jwt=web"},
		{"jwt", `"bound_claims":{"ref":["a*","*b",7,true]},"bound_claims_type":"glob"`, `\["a\*", "7", "true"\]`, `the value "\*b"`},
		{"jwt", `"bound_claims":{"ref":"a*"},"bound_claims_type":"string"`, noLogin, "no value for the claim ref"},
		{"jwt", ``, noLogin, "admits every token"},
		{"jwt", sub + `"bound_audiences":[]`, noLogin, "no bound_audiences"},
		{"jwt", sub + `"bound_issuer":""`, noLogin, "--drafts-issuer jwt=URL"},
		{"jwt", sub + `"jwks_url":"http://ci/keys"`, noLogin, "HTTPS"},
		{"jwt", sub + `"token_bound_cidrs":["10.0.0.0/8"]`, noLogin, "10.0.0.0/8"},
		{"jwt", sub + `"role_type":"oidc"`, "!workloads/", "for people"},
		{"jwt", github + `"bound_claims":{"repository":"a/b"}`, noLogin, "repository_id"},
		{"jwt", github + `"bound_claims":{"repository_id":"7"}`, "preset: github-actions", `"ref", values: \["refs/\*"\]`},
		{"kubernetes", ``, `account: "system:serviceaccount:shop:web", audiences: \["https://k8s", `, "!identity:"},
		{"kubernetes", `"audience":"vault"`, `audiences: \["vault"\]`},
		{"kubernetes", `"bound_service_account_names":["a","b"]`, "workloads/web-a.yaml", "workloads/web-b.yaml", "issuers/web.yaml"},
		{"kubernetes", `"bound_service_account_names":["*"]`, "identity: workload:shop/web", `namespace", values: \["shop"\]`},
		{"kubernetes", `"bound_service_account_names":["a*","*b"]`, `name", values: \["a\*"\]`},
		{"kubernetes", `"bound_service_account_namespaces":["*"]`, noLogin, "must name their namespaces"},
		{"kubernetes", `"issuer":""`, noLogin, "--drafts-issuer kubernetes=URL"},
	} {
		drafts, _ := draft(t, []vaultsource.Role{roleOf(t, c[0], c[1])}, hcl("old/a read"))
		wantInDrafts(t, drafts, c[2:]...)
	}
	both := []vaultsource.Role{roleOf(t, "approle", ""), roleOf(t, "kubernetes", "")}
	drafts, _ := draft(t, both, hcl("old/a read; auth/token/* update"))
	wantInDrafts(t, drafts, "issuers/web.yaml\npreset: approle", "--vault-role kubernetes/web=kubernetes-web", "!no_child_tokens")
}

// decide asks about a drafted workload. target is a path in Vault, PATH@ENDPOINT, or TYPE:NAME.
func decide(drafts vaultdraft.Drafts, set *policy.Set, workload, action, target string) bool {
	shop := identity.MustName("shop")
	request := policy.Request{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: shop, Name: shop}, Action: policy.Action(action),
		Resource: policy.Resource{Type: policy.Credential, Namespace: shop, Name: shop}, Context: map[string]any{"vault_path": target},
		Loosens: new(false), Destroys: new(false),
	}
	if path, endpoint, isDeletion := strings.Cut(target, "@"); isDeletion {
		request.Context = map[string]any{"vault_path": path, "vault_endpoint": endpoint}
	}
	if kind, name, isObject := strings.Cut(target, ":"); isObject {
		request.Resource.Type, request.Resource.Name, request.Context = policy.ResourceType(kind), identity.MustName(name), nil
	}
	for _, group := range regexp.MustCompile(`vault-[a-z0-9-]+`).FindAllString(drafts.Files["shop/workloads/"+workload+".yaml"], -1) {
		request.Groups = append(request.Groups, identity.MustName(group))
	}
	return set.Decide(request).Allow
}

func TestDraftsOfWritesAndKeys(t *testing.T) {
	for _, c := range [][]string{ // two policies, and then requests; one with ! is refused
		{"secret/data/a/* create", "x read", "credential.write secret/a/x", "!credential.rotate secret/a/x", "!credential.write secret/b"},
		{"secret/* update", "secret/data/a read", "credential.rotate secret/b", "!credential.rotate secret/a", "!credential.write secret/b"},
		{"secret/data/a patch", "x read", "!credential.rotate secret/a"},
		{"secret/data/* delete; secret/metadata/a delete", "x read", "credential.delete secret/b@data", "!credential.delete secret/b@metadata"},
		{"secret/* update", "secret/destroy/a deny", "credential.delete secret/a@delete", "!credential.delete secret/a@destroy"},
		{"secret/data/* delete; old/a delete", "x read", "credential.delete old/a", "!credential.delete secret/a"},
		{"transit/encrypt/* update", "x read", "key.encrypt Key:k", "!key.decrypt Key:k", "!key.encrypt Key:derived"},
		{"transit/* update; transit/decrypt/k read", "transit/rewrap/+ deny", "key.encrypt Key:k", "!key.decrypt Key:k", "!key.rewrap Key:k"},
		{"transit/* update", "transit/decrypt/{{identity.entity.name}} deny", "key.encrypt Key:k", "!key.decrypt Key:k"},
		{"transit/datakey/plaintext/k update", "x read", "!key.encrypt Key:k"},
	} {
		drafts, set := draft(t, webRole, hcl(c[0]), hcl(c[1]))
		for _, line := range c[2:] {
			request, isRefused := strings.CutPrefix(line, "!")
			if action, target, _ := strings.Cut(request, " "); decide(drafts, set, "web", action, target) == isRefused {
				t.Errorf("%q: want %s:\n%v", c[:2], line, drafts.Files)
			}
		}
	}
}

func TestTemplatesGetEachWorkloadsValues(t *testing.T) {
	const namespace = "{{identity.entity.aliases.acc.metadata.service_account_namespace}}"
	rules := hcl("secret/data/" + namespace + "/* read; secret/data/a/" + namespace + " deny; " +
		"old/{{identity.entity.aliases.other.metadata.service_account_name}} read")
	drafts, set := draft(t, []vaultsource.Role{roleOf(t, "kubernetes", `"bound_service_account_namespaces":["a","b"]`)}, rules)
	for request, want := range map[[2]string]bool{
		{"web-a", "secret/a/x"}: true, {"web-a", "secret/b/x"}: false, {"web-b", "secret/b/x"}: true, {"web-a", "secret/a/a"}: false,
		{"web-a", "secret/a/b"}: true, {"web-a", "old/web"}: false,
	} {
		if decide(drafts, set, request[0], "credential.reveal", request[1]) != want {
			t.Errorf("%q: want %t:\n%v", request, want, drafts.Files)
		}
	}
	shared := roleOf(t, "kubernetes", `"bound_service_account_names":["*"],"bound_service_account_namespaces":["a","b"]`)
	drafts, _ = draft(t, []vaultsource.Role{shared}, rules)
	wantInDrafts(t, drafts, "!policies/", "because it is a template")
}

func TestDraftsKeepToTheImportedFolder(t *testing.T) {
	other := vaultsource.Role{Mount: "auth/approle", Name: "billing", Policies: []string{"p1"}}
	access := accessOf([]vaultsource.Role{roleOf(t, "approle", ""), other},
		hcl("secret/data/shop/* read; secret/data/shared/* read"), hcl("secret/data/billing/* read; secret/metadata/* list"))
	target := vaultdraft.Target{Namespace: "shop", Places: []string{"secret/shop/"}, Team: []string{"secret/shop/"}}
	wantInDrafts(t, vaultdraft.Make(access, target), "workloads/web.yaml", "!billing.yaml", "!vault-p1", "role/billing: all, because",
		`"secret/data/shared/\*": .*--from-vault secret/shared\n`, `!"secret/data/shop/\*"`)
	target.Places = append(target.Places, "secret/shared/")
	wantInDrafts(t, vaultdraft.Make(access, target), "!--from-vault")
	access.Policies[1].Text += hcl("secret/data/shared/* read")
	wantInDrafts(t, vaultdraft.Make(access, target), "!billing.yaml")
}

func TestRolesOfDatabasesAndCertificates(t *testing.T) {
	const create = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`
	access := accessOf(webRole, hcl("db/creds/* read; pki/issue/web update"))
	for name, statements := range map[string]string{
		"granted": create + `;` + "\n" + `GRANT app TO "{{name}}";`, "member": create + ` IN ROLE "App"`,
		"tables": create + `; GRANT SELECT ON t TO "{{name}}"`, "two": create + ` IN ROLE a; GRANT b TO "{{name}}"`,
		"narrowed": create + ` IN ROLE a; ALTER ROLE "{{name}}" SET default_transaction_read_only = on`,
	} {
		role := vaultsource.DatabaseRole{Mount: "db", Name: name, Database: "main", Statements: []string{statements}, TTL: 3600}
		access.DatabaseRoles = append(access.DatabaseRoles, role)
	}
	access.CertificateRoles = []vaultsource.CertificateRole{
		{Mount: "pki", Name: "web", Domains: []string{"shop.internal", "*.b"}, AllowsSubdomains: true, IsForServers: true, MaxTTL: 3600},
		{Mount: "pki", Name: "other", AllowsAnyName: true, IsForServers: true},
	}
	target := vaultdraft.Target{Namespace: "shop"}
	wantInDrafts(t, vaultdraft.Make(access, target), "!database-roles/", "!device-profiles/", "warder database put shop/main",
		"lacks the CA pki; draft again with --with-keys", "--vault-database db/creds/tables=shop/tables", "--vault-pki-role pki/web=shop/web")
	target.Databases = &warderv1.ListDatabasesResponse{Databases: []*warderv1.Database{{Name: "main"}}}
	target.CAs = &warderv1.ListDeviceCAsResponse{Cas: []*warderv1.DeviceCA{{Name: "pki", ForServices: true}}}
	wantInDrafts(t, vaultdraft.Make(access, target), "granted.yaml\ndatabase: \"main\"\nrole: \"app\"\nttl: 1h\nmax_ttl: 30d", `role: "App"`,
		"!(tables|two|narrowed|other).yaml", "database role put shop/tables", `dns: \["\*.shop.internal"\]`, "lifetime: 1h", "!networks")
}

func TestDraftsLeaveAKeyOfWardersOwnAlone(t *testing.T) {
	access := accessOf(webRole, hcl("transit/decrypt/k update"))
	for isImported, want := range map[bool]string{true: `Key::"shop/k"`, false: `Key::"shop/k-[0-9a-f]{8}"`} {
		key := &warderv1.Key{Name: "k", Versions: []*warderv1.KeyVersion{{Imported: isImported}}}
		wantInDrafts(t, vaultdraft.Make(access, vaultdraft.Target{Namespace: "shop", Keys: []*warderv1.Key{key}}), want)
	}
}

func TestDeletedAndRenamedRolesAreReported(t *testing.T) {
	target := vaultdraft.Target{Namespace: "shop", Policies: []*warderv1.Policy{{Name: "vault-p0"}, {Name: "vault-old"}, {Name: "own"}}}
	for name, group := range map[string]string{"web": "vault-p0", "former": "vault-p0", "deleted": "vault-p0", "own": "frontend"} {
		principal := &warderv1.Principal{Name: name}
		settings := &warderv1.IssuerSettings{Preset: "approle", RoleId: "id-" + name, Identity: principal}
		target.Workloads = append(target.Workloads, &warderv1.Identity{Principal: principal, Groups: []string{group}})
		target.Issuers = append(target.Issuers, &warderv1.Issuer{Name: name, Settings: settings})
	}
	renamed := roleOf(t, "approle", `"role_id":"id-former"`)
	renamed.Name = "new"
	access := accessOf([]vaultsource.Role{roleOf(t, "approle", `"role_id":"id-web"`), renamed}, hcl("old/a read"))
	want := []string{"disable workload:shop/deleted", "shop/former: its role_id is now that of .*role/new", "!workload shop/(web|own)"}
	wantInDrafts(t, vaultdraft.Make(access, target), append(want, "policy delete shop/vault-old", "!delete shop/(own|vault-p0)")...)
	wantInDrafts(t, vaultdraft.Drafts{Outdated: vaultdraft.FindOutdated(access, target)}, want...)
	access.LacksRoles = true
	if got := fmt.Sprint(vaultdraft.Make(access, target).Outdated, vaultdraft.FindOutdated(access, target)); got != "[] []" {
		t.Errorf("although Vault hides roles: %s", got)
	}
}
