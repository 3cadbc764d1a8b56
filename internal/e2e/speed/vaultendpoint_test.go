//go:build e2e

package speed_test

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

const (
	vaultClients  = 32
	vaultSecretID = "2b1f0f0e-6a52-4c0f-9a3d-7a1f4c6f2e11"
)

// vaultAPI is Vault, or an endpoint with its node. Both have the AppRole "bot", which may read secret/static.
type vaultAPI struct {
	*server // that listens
	client  *http.Client
	behind  *server // the endpoint's node, or nil
	tokens  []string
}

func newVaultAPI(t testing.TB, front, behind *server) *vaultAPI {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, MaxIdleConnsPerHost: vaultClients}
	t.Cleanup(transport.CloseIdleConnections)
	return &vaultAPI{server: front, behind: behind, client: &http.Client{Transport: transport}}
}

func (v *vaultAPI) send(method, path, token, body string) ([]byte, error) {
	request, err := http.NewRequest(method, "https://"+v.address+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Vault-Token", token)
	response, err := v.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode > http.StatusNoContent {
		return nil, fmt.Errorf("%s: status %d: %s", path, response.StatusCode, text)
	}
	return text, err
}

func (v *vaultAPI) logIn() (token string, _ error) {
	text, err := v.send("POST", "auth/approle/login", "", `{"role_id":"bot","secret_id":"`+vaultSecretID+`"}`)
	if err != nil {
		return "", err
	}
	var answer struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	err = json.Unmarshal(text, &answer)
	return answer.Auth.Token, err
}

func (v *vaultAPI) readInSession(number int64) error {
	_, err := v.send("GET", "secret/data/static", v.tokens[number%int64(len(v.tokens))], "")
	return err
}

func (v *vaultAPI) readMissingPath(number int64) error {
	_, err := v.send("GET", fmt.Sprint("secret/data/missing/", number), v.tokens[number%int64(len(v.tokens))], "")
	if err != nil && strings.Contains(err.Error(), "status 404") {
		return nil
	}
	return fmt.Errorf("a missing path gives: %w", err)
}

// inNewSession logs in, sends requests, and revokes the token.
func (v *vaultAPI) inNewSession(paths ...string) error {
	token, err := v.logIn()
	if err != nil {
		return err
	}
	for _, path := range paths {
		if _, err := v.send("GET", path, token, ""); err != nil {
			return err
		}
	}
	_, err = v.send("PUT", "auth/token/revoke-self", token, "")
	return err
}

func (v *vaultAPI) refreshAsExternalSecrets(int64) error {
	return v.inNewSession("secret/data/static", "auth/token/lookup-self")
}

// measure counts the CPU time of the endpoint and its node together.
func (v *vaultAPI) measure(t testing.TB, duration time.Duration, job func(*vaultAPI, int64) error) measurement {
	var number atomic.Int64
	call := func(int) error { return job(v, number.Add(1)) }
	if v.behind == nil {
		return measureFor(t, v.server, vaultClients, duration, call)
	}
	before := v.behind.cpuTime(t)
	m := measureFor(t, v.server, vaultClients, duration, call)
	m.cpu += (v.behind.cpuTime(t) - before).Seconds() * 1e6 / m.requests
	return m
}

func startVaultEndpoint(t testing.TB) *vaultAPI {
	cluster, dir := newCluster(t, 1, ""), t.TempDir()
	for name, text := range map[string]string{
		"secret-id": vaultSecretID, "value": "a secret of some length",
		"policy": `permit (principal is Workload, action in [Action::"token.issue", Action::"credential.reveal"], resource);`,
	} {
		expectNoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	for _, command := range []string{
		"identity create workload:shop/bot", "issuer add shop/bot --preset approle --identity workload:shop/bot --ttl 1h",
		"issuer secret-id add shop/bot --secret @DIR/secret-id --ttl never", "policy put shop/bot DIR/policy",
		"secret put shop/static --field secret=@DIR/value --vault-path secret/static",
	} {
		cluster.Run(t, strings.Fields(strings.ReplaceAll(command, "DIR", dir))...)
	}
	return startEndpointAt(t, cluster)
}

// startEndpointAt serves the AppRoles and the secrets of the namespace shop.
func startEndpointAt(t testing.TB, cluster *testcluster.Cluster) *vaultAPI {
	cluster.PrepareVaultEndpoints(t)
	endpoint := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t),
		"--drain=0s", "--vault-auth=approle=shop", "--vault-path=secret/=shop")
	return newVaultAPI(t, &server{address: endpoint.Address, pid: endpoint.PID}, nodeServer(cluster.Nodes[0]))
}

