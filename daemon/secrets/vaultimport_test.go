package secrets_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// fakeVault has version 2 of the key-value engine at teams/kv. Package internal/e2e/workloads has the tests with a real one.
type fakeVault struct {
	mu      sync.Mutex
	secrets map[string]string // path -> data, "deleted" or "refused"; a folder can be refused too
	busy    bool              // the next request meets a rate limit
	onRead  func()
	writes  map[string]int    // path -> the number of versions after the seventh
	others  map[string]string // a whole path outside the mount -> its data
}

func (v *fakeVault) set(path, data string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.writes == nil {
		v.writes = map[string]int{}
	}
	v.writes[path]++
	if v.secrets[path] = data; data == "" {
		delete(v.secrets, path)
	}
}

func (v *fakeVault) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	v.mu.Lock()
	defer v.mu.Unlock()
	endpoint, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/teams/kv/"), "/")
	var keys []string
	for known := range v.secrets {
		if rest, isBelow := strings.CutPrefix(known, path); isBelow && rest != "" {
			keys = append(keys, strings.SplitAfter(rest, "/")[0])
		}
	}
	switch data := v.secrets[path]; {
	case v.busy:
		v.busy = false
		http.Error(w, `{"errors":["rate limit quota exceeded"]}`, http.StatusTooManyRequests)
	case r.Header.Get("X-Vault-Token") != "root" || r.Header.Get("X-Vault-Namespace") != "eu" || data == "refused":
		http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
	case v.others[r.URL.Path] != "":
		fmt.Fprintf(w, `{"data":%s}`, v.others[r.URL.Path])
	case strings.HasPrefix(r.URL.Path, "/v1/sys/internal/ui/mounts/teams/kv"):
		fmt.Fprint(w, `{"data":{"path":"teams/kv/","type":"kv","options":{"version":"2"}}}`)
	case endpoint == "metadata" && len(keys) > 0:
		json.NewEncoder(w).Encode(map[string]any{"data": map[string]any{"keys": keys}})
	case data == "deleted":
		http.Error(w, `{"data":{"data":null,"metadata":{"version":2,"deletion_time":"2020-01-01T00:00:00Z"}}}`, http.StatusNotFound)
	case endpoint == "data" && data != "":
		fmt.Fprintf(w, `{"data":{"data":%s,"metadata":{"version":%d}}}`, data, 7+v.writes[path])
		if v.onRead != nil {
			v.onRead()
		}
	default:
		http.Error(w, `{"errors":[]}`, http.StatusNotFound)
	}
}

// startFakeVault returns the function that imports from it, and checks the exit code and the output. It sets OpenBao's variables.
func (f programFixture) startFakeVault(v *fakeVault) func(flags string, wantCode int, patterns ...string) {
	server := memnet.NewServer(f.T, v)
	f.WriteFile(".vault-token", []byte("root\n"))
	variables := map[string]string{"HOME": f.Dir, "BAO_ADDR": server.URL, "BAO_NAMESPACE": "eu"}
	return func(flags string, wantCode int, patterns ...string) {
		f.T.Helper()
		var out testnode.LockedBuffer
		code := cli.Run(f.T.Context(), cli.Env{
			Network: memnet.Of(f.T),
			Args:    strings.Fields("credential import --timeout 1m --namespace shop --from-vault " + flags),
			Stdout:  &out, Stderr: &out, Getenv: func(name string) string { return variables[name] },
		})
		f.Match(flags, fmt.Sprintf("%sexit code %d", &out, code), append(patterns, fmt.Sprintf("exit code %d$", wantCode), "!s3cr3t"))
	}
}

