//go:build e2e

package workloads_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// prepareVaultLogins gives Vault the AppRole and the Kubernetes role "web". Both may read below prod/, and write below web/.
const prepareVaultLogins = `
vault kv put secret/prod/db password=first; vault kv put secret/prod/db password=second; vault kv put secret/other password=hidden
vault policy write web - <<'HCL'
path "secret/+/prod/*" { capabilities = ["read", "list"] }
path "secret/+/web/*" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }
path "auth/token/create" { capabilities = ["update"] }
HCL
vault auth enable approle
vault write auth/approle/role/web token_policies=web token_ttl=10m token_max_ttl=10m
vault read -field=role_id auth/approle/role/web/role-id >role-id
vault write -f -field=secret_id auth/approle/role/web/secret-id >secret-id
kubectl -n shop create serviceaccount web; kubectl -n shop create serviceaccount reviewer
kubectl create clusterrolebinding reviewer --clusterrole system:auth-delegator --serviceaccount shop:reviewer
kubectl -n shop create token web --audience $AUDIENCE >pod-token
vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host=$server kubernetes_ca_cert=@kubernetes-ca.pem disable_local_ca_jwt=true \
	token_reviewer_jwt=$(kubectl -n shop create token reviewer)
vault write auth/kubernetes/role/web bound_service_account_names=web bound_service_account_namespaces=shop audience=$AUDIENCE \
	token_policies=web token_ttl=10m token_max_ttl=10m
`

const moveToWarder = `
warder secret import --from-vault secret --namespace shop --drafts drafts
warder apply drafts --yes
warder issuer secret-id add shop/web --secret @secret-id --ttl never
warder issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web
warder issuer add shop/k8s --preset kubernetes --url "$url" --keys-url "$server/openid/v1/jwks" --issuer-ca kubernetes-ca.pem \
	--ttl 10m --replace
warder policy put shop/web-writes writes.cedar
`

// TestVaultsClientsLogInAtTheEndpoint follows the manual to move from a real Vault. The same clients, with the same role_id and secret_id,
// must then print the same at both.
func TestVaultsClientsLogInAtTheEndpoint(t *testing.T) {
	t.Parallel()
	vault, api := programs.StartVault(t), programs.StartKubernetes(t)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return "dev: true\nissuers:\n  private_networks: [127.0.0.1/32]\n"
	}})
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "kubectl"))+":"+os.Getenv("PATH"),
		"KUBECONFIG="+api.Config, "WARDER_CONTEXT="+cluster.ContextFile(), "AUDIENCE=https://"+testcluster.TrustDomain)
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	s.want(0, "", "cat >writes.cedar <<'END'\n"+manualBlock(t, "guides/serve-vault.md", "Let a program write")+"END")
	s.want(0, "", `cp "$(dirname "$WARDER_CONTEXT")/ca.pem" .`)
	s.want(0, "", manualBlock(t, "guides/kubernetes.md", "Let pods sign in")+prepareVaultLogins+moveToWarder)

	clients, err := filepath.Abs("../clients")
	if err != nil {
		t.Fatal(err)
	}
	env := []string{"CLIENTS=" + clients, "VAULT_CACERT=" + cluster.PrepareVaultEndpoints(t)}
	for variable, file := range map[string]string{"ROLE_ID": "role-id", "SECRET_ID": "secret-id", "POD_TOKEN": "pod-token"} {
		env = append(env, variable+"="+strings.TrimSpace(read(filepath.Join(s.dir, file))))
	}
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t),
		"--drain=0s", "--vault-auth=approle=shop", "--vault-auth=kubernetes=shop/k8s", "--vault-path=secret/=shop")
	address := "https://" + strings.Replace(endpoint.Address, "127.0.0.1", "localhost", 1)
	for _, name := range []string{"logins.sh", "writes.sh"} {
		t.Run(name, func(t *testing.T) {
			want, got := runVaultScript(t, name, vault.Address, "", env...), runVaultScript(t, name, address, "", env...)
			if got != want || want == "" {
				t.Errorf("at the endpoint:\n%s\nat Vault:\n%s", got, want)
			} else {
				t.Log(got)
			}
		})
	}
}

// TestAnEndpointServesAtNodesOfTheLastRelease covers the time after Helm has replaced the endpoint, and before the nodes follow.
func TestAnEndpointServesAtNodesOfTheLastRelease(t *testing.T) {
	current := os.Getenv(testcluster.BinaryEnv)
	t.Setenv(testcluster.BinaryEnv, testcluster.BuildLastRelease(t))
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1})
	createVaultClient(t, cluster)
	const secretID = "2b1f0f0e-6a52-4c0f-9a3d-7a1f4c6f2e11"
	cluster.Run(t, "policy", "put", "shop/writes", writeVaultFile(t, "writes.cedar",
		`permit (principal is Workload, action in [Action::"credential.write", Action::"credential.rotate"], resource);`))
	cluster.Run(t, "issuer", "add", "shop/web", "--preset", "approle", "--identity", "workload:shop/web")
	cluster.Run(t, "issuer", "secret-id", "add", "shop/web", "--secret", "@"+writeVaultFile(t, "secret-id", secretID), "--ttl", "never")
	authority := cluster.PrepareVaultEndpoints(t)

	t.Setenv(testcluster.BinaryEnv, current)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t),
		"--drain=0s", "--vault-auth=approle=shop", "--vault-path=secret/=shop")
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, "https://"+strings.Replace(endpoint.Address, "127.0.0.1", "localhost", 1), ""),
		"VAULT_CACERT="+authority, "PATH="+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"))
	s.want(0, "", `export VAULT_TOKEN=$(vault write -field=token auth/approle/login role_id=web secret_id=`+secretID+`)
		vault kv put secret/db k=first; vault kv put secret/db k=second; vault kv metadata get secret/db; vault kv list secret
		vault kv get -format=json secret/db | jq -e '.data.data.k == "second" and .data.metadata.version == 2'
		vault token renew -format=json | jq -e '.auth.lease_duration > 3000'
		vault token lookup -format=json | jq -e '.data.ttl > 3000'`)
}