// TestVaultEndpointAgainstVault sends the same requests to Vault, and to an endpoint with its node.
func TestVaultEndpointAgainstVault(t *testing.T) {
	endpoint, other := startVaultEndpoint(t), startVault(t)
	other.write(t, "sys/mounts/secret", `{"type": "kv-v2"}`)
	other.write(t, "sys/auth/approle", `{"type": "approle"}`)
	other.write(t, "auth/approle/role/bot", `{"token_policies": "bot", "role_id": "bot", "token_ttl": "1h"}`)
	other.write(t, "auth/approle/role/bot/custom-secret-id", `{"secret_id": "`+vaultSecretID+`"}`)
	testcluster.Eventually(t, "Vault's new mount is ready", time.Minute, func() error {
		return other.call("POST", "secret/data/static", `{"data": {"secret": "a secret of some length"}}`, nil)
	})
	vault := newVaultAPI(t, other.server, nil)
	for _, s := range []*vaultAPI{endpoint, vault} {
		for range 1000 {
			token, err := s.logIn()
			expectNoError(t, err)
			s.tokens = append(s.tokens, token)
		}
	}
	r := newEndpointTable("An endpoint with its node, and Vault")
	compareEndpoint(t, r, endpoint, vault, "a read, in 1,000 sessions", (*vaultAPI).readInSession)
	compareEndpoint(t, r, endpoint, vault, "a path that does not exist", (*vaultAPI).readMissingPath)
	compareEndpoint(t, r, endpoint, vault, "login, read, lookup and revocation", (*vaultAPI).refreshAsExternalSecrets)
	r.publish(t)
}

func newEndpointTable(title string) *table {
	return &table{title: title, columns: []string{
		"operation", "Warder, per CPU-second", "Vault, per CPU-second", "times Vault", "Warder, per second", "Vault, per second",
	}}
}

// compareEndpoint lets both servers do a job in turns, and adds its row to a table.
func compareEndpoint(t testing.TB, r *table, endpoint, vault *vaultAPI, name string, job func(*vaultAPI, int64) error) {
	servers, all := []*vaultAPI{endpoint, vault}, map[*vaultAPI]rounds{}
	for round := range 1 + shortOrLong(1, 5) {
		for _, i := range turns(round, len(servers)) {
			if m := servers[i].measure(t, 2*time.Second, job); round > 0 { // the first round warms up
				all[servers[i]] = append(all[servers[i]], m)
			}
		}
	}
	r.add(name, spread(all[endpoint].values(perCPUSecond)), spread(all[vault].values(perCPUSecond)),
		spread(ratios(all[vault].values(cpu), all[endpoint].values(cpu))),
		spread(all[endpoint].values(perSecond)), spread(all[vault].values(perSecond)))
}

// TestVaultEndpointKeepsNothingOfALogin compares the endpoint's memory after some logins, and after ten times as many.
func TestVaultEndpointKeepsNothingOfALogin(t *testing.T) {
	endpoint, first := startVaultEndpoint(t), int64(shortOrLong(2000, 10_000))
	var logins atomic.Int64
	memoryAfter := func(total int64) float64 {
		measureCalls(t, endpoint.server, vaultClients, func(int, time.Time) (time.Time, bool, error) {
			if logins.Add(1) > total {
				return time.Now(), false, nil
			}
			return time.Now(), true, endpoint.inNewSession()
		})
		highest, _ := testcluster.Memory(t, endpoint.pid)
		return float64(highest) / (1 << 20)
	}
	early, late := memoryAfter(first), memoryAfter(10*first)
	r := &table{title: "An endpoint's highest resident memory", columns: []string{"logins", "MiB"}}
	r.add(fmt.Sprint(first), formatNumber(early))
	r.add(fmt.Sprint(10*first), formatNumber(late))
	r.publish(t)
	if late > 1.2*early {
		t.Error("the memory grows with the logins")
	}
}