func TestImportFromVault(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		vault := &fakeVault{busy: true, secrets: map[string]string{
			"a": `{}`, "a/b": `{"k":"s3cr3t"}`, "A_b": `{"k":2}`, "app": `{"k":3}`, "Why? not/db": `{"port":5432,".key":"s3cr3t"}`, "old": "deleted", "hr/": "refused",
		}}
		run := f.startFakeVault(vault)
		run("teams/kv", 2, `A_b +shop/a-b +collide +the same name as teams/kv/a/b`, `app +shop/app +collide +the same name as an existing`, "nothing was stored")
		run("teams/kv --rename-collisions --dry-run", 2, `5 new`, "dry run", ", namespace eu")
		f.Warder("credential list --namespace shop", "!why")
		run("teams/kv --rename-collisions", 2, `hr/ +- +fail .*403: permission denied`, `old +- +gone +its current version, 2, is deleted`, `"\.key" is the field key`,
			"5 equal, 0 different", "--vault-mount teams/kv=kv-v2 --vault-path teams/kv/=shop")
		vault.set("hr/", "")
		run("teams/kv", 0, "0 new, 0 updated, 5 unchanged")
		run("teams/kv/none", 1, "has no secret at")
		run("other", 2, "shows no mount")

		vault.others = map[string]string{
			"/v1/sys/internal/ui/mounts":       `{"auth":{"approle/":{"type":"approle"}}}`,
			"/v1/sys/policies/acl":             `{"keys":["root"]}`,
			"/v1/auth/approle/role":            `{"keys":["ci"]}`,
			"/v1/auth/approle/role/ci":         `{"bind_secret_id":true}`,
			"/v1/auth/approle/role/ci/role-id": `{"role_id":"ci-at-vault"}`,
		}
		f.Warder("identity create workload:shop/ci")
		run("teams/kv --drafts "+f.Dir+"/drafts", 2, "nothing was stored.*the workload ci", "--drafts-prefix")
		run("teams/kv --drafts-prefix vault- --drafts "+f.Dir+"/drafts", 0, "Drafted AppRoles: 1")
		f.Warder("apply $DIR/drafts --yes --accept-risks", "vault-ci")
		run("teams/kv --drafts-prefix vault- --drafts "+f.Dir+"/again", 0, "!outdated")

		f.set("update shop/a", "k", "mine")
		vault.set("a", `{"k":"theirs"}`)
		vault.set("app", `{"k":4}`)
		vault.set("A_b", "")
		run("teams/kv", 2, `shop/a +conflict +it was changed in Warder`, `A_b +shop/a-b-\w{8} +gone +Vault no longer has it`)
		run("teams/kv/app --format json", 0, `"action": "update"`, `"equal": 1`, `"teams/kv/app=shop/app-\w{8}"`)
		vault.set("app", `{"k":5}`)
		run("teams/kv --existing skip", 0, `shop/a +skip +it was changed in Warder`, `shop/app-\w{8} +update`, "3 equal")
		vault.mu.Lock()
		vault.onRead = func() { vault.secrets["a/b"] = fmt.Sprintf(`{"k":%d}`, len(vault.secrets["a/b"])*1000) }
		vault.mu.Unlock()
		run("teams/kv/a/ --existing replace", 2, "different: teams/kv/a/b")
	})
}

func TestImportKeepsWhatOnlyWarderHasChanged(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		vault := &fakeVault{secrets: map[string]string{"a": `{"k":1}`, "b": `{"k":1}`, "c": `{"k":1}`}}
		run := f.startFakeVault(vault)
		run("teams/kv", 0)
		vault.set("b", `{"k":2}`)
		run("teams/kv", 0, "1 updated")
		f.set("update shop/a --grace 0s", "k", "mine")
		f.Warder("credential rollback shop/b")
		f.set("update shop/c", "k", "mine")
		vault.set("c", `{"k":1}`) // only the values show that it is unchanged, as in version 1 of the engine
		f.set("put shop/d --profile static --vault-path teams/kv/d --vault-mount teams/kv", "k", "mine")
		run("teams/kv", 0, `shop/a +keep`, `shop/b +keep`, `shop/c +keep`, "0 updated", "!shop/d")
		f.Warder("credential rollback shop/c") // now it has the imported fields again
		vault.set("c", `{"k":2}`)
		vault.set("a", `{"k":2}`)
		vault.set("d", `{"k":2}`)
		run("teams/kv", 2, `shop/a +conflict`, `shop/c +update`, `shop/d +conflict +the credential was not imported`)
		run("teams/kv --existing replace", 0, "4 updated", "4 equal")
	})
}

