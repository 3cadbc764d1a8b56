//go:build e2e

package workloads_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
	"warder/internal/wait"
)

// vaultBalancer passes TLS through, and names each client with the PROXY protocol.
const vaultBalancer = `defaults
	mode tcp
	timeout connect 5s
	timeout client 5m
	timeout server 5m
listen vault
	bind %s
	balance roundrobin
	option httpchk GET /v1/sys/health
	option redispatch
	default-server check check-ssl verify none inter 1s fall 2 rise 1 send-proxy-v2 check-send-proxy
	server one %s
	server two %s
`

// vaultCaller is a machine with Vault's clients. As Vault's Go client does, it repeats a request twice after a failure of the server.
type vaultCaller struct {
	*http.Client
	url     string
	repeats *atomic.Int64
}

type vaultAnswer struct {
	Auth struct {
		Token   string `json:"client_token"`
		Seconds int    `json:"lease_duration"`
	}
	Data struct{ Data struct{ Owner string } }
}

func (c vaultCaller) call(method, path, token, body string) (answer vaultAnswer, status int, err error) {
	for attempt := 0; ; attempt++ {
		if answer, status, err = c.callOnce(method, path, token, body); attempt == 2 || status/100 == 2 || status/100 == 4 {
			return answer, status, err
		}
		c.repeats.Add(1)
		time.Sleep(time.Second)
	}
}

func (c vaultCaller) callOnce(method, path, token, body string) (answer vaultAnswer, status int, _ error) {
	request, err := http.NewRequest(method, c.url+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		return answer, 0, err
	}
	request.Header.Set("X-Vault-Token", token)
	response, err := c.Do(request)
	if err != nil {
		return answer, 0, err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return answer, response.StatusCode, fmt.Errorf("%s: status %d: %s", path, response.StatusCode, text)
	}
	return answer, response.StatusCode, json.Unmarshal(text, &answer)
}

// keepReading logs in again only shortly before its token ends, as Vault Agent does. It returns the first failure.
func (c vaultCaller) keepReading(ctx context.Context, name, login string, reads *atomic.Int64) error {
	var session vaultAnswer
	var logInAt time.Time
	for ctx.Err() == nil {
		if began := time.Now(); began.After(logInAt) {
			var err error
			if session, _, err = c.call("POST", "auth/approle/login", "", login); err != nil {
				return err
			}
			logInAt = began.Add(time.Duration(session.Auth.Seconds) * time.Second * 4 / 5)
		}
		secret, _, err := c.call("GET", "secret/data/"+name, session.Auth.Token, "")
		if err != nil || secret.Data.Data.Owner != name {
			return fmt.Errorf("%s reads %+v: %w", name, secret.Data, err)
		}
		reads.Add(1)
		_ = wait.Sleep(ctx, 20*time.Second) // the loop checks ctx
	}
	return nil
}

// TestTwoVaultEndpointsBehindABalancer keeps 2,000 sessions for longer than two of them last. Meanwhile a replica is replaced,
// the leader is killed, and a stranger sends wrong logins for a role that is in use.
func TestTwoVaultEndpointsBehindABalancer(t *testing.T) {
	const machines, sessions = 20, 2000
	cluster := testcluster.New(t, testcluster.Options{})
	roots := x509.NewCertPool()
	ca, err := os.ReadFile(cluster.PrepareVaultEndpoints(t))
	if err != nil || !roots.AppendCertsFromPEM(ca) {
		t.Fatal(err)
	}
	logins := addVaultRoles(t, cluster, machines)
	flags := []string{"--proxy-from=127.0.0.1", "--vault-auth=approle=shop", "--vault-path=secret/=shop"}
	one := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t), flags...)
	two := cluster.StartVaultEndpoint(t, testcluster.FreeAddress(t), flags...)
	balancer := testcluster.FreeAddress(t)
	config := writeVaultFile(t, "haproxy.cfg", fmt.Sprintf(vaultBalancer, balancer, one.Address, two.Address))
	startListening(t, balancer, "/usr/sbin/haproxy -db -f "+config)

	var reads, repeats, refusals atomic.Int64
	machine := func(number int) vaultCaller {
		dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(number+1))}}
		transport := &http.Transport{
			DialContext: dialer.DialContext, TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "localhost"}, MaxIdleConnsPerHost: 32,
		}
		t.Cleanup(transport.CloseIdleConnections)
		return vaultCaller{&http.Client{Transport: transport, Timeout: time.Minute}, "https://" + balancer, &repeats}
	}
	ctx, stop := context.WithTimeout(t.Context(), 150*time.Second)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for number, login := range logins {
		caller := machine(number)
		for i := range sessions / machines {
			running.Go(func() {
				_ = wait.Sleep(ctx, time.Duration(i*machines+number)*20*time.Second/sessions) // keepReading checks ctx
				if err := caller.keepReading(ctx, fmt.Sprint("w", number), login, &reads); err != nil {
					t.Error(err)
					stop()
				}
			})
		}
	}
	stranger := machine(machines)
	for range 200 {
		running.Go(func() {
			for ctx.Err() == nil {
				_, status, _ := stranger.callOnce("POST", "auth/approle/login", "", `{"role_id": "w0", "secret_id": "wrong"}`)
				if status == http.StatusBadRequest {
					refusals.Add(1)
				}
				_ = wait.Sleep(ctx, 10*time.Millisecond) // the loop checks ctx
			}
		})
	}

	testcluster.Sleep(t, 35*time.Second)
	one.Stop()
	cluster.StartVaultEndpoint(t, one.Address, flags...)
	testcluster.Sleep(t, 30*time.Second)
	leader := cluster.Leader(t)
	leader.Kill()
	testcluster.Sleep(t, 30*time.Second)
	leader.Start(t)
	running.Wait()

	t.Logf("%d reads, %d repeated requests, %d refused logins of the stranger", reads.Load(), repeats.Load(), refusals.Load())
	if reads.Load() < 6*sessions || refusals.Load() < 1000 {
		t.Error("the clients were too slow to show anything")
	}
	if alerts := cluster.Run(t, "alert", "list"); strings.Contains(alerts, "workload:") {
		t.Errorf("there are alerts:\n%s", alerts)
	}
}

// addVaultRoles returns the logins of the AppRoles w0, w1 and so on. Each may read the secret with its name, for a minute.
func addVaultRoles(t *testing.T, cluster *testcluster.Cluster, count int) (logins []string) {
	policy := `permit (principal is Workload, action == Action::"token.issue", resource);`
	for i := range count {
		name := fmt.Sprint("w", i)
		cluster.Run(t, "identity", "create", "workload:shop/"+name)
		cluster.Run(t, "issuer", "add", "shop/"+name, "--preset", "approle", "--identity", "workload:shop/"+name, "--ttl", "1m")
		cluster.Run(t, "secret", "put", "shop/"+name, "--field", "owner=@"+writeVaultFile(t, "owner", name), "--vault-path", "secret/"+name)
		var added struct{ Secret string }
		printed := cluster.Run(t, "issuer", "secret-id", "add", "shop/"+name, "--format", "json")
		if err := json.Unmarshal([]byte(printed), &added); err != nil {
			t.Fatal(err)
		}
		logins = append(logins, fmt.Sprintf(`{"role_id": %q, "secret_id": %q}`, name, added.Secret))
		policy += fmt.Sprintf(`permit (principal == Workload::"shop/%s", action == Action::"credential.reveal", resource)
			when { context.vault_path == "secret/%[1]s" };`, name)
	}
	cluster.Run(t, "policy", "put", "shop/readers", writeVaultFile(t, "readers.cedar", policy))
	return logins
}
