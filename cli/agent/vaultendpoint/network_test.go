package vaultendpoint_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestTheEndpointRefusesToStartWithMistakes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		for flags, want := range map[string]string{
			mounts + " --listen :8200":                           "without TLS",
			mounts + " --listen 192.0.2.1:8200":                  "without TLS",
			mounts + " --tls-cert $DIR/none --tls-key $DIR/none": "TLS certificate",
			mounts + " --proxy-from balancer":                    "invalid --proxy-from",
			mounts + " --vault-auth approle=shop":                "give each value once",
			mounts + " --vault-auth-any-role jwt=shop":           "name the issuer",
			mounts + " --vault-default-role jwt=ci":              "name a mount of --vault-auth",
			" --vault-path secret/=shop":                         "needs --vault-auth",
		} {
			f.Fails("agent vault --context $DIR/edge/context.yaml"+flags, want)
		}
		f.Fails("agent vault"+mounts, "only a workload")
	})
}

// sendRaw writes to a new connection, and returns all that the endpoint answers.
func (r *replica) sendRaw(text string) (answer string, took time.Duration) {
	conn, err := memnet.Of(r.T).Dial(r.T.Context(), "tcp", strings.TrimPrefix(r.url, "http://"))
	r.Check(err)
	defer conn.Close()
	began := time.Now()
	_, _ = io.WriteString(conn, text)
	received, _ := io.ReadAll(conn)
	return string(received), time.Since(began)
}

func TestBadRequestsGetAQuickError(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		r := f.start(mounts)
		token := r.logIn(web)
		for line, want := range map[string]string{
			`POST auth/approle/login {"role_id":`:                                    "400",
			`POST auth/approle/login {"role_id":7}`:                                  "400",
			`POST auth/approle/login {"role_id":"web"}`:                              "400",
			`POST auth/approle/login {"role_id":"` + strings.Repeat("x", 300) + `"}`: "400",
			`POST auth/approle/login ` + strings.Repeat(" ", 33<<10):                 "413",
			`PUT secret/data/db {"data":{"a":"` + "\xff" + `"}}`:                     "400",
			`PUT secret/data/db {"data":{"a":` + nested(65) + `}}`:                   "400",
			`PUT secret/data/db {"data":{"a":1},"options":{"cas":1.5}}`:              "400",
			`GET secret/data/db?version=x`:                                           "400",
			`GET secret/data/db` + strings.Repeat("x", 5000):                         "400",
			`GET secret/data/db%ff`:                                                  "400",
			`LIST secret/metadata/db%ff`:                                             "400",
			`BREW secret/data/db`:                                                    "405",
			`POST auth/token/create {"ttl":"soon"}`:                                  "400",
		} {
			r.expect(token, line, "^"+want+` \{"errors":\[".+"\]\}`)
		}
		for _, wrong := range []string{"", "hvs.CAESI", token[:len(token)-2], token + "A"} {
			r.expect(wrong, readDB, badToken)
		}
		head := "PUT /v1/secret/data/db HTTP/1.1\r\nHost: vault\r\nConnection: close\r\nX-Vault-Token: " + token + "\r\nContent-Length: "
		for _, c := range []struct {
			text, want string
			within     time.Duration
		}{
			{head + "99999999\r\n\r\n", `(?s)^HTTP/1.1 413 .*\{"errors":`, time.Second},
			{head + "10\r\n\r\n{", `(?s)^HTTP/1.1 408 .*\{"errors":`, 11 * time.Second},
			{"GET /v1/sys/health HTTP/1.1\r\n", "", 6 * time.Second},
			{"PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n" + head + "0\r\n\r\n", "^HTTP/1.1 400", time.Second}, // nobody is a balancer
		} {
			answer, took := r.sendRaw(c.text)
			f.Match(c.text[:20], answer, []string{c.want})
			if took > c.within {
				t.Errorf("%s came after %s", c.want, took)
			}
		}
		r.expect(token, readDB, "^200")
	})
}