func TestImportedSecretsComeBackThroughTheAgent(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.startFakeVault(&fakeVault{secrets: map[string]string{"prod/My DB": `{"port":5432,".key":"s3cr3t","tags":["a"]}`, "prod/hidden": `{}`, "test/db": `{}`}})("teams/kv", 0)
		f.Pipe(`permit (principal is Workload, action == Action::"credential.read", resource);
		forbid (principal is Workload, action == Action::"credential.reveal", resource == Credential::"shop/prod-hidden");`, "policy put shop/list -")
		exec := f.start("exec --env-from prod-my-db -- env")
		exec.expectEnd(0, "")
		f.Match("exec", exec.stdout.String(), []string{"(?m)^port=5432$", "!warder_vault"})
		f.Warder("credential export shop/prod-my-db --type env", "port=5432", "!warder")

		f.set("rotate shop/prod-my-db --replace", "port", "5433")
		f.Warder("credential rollback shop/prod-my-db", `active version +3`)
		f.Fails("credential rollback shop/test-db", "no earlier version")
		var shown struct {
			Credential struct {
				Versions []struct{ RetiredAt, DestroyAt time.Time }
			}
		}
		testnode.FailOn(t, json.Unmarshal([]byte(f.Warder("credential show shop/prod-my-db --format json")), &shown))
		if first := shown.Credential.Versions[0]; first.DestroyAt.Sub(first.RetiredAt) != 30*24*time.Hour {
			t.Errorf("the imported version is not kept for 30 days: %v", first)
		}

		expect := f.startVaultAgent("teams/kv/prod/")
		const put = "put shop/prod-new --profile static --field a=@$DIR/token --vault-path "
		f.Fails("credential "+put+"teams/kv/prod/new", "shop/kv-prod-new", "--vault-mount")
		f.Fails("credential "+put+"teams/kv/prod/new --vault-mount other", "invalid --vault-path")
		f.Fails("credential "+put+"teams/kv/prod/ --vault-mount teams/kv", "invalid --vault-path")
		f.Fails("credential "+put+"teams/kv/prod/new --profile binance", "--profile static")
		f.Fails("credential "+put+"teams/kv/prod/new --vault-mount teams/kv --field warder.vault=@$DIR/token", "warder.vault")
		f.set("put shop/prod-new --profile static --vault-path teams/kv/prod/New --vault-mount teams/kv", "k", "v")
		f.set("put shop/prod-plain --profile static", "k", "v")
		for path, want := range map[string]string{
			"data/prod/New": `^200 .*"data":{"k":"v"},"metadata":{"created_time":"2.*"version":1`, "data/prod/plain": "^404",
			"data/prod/My%20DB":           `^200 .*"data":{"\.key":"s3cr3t","port":5432,"tags":\["a"\]}.*"created_time":"2.*"version":9`,
			"data/prod/My%20DB?version=8": `^200 .*"data":{"port":5433}`,
			"metadata/prod/My%20DB":       `^200 .*"versions":{"7":.*"8":.*"9":`,
			"metadata?list=true":          `^200 .*"keys":\["prod/"\]`,
			"metadata/prod?list=true":     `^200 .*"keys":\["My DB","New","hidden"\]`,
			"data/prod/hidden":            "^403", "data/prod/my-db": "^404", "data/test/db": "^404",
		} {
			expect(path, want)
		}
	})
}

// startVaultAgent serves a folder of teams/kv as the workload, and returns a function that checks the answer for a path below that mount.
func (f programFixture) startVaultAgent(folder string) func(path, want string) {
	ask, _ := f.startVaultAgentWith(folder, "")
	return ask
}

