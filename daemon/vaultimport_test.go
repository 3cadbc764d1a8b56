package daemon_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/cli"
)

// fakeVault has version 2 of the key-value engine at teams/kv. Package internal/e2e/workloads has the tests with a real one.
type fakeVault struct {
	mu      sync.Mutex
	secrets map[string]string // path -> data, "deleted" or "refused"; a folder can be refused too
	busy    bool              // the next request meets a rate limit
	onRead  func()
	writes  map[string]int // path -> the number of versions after the seventh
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
	server := httptest.NewServer(v)
	f.t.Cleanup(server.Close)
	f.writeFile(".vault-token", []byte("root\n"))
	variables := map[string]string{"HOME": f.dir, "BAO_ADDR": server.URL, "BAO_NAMESPACE": "eu"}
	return func(flags string, wantCode int, patterns ...string) {
		f.t.Helper()
		var out lockedBuffer
		code := cli.Run(f.t.Context(), cli.Env{
			Args:   strings.Fields("credential import --timeout 1m --namespace shop --from-vault " + flags),
			Stdout: &out, Stderr: &out, Getenv: func(name string) string { return variables[name] },
		})
		f.match(flags, fmt.Sprintf("%sexit code %d", &out, code), append(patterns, fmt.Sprintf("exit code %d$", wantCode), "!s3cr3t"))
	}
}

func TestImportFromVault(t *testing.T) {
	f := newProgramFixture(t)
	vault := &fakeVault{busy: true, secrets: map[string]string{
		"a": `{}`, "a/b": `{"k":"s3cr3t"}`, "A_b": `{"k":2}`, "app": `{"k":3}`, "Why? not/db": `{"port":5432,".key":"s3cr3t"}`, "old": "deleted", "hr/": "refused",
	}}
	run := f.startFakeVault(vault)
	run("teams/kv", 2, `A_b +shop/a-b +collide +the same name as teams/kv/a/b`, `app +shop/app +collide +the same name as an existing`, "nothing was stored")
	run("teams/kv --rename-collisions --dry-run", 2, `5 new`, "dry run", ", namespace eu")
	f.warder("credential list --namespace shop", "!why")
	run("teams/kv --rename-collisions", 2, `hr/ +- +fail .*403: permission denied`, `old +- +gone +its current version, 2, is deleted`, `"\.key" is the field key`,
		"5 equal, 0 different", "--vault-mount teams/kv=kv-v2 --vault-path teams/kv/=shop")
	vault.set("hr/", "")
	run("teams/kv", 0, "0 new, 0 updated, 5 unchanged")
	run("teams/kv/none", 1, "has no secret at")
	run("other", 2, "shows no mount")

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
}

func TestImportKeepsWhatOnlyWarderHasChanged(t *testing.T) {
	f := newProgramFixture(t)
	vault := &fakeVault{secrets: map[string]string{"a": `{"k":1}`, "b": `{"k":1}`, "c": `{"k":1}`}}
	run := f.startFakeVault(vault)
	run("teams/kv", 0)
	vault.set("b", `{"k":2}`)
	run("teams/kv", 0, "1 updated")
	f.set("update shop/a --grace 0s", "k", "mine")
	f.warder("credential rollback shop/b")
	f.set("update shop/c", "k", "mine")
	vault.set("c", `{"k":1}`) // only the values show that it is unchanged, as in version 1 of the engine
	f.set("put shop/d --profile static --vault-path teams/kv/d --vault-mount teams/kv", "k", "mine")
	run("teams/kv", 0, `shop/a +keep`, `shop/b +keep`, `shop/c +keep`, "0 updated", "!shop/d")
	f.warder("credential rollback shop/c") // now it has the imported fields again
	vault.set("c", `{"k":2}`)
	vault.set("a", `{"k":2}`)
	vault.set("d", `{"k":2}`)
	run("teams/kv", 2, `shop/a +conflict`, `shop/c +update`, `shop/d +conflict +the credential was not imported`)
	run("teams/kv --existing replace", 0, "4 updated", "4 equal")
}

