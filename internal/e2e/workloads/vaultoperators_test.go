//go:build e2e

package workloads_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

const prepareVaultForOperators = `
kubectl create clusterrolebinding discovery --clusterrole system:service-account-issuer-discovery --group system:unauthenticated
vault kv put secret/shop/db password=first; vault kv put secret/bank/db password=other
vault kv metadata put -custom-metadata team=shop secret/shop/db
vault write pki/roles/web allowed_domains=shop.internal allow_subdomains=true require_cn=false max_ttl=72h
vault policy write pods - <<'HCL'
path "secret/data/shop/*" { capabilities = ["create", "read", "update", "delete"] }
path "secret/metadata/shop/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "pki/sign/web" { capabilities = ["update"] }
HCL
vault auth disable approle; vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host=$SERVER kubernetes_ca_cert=@$SERVER_CA disable_local_ca_jwt=true \
	token_reviewer_jwt=$(kubectl -n shop create token reviewer)
vault write auth/kubernetes/role/web bound_service_account_names=web bound_service_account_namespaces=shop token_policies=pods token_ttl=1h
vault write auth/kubernetes/role/certs bound_service_account_names=certs bound_service_account_namespaces=shop token_policies=pods \
	token_ttl=1h audience=vault://shop/ca
`

const moveWithDrafts = `
warder secret import --from-vault secret --namespace shop --drafts drafts
warder apply drafts --yes
`

// TestExternalSecretsAndCertManagerWorkAsAtVault runs their own code, with tokens of a real API server, at Vault and after the import.
func TestExternalSecretsAndCertManagerWorkAsAtVault(t *testing.T) {
	t.Parallel()
	vault, api := programs.StartVault(t), programs.StartKubernetes(t)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "kubectl"))+":"+os.Getenv("PATH"),
		"KUBECONFIG="+api.Config, "WARDER_CONTEXT="+cluster.ContextFile(),
		"SERVER=https://"+api.Address, "SERVER_CA="+api.CAFile, "API_SERVER=https://kubernetes.default.svc.cluster.local")
	keepRoot := manualBlock(t, "guides/mtls.md", "Keep Vault's root")
	s.want(0, "", preparePods+prepareVaultPKI+prepareVaultForOperators+keepRoot+moveWithDrafts)

	printed, err := os.ReadFile(filepath.Join(s.dir, "drafts", "ENDPOINT.md"))
	if err != nil {
		t.Fatal(err)
	}
	flags := strings.Fields(regexp.MustCompile(`--check audit.log (.*)`).FindStringSubmatch(string(printed))[1])
	authority := cluster.PrepareVaultEndpoints(t)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t), append(flags, "--drain=0s")...)

	for _, name := range []string{"externalsecrets", "certmanager"} {
		t.Run(name, func(t *testing.T) {
			program := filepath.Join(t.TempDir(), name)
			build := exec.CommandContext(t.Context(), "go", "build", "-C", "../clients/"+name, "-o", program, ".")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			run := func(address string) string {
				command := s.command("env -u VAULT_TOKEN -u VAULT_ADDR " + strings.Join([]string{program, address, authority, "root.pem"}, " "))
				command.Stderr = t.Output()
				out, err := command.Output()
				if err != nil {
					t.Fatalf("at %s: %v\n%s", address, err, out)
				}
				return string(out)
			}
			want := run(vault.Address)
			t.Log(want)
			if got := run("https://" + strings.Replace(endpoint.Address, "127.0.0.1", "localhost", 1)); got != want {
				t.Errorf("at the endpoint:\n%s", got)
			}
		})
	}
}
