//go:build e2e

package speed_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// vaultServer is a real Vault as a team would run it: with Raft storage, TLS, and an audit device that writes a file.
type vaultServer struct {
	*server
	rootToken string
	token     string // of a caller whose policy permits reads and writes on all paths
}

// startVault starts an unsealed Vault without mounts, and stops it when the test ends.
func startVault(t testing.TB) *vaultServer {
	t.Helper()
	dir, address, clusterAddress := t.TempDir(), testcluster.FreeAddress(t), testcluster.FreeAddress(t)
	certificate, err := selfSigned("vault")
	expectNoError(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	expectNoError(t, err)
	pair := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	expectNoError(t, os.WriteFile(filepath.Join(dir, "tls.pem"), pair, 0o600))
	expectNoError(t, os.WriteFile(filepath.Join(dir, "vault.hcl"), fmt.Appendf(nil, `
		api_addr = "https://%s"
		cluster_addr = "https://%s"
		disable_mlock = true
		storage "raft" { path = "." }
		listener "tcp" {
			address = %[1]q
			cluster_address = %[2]q
			tls_cert_file = "tls.pem"
			tls_key_file = "tls.pem"
		}`, address, clusterAddress), 0o600))
	var log strings.Builder
	process := exec.Command(programs.Path(t, "vault"), "server", "-config=vault.hcl")
	process.Dir, process.Env, process.Stdout, process.Stderr = dir, programs.VaultEnv(dir, "https://"+address, ""), &log, &log
	expectNoError(t, process.Start())
	t.Cleanup(func() {
		if _, _ = process.Process.Kill(), process.Wait(); t.Failed() {
			t.Log(log.String())
		}
	})
	v := &vaultServer{server: &server{address: address, pid: process.Process.Pid}}
	var created struct {
		Keys      []string
		RootToken string `json:"root_token"`
		Auth      struct {
			Token string `json:"client_token"`
		}
	}
	testcluster.Eventually(t, "Vault listens", 2*time.Minute, func() error { return v.call("GET", "sys/init", "", nil) })
	expectNoError(t, v.call("POST", "sys/init", `{"secret_shares": 1, "secret_threshold": 1}`, &created))
	v.rootToken = created.RootToken
	v.write(t, "sys/unseal", fmt.Sprintf(`{"key": %q}`, created.Keys[0]))
	testcluster.Eventually(t, "Vault leads", 2*time.Minute, func() error { return v.call("GET", "sys/health", "", nil) })
	v.write(t, "sys/audit/file", fmt.Sprintf(`{"type": "file", "options": {"file_path": %q}}`, filepath.Join(dir, "audit.log")))
	v.write(t, "sys/policies/acl/bot", `{"policy": "path \"*\" { capabilities = [\"read\", \"update\"] }"}`)
	expectNoError(t, v.call("POST", "auth/token/create", `{"policies": ["bot"]}`, &created))
	v.token = created.Auth.Token
	return v
}

// call sends a request with the root token, and decodes the response into result unless that is nil.
func (v *vaultServer) call(method, path, body string, result any) error {
	request, err := http.NewRequest(method, "https://"+v.address+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("X-Vault-Token", v.rootToken)
	response, err := (&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	} else if response.StatusCode > http.StatusNoContent {
		return fmt.Errorf("%s: status %d: %s", path, response.StatusCode, text)
	}
	if result == nil {
		return nil
	}
	return json.Unmarshal(text, result)
}

func (v *vaultServer) write(t testing.TB, path, body string) {
	t.Helper()
	expectNoError(t, v.call("POST", path, body, nil))
}

// request returns a request of the measured caller: a POST with a body, and a GET without one.
func (v *vaultServer) request(path, body string) []byte {
	if body == "" {
		return fmt.Appendf(nil, "GET /v1/%s HTTP/1.1\r\nHost: vault\r\nX-Vault-Token: %s\r\n\r\n", path, v.token)
	}
	return rawhttp.Post("/v1/"+path, v.token, body)
}

// sameJob is a request to a node, and the request that does its job at Vault.
type sameJob struct {
	name            string
	toNode, toVault []byte
	signatures      float64 // how many Ed25519 signatures the job needs
}

// compareWithVault publishes a table of the jobs. Both servers take turns in each round.
// It also shows the most that any server could reach: the plain server with the job's Ed25519 signatures.
func compareWithVault(t testing.TB, cluster *testcluster.Cluster, b *bot, vault *vaultServer, jobs ...sameJob) {
	node, plain := nodeServer(cluster.Nodes[0]), startPlainServer(t, cluster)
	duration := time.Duration(shortOrLong(1000, 3000)) * time.Millisecond
	toNode, toVault, toPlain := dial(t, node, b.certificate, 64), dial(t, vault.server, nil, 64), dial(t, plain, b.certificate, 64)
	perCPUSecond := func(m measurement) float64 { return 1e6 / m.cpu }
	r := &table{title: "A node and Vault, 64 connections", columns: []string{
		"operation", "node, per CPU-second", "Vault, per CPU-second", "times Vault", "at most, times Vault", "node, per second", "Vault, per second",
	}}
	for _, job := range jobs {
		var own, other rounds
		var unavoidable []float64
		for range 1 + shortOrLong(1, 5) {
			own = append(own, measure(t, node, toNode, 0, duration, repeated(job.toNode)))
			other = append(other, measure(t, vault.server, toVault, 0, duration, repeated(job.toVault)))
			unavoidable = append(unavoidable, measure(t, plain, toPlain, 0, duration/4, repeated(job.toNode)).cpu+job.signatures*measureSignature(t, duration/20))
		}
		own, other = own[1:], other[1:] // the first round warms up
		r.add(job.name, spread(own.values(perCPUSecond)), spread(other.values(perCPUSecond)), spread(ratios(other.values(cpu), own.values(cpu))),
			spread(ratios(other.values(cpu), unavoidable[1:])), spread(own.values(perSecond)), spread(other.values(perSecond)))
	}
	r.publish(t)
	own, _ := testcluster.Memory(t, node.pid)
	other, _ := testcluster.Memory(t, vault.pid)
	r = &table{title: "Highest resident memory under that load, MiB", columns: []string{"node", "Vault", "ratio"}}
	r.add(fmt.Sprint(own>>20), fmt.Sprint(other>>20), formatNumber(float64(own)/float64(other)))
	r.publish(t)
}

// TestAgainstVault compares the most frequent requests. Both servers check the caller and a policy, and write an audit record.
// Vault issues batch tokens at an AppRole login, which is its cheapest way.
func TestAgainstVault(t *testing.T) {
	cluster, vault := newCluster(t, 1, ""), startVault(t)
	b := createFixtures(t, cluster)
	cluster.Run(t, "key", "create", namespace+"/data", "--purpose", "encryption")
	encrypter := &bot{token: cluster.IssueToken(t, b.certificate, testcluster.Grant("key.encrypt", "key", namespace, "data")).GetToken()}
	vault.write(t, "sys/mounts/secret", `{"type": "kv-v2"}`)
	vault.write(t, "sys/mounts/transit", `{"type": "transit"}`)
	vault.write(t, "transit/keys/data", `{}`)
	vault.write(t, "transit/keys/sealed", `{"type": "ecdsa-p256"}`)
	vault.write(t, "transit/keys/eddsa", `{"type": "ed25519"}`)
	vault.write(t, "sys/auth/approle", `{"type": "approle"}`)
	vault.write(t, "auth/approle/role/bot", `{"token_type": "batch", "token_policies": "bot", "role_id": "bot"}`)
	vault.write(t, "auth/approle/role/bot/custom-secret-id", `{"secret_id": "secret"}`)
	testcluster.Eventually(t, "Vault's new mount is ready", time.Minute, func() error {
		return vault.call("POST", "secret/data/static", `{"data": {"secret": "a secret of some length"}}`, nil)
	})
	encrypt := operation{path: "/warder.v1.EncryptionService/Encrypt", body: fmt.Sprintf(`{"namespace":%q,"name":"data","plaintext":%q}`, namespace, secretValue)}
	compareWithVault(t, cluster, b, vault,
		sameJob{"read a secret", readSecret.request(b), vault.request("secret/data/static", ""), 0},
		sameJob{"issue a token", issueToken.request(b), rawhttp.Post("/v1/auth/approle/login", "", `{"role_id":"bot","secret_id":"secret"}`), 1},
		sameJob{"sign an order, Ed25519", signEd25519.request(b), vault.request("transit/sign/eddsa", fmt.Sprintf(`{"input":%q}`, secretValue)), 1},
		sameJob{"sign a digest, P-256", signSealedKey.request(b),
			vault.request("transit/sign/sealed", `{"prehashed":true,"input":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`), 0},
		sameJob{"encrypt 100 bytes", encrypt.request(encrypter), vault.request("transit/encrypt/data", fmt.Sprintf(`{"plaintext":%q}`, secretValue)), 0})
}
