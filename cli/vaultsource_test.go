package cli_test

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
