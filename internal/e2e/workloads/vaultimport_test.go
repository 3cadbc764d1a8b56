//go:build e2e

package workloads_test

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// prepareImportedTrees imports both versions of the engine into one namespace, and returns the flags that the command prints.
func prepareImportedTrees(t *testing.T, vault *programs.Vault, cluster *testcluster.Cluster) (flags []string) {
	vault.Call(t, "POST", "sys/mounts/moved/kv", `{"type": "kv", "options": {"version": "2"}}`)
	vault.Call(t, "POST", "sys/mounts/moved/v1", `{"type": "kv"}`)
	const types = `{"n": 1.5, "big": 9007199254740993, "yes": true, "no": null, "list": [1, "a"], "map": {"a": {"b": 1}}, "text": "0123", "empty": "", "lines": "<ü>\n"}`
	for path, data := range map[string]string{
		"types": types, "a": `{"data": {"k": 1}, "metadata": {"version": 1}}`, "a/b": `{"k": 2}`, "a-b": `{"k": 3}`, "A_b": `{"k": 4}`, "data/metadata": `{"k": 5}`,
		"Team A/why?": `{"a b": 1, "a_b": 2, ".dockerconfigjson": "{}", "warder.vault": "x"}`, "100%/#1": `{"k": 6}`, "密码": `{"密码": "x"}`,
		strings.Repeat("long/", 20) + "x": `{"k": 7}`,
	} {
		path = (&url.URL{Path: path}).EscapedPath()
		vault.Call(t, "POST", "moved/kv/data/"+path, `{"data": `+data+`}`)
		vault.Call(t, "POST", "moved/v1/"+path, data)
	}
	vault.Call(t, "POST", "moved/kv/data/empty", `{"data": {}}`)
	vault.Call(t, "POST", "moved/kv/metadata/types", `{"custom_metadata": {"owner": "ann"}}`)
	for range 2 {
		vault.Call(t, "POST", "moved/kv/data/types", `{"data": `+types+`}`)
	}
	cluster.Env = programs.VaultEnv(t.TempDir(), vault.Address, vault.Token)
	for _, mount := range []string{"moved/kv", "moved/v1"} {
		_, printed, _ := strings.Cut(cluster.Run(t, "credential", "import", "--from-vault", mount, "--namespace", "shop", "--rename-collisions"), "agent secrets: ")
		flags = append(flags, strings.Fields(printed)...)
	}
	return flags
}

func TestImportNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	vault, cluster := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1})
	for _, path := range []string{"live", "deleted", "deleted", "destroyed", "destroyed", "hr/pay", "private", "a/b", "a-b"} {
		vault.Call(t, "POST", "secret/data/prod/"+path, `{"data": {"password": "s3cr3t"}}`)
	}
	vault.Call(t, "DELETE", "secret/data/prod/deleted", nil)
	vault.Call(t, "POST", "secret/destroy/prod/destroyed", `{"versions": [2]}`)
	for _, path := range []string{"only-metadata", "ending"} {
		vault.Call(t, "POST", "secret/metadata/prod/"+path, `{"delete_version_after": "240h"}`)
	}
	vault.Call(t, "POST", "secret/data/prod/ending", `{"data": {"password": "s3cr3t"}}`)
	vault.Call(t, "POST", "secret/data/prod/huge", fmt.Sprintf(`{"data": {"file": %q}}`, strings.Repeat("x", 1<<20-10)))
	permit := func(more string) { // sys/mounts is forbidden
		vault.Call(t, "PUT", "sys/policies/acl/mover", map[string]string{"policy": `path "secret/+/prod/*" { capabilities = ["read", "list"] }` + more})
	}
	permit(` path "secret/metadata/prod/hr*" { capabilities = ["deny"] } path "secret/data/prod/private" { capabilities = ["deny"] }`)
	token := vault.Call(t, "POST", "auth/token/create", `{"policies": ["mover"]}`)["auth"].(map[string]any)["client_token"].(string)
	cluster.Env = append(programs.VaultEnv(t.TempDir(), vault.Address, token), "VAULT_NAMESPACE=eu")
	run := func(flags string, succeeds bool, patterns ...string) {
		t.Helper()
		out, err := cluster.TryRun(strings.Fields("credential import --namespace shop --from-vault secret/prod " + flags)...)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(out) || succeeds != (err == nil) || strings.Contains(out, "s3cr3t") {
				t.Fatalf("with %q: want %q, and success %t:\n%s", flags, pattern, succeeds, out)
			}
		}
		t.Log(out)
	}
	run("", false, `prod/a-b +shop/prod-a-b +collide +the same name as secret/prod/a/b`, regexp.QuoteMeta(vault.Address)+", namespace eu", "ignores the namespace")
	run("--rename-collisions --dry-run", false, "4 new")
	run("--rename-collisions", false, "4 new, 0 updated, 0 unchanged, 6 left out", "4 equal, 0 different", `ending .* create +Vault deletes it at 2`,
		`deleted +- +gone +its current version, 2, is deleted`, `destroyed +- +gone +its current version, 2, is destroyed`, `only-metadata +- +gone +it has no version`,
		`hr/ +- +fail .*403`, `private +- +fail .*403`, `huge .* fail .*too large`)
	permit("")
	vault.Call(t, "DELETE", "secret/metadata/prod/huge", nil)
	vault.Call(t, "POST", "secret/data/prod/live", `{"data": {"password": "new"}}`)
	run("", true, "2 new, 1 updated, 3 unchanged, 3 left out", "6 equal, 0 different")
	run("", true, "0 new, 0 updated, 6 unchanged")
	cluster.Run(t, "credential", "rollback", "shop/prod-live")
	if got := cluster.Run(t, "credential", "show", "shop/prod-live", "--reveal", "--field", "password"); got != "s3cr3t" {
		t.Errorf("after the rollback, the password is %q", got)
	}
}
