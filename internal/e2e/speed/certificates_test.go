//go:build e2e

package speed_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/testcluster"
)

// startCertificateEndpoint returns an endpoint whose AppRole "bot" may use the role pki/web.
func startCertificateEndpoint(t testing.TB) *vaultAPI {
	cluster, dir := newCluster(t, 1, ""), t.TempDir()
	for name, text := range map[string]string{
		"secret-id": vaultSecretID, "policy": `permit (principal is Workload, action == Action::"certificate.issue", resource);`,
	} {
		expectNoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	for _, command := range []string{
		"identity create workload:shop/bot", "issuer add shop/bot --preset approle --identity workload:shop/bot --ttl 1h",
		"issuer secret-id add shop/bot --secret @DIR/secret-id --ttl never", "policy put shop/bot DIR/policy",
		"device ca create shop/pki --services --custody sealed",
		"device profile put shop/web --issuer pki --client --allow-dns *.shop.internal --lifetime 24h",
	} {
		cluster.Run(t, strings.Fields(strings.ReplaceAll(command, "DIR", dir))...)
	}
	cluster.PrepareVaultEndpoints(t)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t),
		"--drain=0s", "--vault-auth=approle=shop", "--vault-pki=pki=shop/pki", "--vault-pki-role=pki/web=shop/web:ec-256")
	return newVaultAPI(t, &server{address: endpoint.Address, pid: endpoint.PID}, nodeServer(cluster.Nodes[0]))
}

// TestCertificatesAgainstVault asks Vault, and an endpoint with its node, for the same certificates. Both CAs and all keys are P-256
// in software, and both servers store a record of each certificate.
func TestCertificatesAgainstVault(t *testing.T) {
	endpoint, other := startCertificateEndpoint(t), startVault(t)
	other.write(t, "sys/mounts/pki", `{"type": "pki"}`)
	other.write(t, "pki/root/generate/internal", `{"common_name": "pki", "key_type": "ec", "ttl": "720h"}`)
	other.write(t, "pki/roles/web", `{"allowed_domains": "shop.internal", "allow_subdomains": true, "key_type": "ec", "ttl": "24h"}`)
	vault := newVaultAPI(t, other.server, nil)
	token, err := endpoint.logIn()
	expectNoError(t, err)
	endpoint.tokens, vault.tokens = []string{token}, []string{other.token}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	expectNoError(t, err)
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	expectNoError(t, err)
	csr := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
	posts := func(path, body string) func(*vaultAPI, int64) error {
		return func(v *vaultAPI, _ int64) error {
			_, err := v.send("POST", path, v.tokens[0], body)
			return err
		}
	}
	r := newEndpointTable("Certificates from an endpoint with its node, and from Vault")
	compareEndpoint(t, r, endpoint, vault, "issue a certificate", posts("pki/issue/web", `{"common_name": "api.shop.internal"}`))
	compareEndpoint(t, r, endpoint, vault, "sign a request",
		posts("pki/sign/web", fmt.Sprintf(`{"common_name": "api.shop.internal", "csr": %q}`, csr)))
	r.publish(t)
}