func (f programFixture) startVaultAgentWith(folder, flags string) (ask func(path, want string), stop func()) {
	p := f.start("agent secrets --vault-mount teams/kv=kv-v2 --vault-path " + folder + "=shop --vault-token-file $DIR/token" +
		" --vault-listen 127.0.0.1:0" + flags)
	stop = func() { p.stop(); p.expectEnd(0, "") }
	f.T.Cleanup(stop)
	p.await(&p.stderr, `it serves `+folder+`\*`)
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(p.stderr.String()[strings.Index(p.stderr.String(), "Vault's API"):])
	return func(path, want string) {
		f.T.Helper()
		request, err := http.NewRequestWithContext(f.T.Context(), http.MethodGet, "http://"+address+"/v1/teams/kv/"+path, nil)
		f.Check(err)
		request.Header.Set("Authorization", "Bearer "+f.ReadFile("token"))
		response, err := memnet.Client(f.T).Do(request)
		f.Check(err)
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		f.Match(path, fmt.Sprint(response.StatusCode, " ", string(body)), []string{want})
	}, stop
}

func TestADeletedSecretStaysDeletedAfterAnImport(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		run := f.startFakeVault(&fakeVault{secrets: map[string]string{"a/b": `{"k":1}`, "c": `{"k":1}`, "app": `{"k":1}`}})
		f.Warder("credential delete shop/app --yes") // it was not from Vault, so its name is free
		run("teams/kv", 0, "3 new")
		f.Warder("credential delete shop/a-b --yes")
		f.Warder("credential delete shop/c --yes")
		for _, flags := range []string{"", " --existing skip --rename-collisions"} {
			run("teams/kv"+flags, 0, `kv/a/b +- +deleted +it was deleted in Warder`, `kv/c +- +deleted`, "0 new, 0 updated, 1 unchanged, 2 left out", "0 different")
		}
		f.Warder("credential list --namespace shop", "!a-b")
		run("teams/kv/a/b --existing replace", 0, "1 new")
		run("teams/kv", 0, "2 unchanged, 1 left out")
		run("teams/kv --existing replace", 0, `shop/c +create`)
	})
}

func TestAPolicyNamesAFolderOfVault(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		long := "prod/ü" + strings.Repeat("x", 200) // the audit log stores neither as it is
		f.startFakeVault(&fakeVault{secrets: map[string]string{
			"prod/db": `{"k":"s3cr3t"}`, "prod/eu/db": `{"k":1}`, long: `{"k":1}`, "prod-old/root": `{"k":"s3cr3t"}`,
		}})("teams/kv", 0)
		f.Pipe(`permit (principal is Workload, action == Action::"token.issue", resource);
		permit (principal is Workload, action in [Action::"credential.reveal", Action::"credential.read"], resource)
		when { context.vault_path like "teams/kv/prod/*" };`, "policy put shop/web -")
		expect := f.startVaultAgent("teams/kv/")
		for path, want := range map[string]string{
			"data/prod/db": "^200 .*s3cr3t", "data/prod/eu/db": "^200", "data/" + long: "^200", "metadata/prod/db": `^200 .*"warnings":null`,
			"data/prod-old/root": "^403", "data/prod/old-root": "^404", "data/prod/missing": "^404", "data/missing": "^403",
			"metadata/prod?list=true": `^200 .*"keys":\["db","eu/","üx+"\]`, "metadata/prod/none?list=true": "^404",
			"metadata?list=true": "^403", "metadata/prod-old?list=true": "^403",
		} {
			expect(path, want)
		}
		f.start("credential show prod-db --reveal").expectEnd(0, "")
		for _, command := range []string{"credential show prod-old-root --reveal", "credential show app --reveal", "credential list"} {
			f.start(command).expectEnd(2, "")
		}

		// Whoever may only rotate a secret cannot move it to where they may read it.
		f.WriteFile("origin", []byte(`{"mount":"teams/kv","path":"prod/old-root"}`))
		for _, change := range []string{"prod-old-root --field warder.vault=@$DIR/origin", "prod-db --remove warder.vault"} {
			f.Fails("credential update shop/"+change, "to change it, also give")
		}
		f.Warder("credential delete shop/prod-eu-db --yes --stop-programs")
		f.start("credential show prod-eu-db --reveal").expectEnd(2, "not found")

		f.Pipe(`forbid (principal, action == Action::"credential.reveal", resource) when { context.vault_path like "teams/kv/prod-old/*" };`, "policy put system/old -")
		f.Fails("credential show shop/prod-old-root --reveal", "!s3cr3t")
		f.Fails("notify add shop/hook --type webhook --credential prod-old-root", "also needs credential.reveal")
	})
}

