package cli_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
	"warder/internal/testkit/memnet"
)

func TestWhichServerGetsTheToken(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		active := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Vault-Token") != "right" {
				http.Error(w, `{"errors":["permission denied"]}`, http.StatusForbidden)
				return
			}
			fmt.Fprint(w, `{"data":{"path":"old/","type":"kv","options":null}}`)
		})
		start := func(handler http.Handler, hasTLS bool) *httptest.Server {
			server := memnet.NewUnstartedServer(t, handler)
			if server.Config.ErrorLog = log.New(io.Discard, "", 0); hasTLS {
				server.StartTLS()
			} else {
				server.Start()
			}
			return server
		}
		secure, plain, ca := start(active, true), start(active, false).URL, filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
			t.Fatal(err)
		}
		standby := func(target string) string {
			return start(http.RedirectHandler(target, http.StatusTemporaryRedirect), true).URL
		}
		const found = "old app 1"
		for _, c := range []struct{ vaultAddress, baoAddress, vaultToken, baoToken, noRedirects, want string }{
			{secure.URL + "/", "", "right", "for another server", "", found},
			{"", plain, "wrong", "right", "", found},
			{standby(secure.URL), "", "right", "", "", found},
			{standby(plain), "", "right", "", "", "status 307"},
			{standby(standby(secure.URL)), "", "right", "", "", "status 307"},
			{standby(secure.URL), "", "right", "", "true", "status 307"},
			{plain, "", "right", "", "yes", "VAULT_DISABLE_REDIRECTS"},
			{secure.URL, plain, "right", "", "", "different servers"},
			{"", "", "right", "", "", "neither VAULT_ADDR nor BAO_ADDR"},
			{plain, "", "", "", "", "no token"},
		} {
			variables := map[string]string{"VAULT_ADDR": c.vaultAddress, "BAO_ADDR": c.baoAddress, "VAULT_TOKEN": c.vaultToken, "BAO_TOKEN": c.baoToken, "VAULT_CACERT": ca}
			variables["VAULT_DISABLE_REDIRECTS"] = c.noRedirects
			source, err := vaultsource.New(memnet.Of(t), func(name string) string { return variables[name] }, t.TempDir())
			var tree *vaultsource.Tree
			if err == nil {
				tree, err = source.Open(t.Context(), "old/app")
				source.Close()
			}
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprintf("%s %s %d", tree.Mount, tree.Root, tree.Version)
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%v: got %s", c, got)
			}
		}
	})
}

// stubBao has the same keys in each list, and one folder of secrets. It pages as OpenBao does under a policy with pagination_limit.
type stubBao struct {
	pageSize   int    // with 0, it ignores "after", as Vault does
	needsLimit bool   // the policy has required_parameters = ["limit"]
	failsAfter string // a key
}

func (b stubBao) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	keys, query := []string{"a", "b &+#", "c", "d", "temporary"}, r.URL.Query()
	if r.URL.Path == "/v1/secret/metadata/" {
		keys = slices.Insert(keys, 3, "c/")
	}
	if b.pageSize > 0 {
		keys = slices.DeleteFunc(keys, func(key string) bool { return key <= query.Get("after") })
		keys = keys[:min(len(keys), b.pageSize)]
	}
	kv := map[string]any{"path": "secret/", "type": "kv", "options": map[string]any{"version": "2"}}
	data := map[string]any{"keys": keys, "data": map[string]any{"value": 1}, "policy": hcl("secret/data/shared/* read")}
	switch {
	case query.Has("list") && b.needsLimit && query.Get("limit") != "max", b.failsAfter != "" && query.Get("after") == b.failsAfter:
		w.WriteHeader(http.StatusForbidden)
		data = nil
	case len(keys) == 0:
		w.WriteHeader(http.StatusNotFound)
	case r.URL.Path == "/v1/sys/internal/ui/mounts":
		data = map[string]any{"secret": map[string]any{"secret/": kv}, "auth": map[string]any{"approle/": map[string]any{"type": "approle"}}}
	case r.URL.Path == "/v1/sys/internal/ui/mounts/secret":
		data = kv
	case r.URL.Path == "/v1/sys/policies/acl/temporary":
		data["expiration"], data["policy"] = "2030-01-02T03:04:05.6Z", hcl("secret/data/shared/open read; secret/data/shared/closed deny")
	}
	json.NewEncoder(w).Encode(map[string]any{"data": data})
}

func (b stubBao) connect(t *testing.T) *vaultsource.Client {
	variables := map[string]string{"BAO_ADDR": memnet.NewServer(t, b).URL, "BAO_TOKEN": "token"}
	source, err := vaultsource.New(memnet.Of(t), func(name string) string { return variables[name] }, "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(source.Close)
	return source
}

func TestImportReadsAllPagesOfAList(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, bao := range []stubBao{{}, {pageSize: 1}, {pageSize: 2}, {pageSize: 9}, {pageSize: 2, needsLimit: true}, {pageSize: 1, failsAfter: "c"}} {
			source := bao.connect(t)
			tree, err := source.Open(t.Context(), "secret")
			if err != nil {
				t.Fatal(err)
			}
			secrets, err := tree.Read(t.Context(), func(int) {})
			if err != nil {
				t.Fatal(err)
			}
			access, err := source.ReadAccess(t.Context())
			if bao.failsAfter != "" {
				if err == nil || !strings.Contains(secrets[0].Problem, "does not list the folder") {
					t.Errorf("a refused page goes unnoticed: %v, %v", secrets, err)
				}
			} else if len(secrets) != 10 || len(access.Policies) != 5 || len(access.Roles) != 5 {
				t.Errorf("%+v: %d secrets, %d policies and %d roles: %v", bao, len(secrets), len(access.Policies), len(access.Roles), err)
			}
		}
	})
}

func TestPolicyThatExpiresKeepsOnlyItsDenials(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		access, err := stubBao{}.connect(t).ReadAccess(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		drafts := vaultdraft.Make(access, vaultdraft.Target{Namespace: "shop"})
		if drafts.Policies != 4 || !strings.Contains(fmt.Sprint(drafts.LeftOut), `"temporary": all, because it expires at 2030-01-02T03:04:05Z`) {
			t.Errorf("%d policies, and left out: %q", drafts.Policies, drafts.LeftOut)
		}
		if other := drafts.Files["shop/policies/vault-a.cedar"]; !strings.Contains(other, "shared/closed") || strings.Contains(other, "shared/open") {
			t.Errorf("the exceptions of another policy are wrong:\n%s", other)
		}
	})
}
