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

// preparePods gets the token that the kubelet would put into a pod, and one as cert-manager requests it.
const preparePods = `
kubectl create namespace shop
for name in web certs reviewer; do kubectl -n shop create serviceaccount $name; done
kubectl create clusterrolebinding reviewer --clusterrole system:auth-delegator --serviceaccount shop:reviewer
kubectl -n shop run web --image web --overrides '{"spec": {"serviceAccountName": "web"}}'
kubectl -n shop create token web --duration 3607s --bound-object-kind Pod --bound-object-name web >pod-token
kubectl -n shop create token certs --audience vault://shop/ca --audience $API_SERVER >certs-token
kubectl get --raw /openid/v1/jwks >keys.json
`

const prepareVaultTokens = `
vault policy write all - <<'HCL'
path "database/*" { capabilities = ["read"] }
path "places/*" { capabilities = ["read"] }
path "sys/mounts" { capabilities = ["read"] }
path "sys/leases/revoke*" { capabilities = ["update"] }
path "teams/a/transit/*" { capabilities = ["read", "update"] }
HCL
vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host=$SERVER kubernetes_ca_cert=@$SERVER_CA disable_local_ca_jwt=true \
	token_reviewer_jwt=$(kubectl -n shop create token reviewer)
for name in web certs; do
	vault write auth/kubernetes/role/$name bound_service_account_names=$name bound_service_account_namespaces=shop \
		token_policies=all token_ttl=10m token_max_ttl=1h
done
vault auth enable jwt
jq -r '.keys[0]' keys.json | node -e 'console.log(crypto.createPublicKey({key: JSON.parse(fs.readFileSync(0)), format: "jwk"})
	.export({type: "spki", format: "pem"}))' >key.pem
vault write auth/jwt/config jwt_validation_pubkeys=@key.pem jwt_supported_algs=ES256 default_role=ci
vault write auth/jwt/role/ci role_type=jwt user_claim=sub bound_subject=system:serviceaccount:shop:certs \
	bound_audiences=$API_SERVER token_ttl=10m token_max_ttl=10m
vault auth enable approle
vault write auth/approle/role/cron token_policies=all token_period=20m role_id=cron
vault write -f -field=secret_id auth/approle/role/cron/secret-id >secret-id
vault write teams/a/transit/keys/ec type=ecdsa-p256
vault write teams/a/transit/keys/rsa type=rsa-2048
vault write teams/a/transit/keys/ed type=ed25519
`

const prepareWarderTokens = `
warder identity create workload:shop/certs
warder issuer add shop/k8s --preset kubernetes --url $API_SERVER --keys-file keys.json --ttl 10m --max-ttl 1h --no-child-tokens
warder issuer link shop/k8s workload:shop/web system:serviceaccount:shop:web --audience $API_SERVER
warder issuer link shop/k8s workload:shop/certs system:serviceaccount:shop:certs --audience $API_SERVER
warder issuer add shop/ci --preset jwt --identity workload:shop/certs --url $API_SERVER --keys-file keys.json --audience $API_SERVER \
	--require sub=system:serviceaccount:shop:certs --ttl 10m --single-use=false
warder issuer add shop/cron --preset approle --identity workload:shop/web --ttl 20m --periodic --no-child-tokens
warder issuer secret-id add shop/cron --secret @secret-id --ttl never
warder key create shop/ec --algorithm ecdsa-p256-sha256 --owner workload:shop/web
warder key create shop/rsa --algorithm rsa-2048-pss-sha256 --owner workload:shop/web
warder key create shop/ed --algorithm ed25519 --owner workload:shop/web --custody sealed
echo 'permit (principal == Workload::"shop/web",
	action in [Action::"key.rewrap", Action::"key.sign", Action::"database.connect"], resource);' | warder policy put shop/more -
`

// TestPodsRenewTheirTokensAndLeasesAsAtVault runs each script at a real Vault and at the endpoint, and compares what it prints.
func TestPodsRenewTheirTokensAndLeasesAsAtVault(t *testing.T) {
	t.Parallel()
	vault, api := programs.StartVault(t), programs.StartKubernetes(t)
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: withLocalDatabases})
	createVaultClient(t, cluster)
	flags := append(prepareDatabaseRoles(t, vault, cluster), prepareTransit(t, vault, cluster)...)
	flags = append(flags, strings.Fields(`--drain=0s --namespace=shop --vault-auth=approle=shop --vault-auth=kubernetes=shop/k8s
		--vault-auth=jwt=shop --vault-default-role=jwt=ci --vault-signing-key=teams/a/transit/ec=ec
		--vault-signing-key=teams/a/transit/rsa=rsa --vault-signing-key=teams/a/transit/ed=ed`)...)
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "kubectl"))+":"+os.Getenv("PATH"),
		"KUBECONFIG="+api.Config, "WARDER_CONTEXT="+cluster.ContextFile(),
		"SERVER=https://"+api.Address, "SERVER_CA="+api.CAFile, "API_SERVER=https://kubernetes.default.svc.cluster.local")
	s.want(0, "", preparePods+prepareVaultTokens+prepareWarderTokens)

	env := []string{"PROOFS=" + s.dir, "VAULT_CACERT=" + cluster.PrepareVaultEndpoints(t)}
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t), flags...)
	address := "https://" + strings.Replace(endpoint.Address, "127.0.0.1", "localhost", 1)
	for _, name := range []string{"tokens.sh", "leases.sh", "transitoptions.sh"} {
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