func TestImportDraftsPoliciesAndWorkloadsForApply(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("policy delete shop/web --yes")
		secrets := map[string]string{"prod/db": `{"k":1}`, "prod/root": `{"k":1}`, "test": `{"k":1}`}
		vault := &fakeVault{secrets: secrets, others: map[string]string{
			"/v1/sys/internal/ui/mounts": `{"secret":{"teams/kv/":{"type":"kv","options":{"version":"2"}}},
				"auth":{"approle/":{"type":"approle"},"ldap/":{"type":"ldap"}}}`,
			"/v1/sys/policies/acl":         `{"keys":["prod","prod2","no_root","root"]}`,
			"/v1/sys/policies/acl/prod":    fmt.Sprintf(`{"policy":%q}`, `path "teams/kv/+/prod/*" { capabilities = ["read", "list", "update"] }`),
			"/v1/sys/policies/acl/prod2":   fmt.Sprintf(`{"policy":%q}`, `path "teams/kv/data/test" { capabilities = ["read"] }`),
			"/v1/sys/policies/acl/no_root": fmt.Sprintf(`{"policy":%q}`, `path "teams/kv/data/prod/root" { capabilities = ["deny"] }`),
			"/v1/auth/approle/role":        `{"keys":["api","web"]}`,
			"/v1/auth/approle/role/web":    `{"token_policies":["prod","no_root"],"token_bound_cidrs":["192.0.2.0/24"]}`,
			"/v1/auth/approle/role/api":    `{"token_policies":["prod"],"bind_secret_id":true,"token_period":60}`,

			"/v1/auth/approle/role/api/role-id": `{"role_id":"0: #ü"}`,
		}}
		run := f.startFakeVault(vault)
		flags := "teams/kv --drafts " + filepath.Join(f.Dir, "drafts")
		run(flags+" --dry-run", 2, "would take over the workload web")
		f.Warder("identity groups workload:shop/web vault-earlier") // as if from an earlier import
		run(flags+" --dry-run", 0, "policies: 2. Drafted workloads: 2. Drafted AppRoles: 1", "!warder apply")
		run(flags, 0, "left out: auth/approle/role/web: its login.*192.0.2.0/24", "auth/ldap/", "warder apply",
			"context.yaml --vault-auth approle=shop --vault-namespace eu --vault-mount teams/kv=kv-v2 --vault-path teams/kv/=shop\n")
		run(flags, 1, "exists")
		f.Match("the notes", f.ReadFile("drafts/LEFT-OUT.md"), []string{"192.0.2.0/24"})
		f.Warder("apply $DIR/drafts --yes", "done: .*policy shop/vault-prod", "done: update workload shop/web", "!issuer shop/web",
			"!Group::")
		f.Warder("apply $DIR/drafts --check")
		f.Warder("issuer secret-id add shop/api", "role_id +0: #ü\n")
		expect := f.startVaultAgent("teams/kv/")
		for path, want := range map[string]string{"data/prod/db": "^200", "data/prod/root": "^403", "data/test": "^403", "metadata/prod?list=true": `"db","root"`} {
			expect(path, want)
		}
		run("teams/kv", 0, "!outdated")
		vault.others["/v1/auth/approle/role"] = `{"keys":["web"]}`
		run("teams/kv", 0, "outdated: the workload shop/api: .*warder identity disable workload:shop/api", "!workload shop/web")
	})
}