func TestImportedSecretsComeBackThroughTheAgent(t *testing.T) {
	f := newProgramFixture(t)
	f.startFakeVault(&fakeVault{secrets: map[string]string{"prod/My DB": `{"port":5432,".key":"s3cr3t","tags":["a"]}`, "prod/hidden": `{}`, "test/db": `{}`}})("teams/kv", 0)
	f.pipe(`permit (principal is Workload, action == Action::"credential.read", resource);
		forbid (principal is Workload, action == Action::"credential.reveal", resource == Credential::"shop/prod-hidden");`, "policy put shop/list -")
	exec := f.start("exec --env-from prod-my-db -- env")
	exec.expectEnd(0, "")
	f.match("exec", exec.stdout.String(), []string{"(?m)^port=5432$", "!warder_vault"})
	f.warder("credential export shop/prod-my-db --type env", "port='5432'", "!warder")

	f.set("rotate shop/prod-my-db", "port", "5433")
	f.warder("credential rollback shop/prod-my-db", `active version +3`)
	f.fails("credential rollback shop/test-db", "no earlier version")
	var shown struct {
		Credential struct {
			Versions []struct{ RetiredAt, DestroyAt time.Time }
		}
	}
	failOn(t, json.Unmarshal([]byte(f.warder("credential show shop/prod-my-db --format json")), &shown))
	if first := shown.Credential.Versions[0]; first.DestroyAt.Sub(first.RetiredAt) != 30*24*time.Hour {
		t.Errorf("the imported version is not kept for 30 days: %v", first)
	}

	p := f.start("agent secrets --vault-mount teams/kv=kv-v2 --vault-path teams/kv/prod/=shop --vault-token-file $DIR/token --vault-listen 127.0.0.1:0")
	defer func() { p.stop(); p.expectEnd(0, "") }()
	p.await(&p.stderr, `it serves teams/kv/prod/\*`)
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(p.stderr.String())
	const put = "put shop/prod-new --profile static --field a=@$DIR/token --vault-path "
	f.fails("credential "+put+"teams/kv/prod/new", "shop/kv-prod-new", "--vault-mount")
	f.fails("credential "+put+"teams/kv/prod/new --vault-mount other", "invalid --vault-path")
	f.fails("credential "+put+"teams/kv/prod/ --vault-mount teams/kv", "invalid --vault-path")
	f.fails("credential "+put+"teams/kv/prod/new --profile binance", "--profile static")
	f.fails("credential "+put+"teams/kv/prod/new --vault-mount teams/kv --field warder.vault=@$DIR/token", "warder.vault")
	f.set("put shop/prod-new --profile static --vault-path teams/kv/prod/New --vault-mount teams/kv", "k", "v")
	f.set("put shop/prod-plain --profile static", "k", "v")
	for path, want := range map[string]string{
		"data/prod/New": `^200 .*"data":{"k":"v"},"metadata":{"created_time":"2.*"version":1`, "data/prod/plain": "^404",
		"data/prod/My%20DB":           `^200 .*"data":{"\.key":"s3cr3t","port":5432,"tags":\["a"\]}.*"created_time":"2.*"version":9`,
		"data/prod/My%20DB?version=8": `^200 .*"data":{"port":5433}`,
		"metadata/prod/My%20DB":       `^200 .*"versions":{"7":.*"8":.*"9":`,
		"metadata?list=true":          `^200 .*"keys":\["prod/"\]`,
		"metadata/prod?list=true":     `^200 .*"keys":\["My DB","New"\]`,
		"data/prod/hidden":            "^403", "data/prod/my-db": "^404", "data/test/db": "^404",
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/v1/teams/kv/"+path, nil)
		failOn(t, err)
		request.Header.Set("Authorization", "Bearer "+f.readFile("token"))
		response, err := http.DefaultClient.Do(request)
		failOn(t, err)
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		f.match(path, fmt.Sprint(response.StatusCode, " ", string(body)), []string{want})
	}
}
