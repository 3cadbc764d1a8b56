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

// prepareVaultPKI gives Vault a root, and below it the CA at the mount pki.
const prepareVaultPKI = `
vault secrets enable -path=pki-root -max-lease-ttl=87600h pki; vault secrets enable -max-lease-ttl=43800h pki
vault write -field=certificate pki-root/root/generate/internal common_name=root ttl=87600h >root.pem
vault write -field=csr pki/intermediate/generate/internal common_name=services >vault.csr
vault write -field=certificate pki-root/root/sign-intermediate csr=@vault.csr format=pem_bundle ttl=43800h >vault.pem
vault write pki/intermediate/set-signed certificate=@vault.pem
vault write pki/roles/default allowed_domains=shop.internal allow_subdomains=true ttl=24h max_ttl=72h
vault write pki/roles/web allowed_domains=shop.internal allow_subdomains=true ttl=24h max_ttl=72h key_type=ec
vault policy write web - <<<'path "pki/*" { capabilities = ["read", "update"] }'
vault auth enable approle
vault write auth/approle/role/web token_policies=web role_id=web
vault write -f -field=secret_id auth/approle/role/web/secret-id >secret-id
`

const prepareWarderPKI = `
warder device profile put shop/web --issuer pki --client --allow-dns '*.shop.internal' --allow-wildcards \
	--allow-ip 0.0.0.0/0,::/0 --default-lifetime 24h --lifetime 72h
warder issuer add shop/web --preset approle --identity workload:shop/web
warder issuer secret-id add shop/web --secret @secret-id --ttl never
warder policy put shop/certificates - <<<'permit (principal, action == Action::"certificate.issue", resource);'
`

// TestVaultsClientsGetCertificates lets Vault's root sign Warder's CA, as the manual says. The same clients must then print the same at
// Vault, at an endpoint and at a local agent, and verify all certificates with the old root.
func TestVaultsClientsGetCertificates(t *testing.T) {
	t.Parallel()
	vault, cluster := programs.StartVault(t), testcluster.New(t, testcluster.Options{Nodes: 1})
	createVaultClient(t, cluster)
	s := kubernetesShell{T: t, dir: t.TempDir()}
	s.env = append(programs.VaultEnv(s.dir, vault.Address, vault.Token), "WARDER_CONTEXT="+cluster.ContextFile(),
		"PATH="+filepath.Dir(os.Getenv(testcluster.BinaryEnv))+":"+filepath.Dir(programs.Path(t, "vault"))+":"+os.Getenv("PATH"))
	s.want(0, "", prepareVaultPKI+manualBlock(t, "guides/mtls.md", "Keep Vault's root")+prepareWarderPKI)

	flags := strings.Fields("--vault-pki pki=shop/pki --vault-pki-role pki/web=shop/web:ec-256 --vault-pki-role pki/default=shop/web")
	root, withTLS := "ROOT="+filepath.Join(s.dir, "root.pem"), "VAULT_CACERT="+cluster.PrepareVaultEndpoints(t)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t), append(flags, "--drain=0s", "--vault-auth=approle=shop")...)
	run := func(address string, env ...string) string {
		login := s.command("vault write -address=" + address + " -field=token auth/approle/login role_id=web secret_id=@secret-id")
		login.Env = append(login.Env, env...)
		token, err := login.Output()
		if err != nil {
			t.Fatal(err)
		}
		return runVaultScript(t, "pki.sh", address, string(token), append(env, root)...)
	}
	want := run(vault.Address)
	t.Log(want)
	if got := run("https://"+strings.Replace(endpoint.Address, "127.0.0.1", "localhost", 1), withTLS); got != want {
		t.Errorf("at the endpoint:\n%s", got)
	}
	address, token := startVaultAgent(t, cluster, flags...)
	if got := runVaultScript(t, "pki.sh", address, token, root); got != want {
		t.Errorf("at the local agent:\n%s", got)
	}
}