func nested(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

// behindBalancer returns the replica as a client sees it whose balancer sends the PROXY protocol.
func (r *replica) behindBalancer(address string) *replica {
	seen := *r
	transport := &http.Transport{DialContext: func(ctx context.Context, network, to string) (net.Conn, error) {
		conn, err := memnet.From(r.T, "127.0.0.9").Dial(ctx, network, to)
		if err == nil {
			_, err = fmt.Fprintf(conn, "PROXY TCP4 %s 192.0.2.200 40000 8200\r\n", address)
		}
		return conn, err
	}}
	r.T.Cleanup(transport.CloseIdleConnections)
	seen.client = &http.Client{Transport: transport}
	return &seen
}

func TestFailedLoginsSlowOnlyTheirClient(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web, other := f.newShop(), f.addRole("other")
		r := f.start(mounts + " --proxy-from 127.0.0.8/30")
		flooder, neighbour := r.behindBalancer("192.0.2.1"), r.behindBalancer("192.0.2.2")
		flood := func(count int, roleID func(int) string) {
			var attempts sync.WaitGroup
			for i := range count {
				attempts.Go(func() {
					flooder.expect("", "POST auth/approle/login "+role{RoleID: roleID(i), SecretID: "x"}.body(), badLogin)
				})
			}
			attempts.Wait()
		}
		check := func(what string, at *replica, as role, isSlow bool) {
			t.Helper()
			began := time.Now()
			at.logIn(as)
			if took := time.Since(began); (took >= time.Second) != isSlow || took > 3*time.Second {
				t.Errorf("the login of %s took %s", what, took)
			}
		}
		flood(30, func(int) string { return web.RoleID })
		check("the same address and role", flooder, web, true)
		check("another role", flooder, other, false)
		check("another address", neighbour, web, false)
		check("a client without a balancer", r, web, false)
		flood(100, func(i int) string { return fmt.Sprint(i) })
		check("an address that tries many roles", flooder, other, true)
		time.Sleep(time.Minute)
		check("the address a minute later", flooder, web, false)

		without := *r
		without.client = &http.Client{Transport: &http.Transport{DialContext: memnet.From(t, "127.0.0.9").Dial}}
		without.expect("", "GET sys/health", `!^\d`)
	})
}

func TestAnOutageGives503AndShowsInTheChecks(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		r := f.start(mounts + " --metrics-listen 127.0.0.1:0 --drain 5s")
		monitoring := "http://" + r.awaitLog(`health checks are on (\S+)`)
		expectPage := func(path string, patterns ...string) {
			t.Helper()
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, monitoring+path, nil)
			f.Match(path, r.send(request), patterns)
		}
		token := r.logIn(web)
		r.expect(token, readDB, "^200")
		r.expect("", "GET sys/health", "^200")
		expectPage("/readyz", "^200")
		expectPage("/metrics", `warder_vault_logins_total\{mount="approle",result="accepted"\} 1`,
			`warder_vault_requests_total\{route="read",status="200"\} 1`, "warder_vault_ready 1")

		f.Node.Seal(t)
		r.expect(token, readDB, `^503 \{"errors"`)
		r.expect("", "POST auth/approle/login "+web.body(), "^503")
		time.Sleep(time.Minute)
		r.expect("", "GET sys/health", "^503")
		expectPage("/readyz", "^503")
		expectPage("/healthz", "^200")
		late := f.start(mounts)
		late.expect(token, readDB, "^503")

		f.Warder("operator unseal --socket $SOCKET")
		late.awaitLog("can use the cluster again")
		r.awaitLog("can use the cluster again")
		late.expect(token, readDB, "^200")

		go r.stop()
		time.Sleep(time.Second)
		r.expect("", "GET sys/health", "^503 .*stopping")
		r.expect(token, readDB, "^200")
	})
}

func TestTheEndpointRenewsItsTLSCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.Warder("device ca create edge/servers")
		f.Warder("device profile put edge/servers --issuer servers --server --dns vault.example --lifetime 10m")
		f.Pipe(f.Warder("device token edge/vault-1 --profile servers"), "device enrol --enrolment-token - --out $DIR/tls")
		address := strings.TrimPrefix(f.start(mounts+" --tls-context $DIR/tls/context.yaml").url, "http://")
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(f.ReadFile("tls/device-ca.pem")))
		for _, pause := range []time.Duration{0, 11 * time.Minute} { // the first certificate has then expired
			time.Sleep(pause)
			inner, err := memnet.Of(t).Dial(t.Context(), "tcp", address)
			f.Check(err)
			conn := tls.Client(inner, &tls.Config{RootCAs: roots, ServerName: "vault.example"})
			f.Check(conn.HandshakeContext(t.Context()))
			f.Check(conn.Close())
		}
	})
}
