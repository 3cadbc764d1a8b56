//go:build e2e

package workloads_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// vaultScripts are the parts of the script in testdata/vault. prepare, if set, gives Vault and Warder the same content, and returns the
// agent's flags. The agent is workload:shop/web, which may do everything in its namespace.
var vaultScripts = []struct {
	name    string
	prepare func(*testing.T, *programs.Vault, *testcluster.Cluster) (flags []string)
}{
	{"start.sh", nil},
	{"kv.sh", prepareListedPaths},
	{"imported.sh", prepareImportedTrees},
	{"transit.sh", prepareTransit},
	{"database.sh", prepareDatabaseRoles},
	{"opentofu.sh", nil},
}

// TestVaultsClientsGetTheSameAnswers runs each part of the script at a real Vault and at the agent, and compares what it prints.
func TestVaultsClientsGetTheSameAnswers(t *testing.T) {
	t.Parallel()
	vault, cluster := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1, Config: withLocalDatabases})
	createVaultClient(t, cluster)
	var flags []string
	for _, script := range vaultScripts {
		if script.prepare != nil {
			flags = append(flags, script.prepare(t, vault, cluster)...)
		}
	}
	address, token := startVaultAgent(t, cluster, flags...)
	vault.Call(t, "PUT", "sys/policies/acl/all", map[string]string{"policy": `path "*" { capabilities = ["create", "read", "update", "list"] }`})
	created := vault.Call(t, "POST", "auth/token/create", `{"policies": ["all"], "period": "768h"}`)
	vaultToken := created["auth"].(map[string]any)["client_token"].(string)
	for _, script := range vaultScripts {
		t.Run(script.name, func(t *testing.T) {
			want, got := runVaultScript(t, script.name, vault.Address, vaultToken), runVaultScript(t, script.name, address, token)
			if got != want || want == "" {
				t.Errorf("at the agent:\n%s\nat Vault:\n%s", got, want)
			} else {
				t.Log(got)
			}
		})
	}
}

func prepareListedPaths(t *testing.T, vault *programs.Vault, cluster *testcluster.Cluster) []string {
	vault.Call(t, "POST", "sys/mounts/teams/a/kv", `{"type": "kv", "options": {"version": "2"}}`)
	vault.Call(t, "POST", "sys/mounts/old", `{"type": "kv"}`)
	for _, password := range []string{"one", "two", "grüß <3"} {
		data := fmt.Sprintf(`{"user": "ann", "password": %q}`, password)
		cluster.Run(t, "credential", "import", writeVaultFile(t, "app.json", data), "shop/app", "--existing", "replace")
		for _, path := range []string{"secret/data/app", "secret/data/prod/eu/app", "teams/a/kv/data/app"} {
			vault.Call(t, "POST", path, `{"data": `+data+`}`)
		}
		vault.Call(t, "POST", "old/prod/app", data)
	}
	vault.Call(t, "POST", "secret/destroy/app", `{"versions": [1]}`)
	cluster.Run(t, "credential", "destroy", "shop/app", "1", "--yes")
	return strings.Fields(`--vault-path secret/app=app --vault-path secret/prod/eu/app=app --vault-path teams/a/kv/app=app
		--vault-mount old=kv-v1 --vault-path old/prod/app=app`)
}

func writeVaultFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// createVaultClient registers workload:shop/web, and lets it do everything in its namespace.
func createVaultClient(t *testing.T, cluster *testcluster.Cluster) {
	t.Helper()
	cluster.Run(t, "identity", "create", "workload:shop/web", "--out", filepath.Join(cluster.Dir, "web"))
	cluster.Run(t, "policy", "put", "shop/web", writeVaultFile(t, "web.cedar", `permit (principal == Workload::"shop/web", action, resource);`))
}

// startVaultAgent runs "warder agent secrets" as the workload of createVaultClient, until the test ends. It returns VAULT_ADDR and VAULT_TOKEN.
func startVaultAgent(t *testing.T, cluster *testcluster.Cluster, flags ...string) (address, token string) {
	t.Helper()
	address, tokenFile := testcluster.FreeAddress(t), filepath.Join(t.TempDir(), "token")
	agent := exec.Command(os.Getenv(testcluster.BinaryEnv), append([]string{"agent", "secrets", "--refresh", "1s", "--vault-listen", address, "--vault-token-file", tokenFile}, flags...)...)
	log := &bytes.Buffer{}
	agent.Env, agent.Stderr = []string{"WARDER_CONTEXT=" + filepath.Join(cluster.Dir, "web", "context.yaml")}, log
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = agent.Process.Signal(syscall.SIGTERM)
		if err := agent.Wait(); err != nil || t.Failed() {
			t.Errorf("the agent has ended (%v):\n%s", err, log)
		}
	})
	testcluster.Eventually(t, "the agent listens", time.Minute, func() error {
		response, err := http.Get("http://" + address + "/v1/sys/health")
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	text, err := os.ReadFile(tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	return "http://" + address, string(text)
}

// runVaultScript returns what a part of the script prints. It runs in an empty folder, and fails at its first failed command.
func runVaultScript(t *testing.T, name, address, token string, env ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "vault", name))
	if err != nil {
		t.Fatal(err)
	}
	const prelude = `fails() { "$@" >/dev/null && echo "no failure: $*" || echo "exit code $?: $*"; }` + "\n"
	script, stderr := exec.CommandContext(t.Context(), "bash", "-euxo", "pipefail", "-c", prelude+string(text)), &bytes.Buffer{}
	script.Dir, script.Stderr = t.TempDir(), stderr
	script.Env = append(programs.VaultEnv(script.Dir, address, token), "LANG=C.UTF-8", "PATH="+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"))
	script.Env = append(script.Env, env...)
	out, err := script.Output()
	if err != nil || bytes.Contains(out, []byte("no failure")) {
		t.Fatalf("%s at %s: %v\n%s\n%s", name, address, err, out, stderr)
	}
	return string(out)
}
