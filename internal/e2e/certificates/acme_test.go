//go:build e2e

package certificates_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// fromGuide returns the first block of code below a heading of the guide.
func fromGuide(t *testing.T, heading string) string {
	page, err := os.ReadFile("../../../docs/guides/mtls.md")
	must(t, err)
	return string(regexp.MustCompile("(?s)### " + heading + "\n.*?```\\w+\n(.*?)```").FindSubmatch(page)[1])
}

// balance passes each connection to the next node that accepts it.
func balance(t *testing.T, nodes []*testcluster.Node) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	var turn atomic.Int32
	pass := func(client net.Conn) {
		defer client.Close()
		for range nodes {
			if node, err := net.Dial("tcp", nodes[int(turn.Add(1))%len(nodes)].API); err == nil {
				go func() { _, _ = io.Copy(node, client); _ = node.Close() }()
				_, _ = io.Copy(client, node)
				return
			}
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go pass(client)
		}
	}()
	return listener.Addr().String()
}

// acmeClient is a server's program that has enrolled.
type acmeClient struct {
	name    string // in its certificate
	renew   func() // nil if it renews by itself
	current func() ([]*x509.Certificate, error)
}

func inFile(s shell, name string) func() ([]*x509.Certificate, error) {
	return func() ([]*x509.Certificate, error) {
		block, _ := pem.Decode([]byte(s.read(name)))
		if block == nil {
			return nil, fmt.Errorf("%s has no certificate", name)
		}
		return x509.ParseCertificates(block.Bytes)
	}
}

func servedAt(address, name string) func() ([]*x509.Certificate, error) {
	return func() ([]*x509.Certificate, error) {
		conn, err := tls.Dial("tcp", address, &tls.Config{ServerName: name, InsecureSkipVerify: true}) // the caller verifies
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates, nil
	}
}

func enrolCertbot(s shell) acmeClient {
	s.write("certbot", `#!/bin/sh
exec /usr/bin/python3 -c 'import sys, certbot.main; sys.exit(certbot.main.main())' --config-dir etc --work-dir work --logs-dir logs "$@"`)
	s.run(fromGuide(s.t, "certbot"))
	renew := func() { s.with("REQUESTS_CA_BUNDLE=ca.pem").run("certbot renew --no-random-sleep-on-renew") }
	return acmeClient{"certbot.plant.example", renew, inFile(s, "etc/live/certbot.plant.example/cert.pem")}
}

func enrolLego(s shell) acmeClient {
	command := strings.TrimSpace(fromGuide(s.t, "lego"))
	s.run(command)
	renew := func() { s.run(strings.TrimSuffix(command, "run") + "renew --no-random-sleep") }
	return acmeClient{"lego.plant.example", renew, inFile(s, ".lego/certificates/lego.plant.example.crt")}
}

// brokerHost is another address than the nodes have, because theirs is refused.
const brokerHost = "127.0.0.2"

func freePort(t *testing.T) string {
	_, port, _ := net.SplitHostPort(testcluster.FreeAddress(t))
	return port
}

func startCaddy(s shell) acmeClient {
	port := freePort(s.t)
	s.write("Caddyfile", fmt.Sprintf("{\nadmin off\nauto_https disable_redirects\nrenew_interval 1s\ndefault_bind %s\nhttps_port %s\n}\n%s",
		brokerHost, port, fromGuide(s.t, "Caddy")))
	s.with("ADDRESS="+brokerHost).start("caddy", "caddy run")
	return acmeClient{name: brokerHost, current: servedAt(brokerHost+":"+port, brokerHost)}
}

func startTraefik(s shell) acmeClient {
	address := testcluster.FreeAddress(s.t)
	s.write("routes.yaml", "http: {routers: {a: {rule: 'Host(`traefik.plant.example`)', service: noop@internal, tls: {certResolver: warder}}}}")
	s.write("traefik.yaml", "global: {checkNewVersion: false}\nlog: {level: INFO}\nproviders: {file: {filename: routes.yaml}}\n"+
		"entryPoints: {web: {address: '"+address+"'}}\n"+fromGuide(s.t, "Traefik"))
	s.run(`sed -i "s|DIRECTORY|$DIRECTORY|; s|KEY_ID|$KEY_ID|; s|HMAC_KEY|$HMAC_KEY|; s|2160|1|" traefik.yaml`)
	s.with("LEGO_CA_CERTIFICATES=ca.pem").start("traefik", "traefik --configFile traefik.yaml")
	return acmeClient{name: "traefik.plant.example", current: servedAt(address, "traefik.plant.example")}
}

// awaitNew waits until a client has a certificate that was issued after since, and that verifies with a CA.
func (c acmeClient) awaitNew(t *testing.T, since time.Time, caPEM string) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(caPEM))
	testcluster.Eventually(t, c.name+" has a new certificate", 3*time.Minute, func() error {
		chain, err := c.current()
		if err != nil {
			return err
		}
		if issued := chain[0].NotAfter.Add(-lifetime); issued.Before(since.Truncate(time.Second)) {
			return fmt.Errorf("it was issued at %s", issued)
		}
		_, err = chain[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: c.name, CurrentTime: chain[0].NotAfter})
		return err
	})
}

// lifetime is that of all certificates. It is short, so that the clients renew, and a rotation ends, while the test runs.
const lifetime = time.Minute

// TestRealACMEClients lets four clients enrol with the guide's lines. They renew after the leader's crash, during and after a rotation of the device
// CA, and after one of the cluster's CA. A device then connects to Mosquitto, which has Caddy's certificate.
func TestRealACMEClients(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	s := newShell(t, cluster.ContextFile()).with("LIFETIME="+lifetime.String(), "NODE=https://"+balance(t, cluster.Nodes))
	s.write("servers.cedar", `permit (principal is Workload, action == Action::"acme.order", resource == DeviceProfile::"plant/servers")
		when { context.dns like "*.plant.example" || context.ip == "`+brokerHost+`" };`)
	s.run(`cp "$(dirname "$WARDER_CONTEXT")/ca.pem" .
		warder device ca create plant/first --subject CN=first
		warder device ca create plant/second --subject CN=second
		warder device profile put plant/meters --issuer first --lifetime $LIFETIME --renew-after-expiry 1d
		warder device profile put plant/servers --issuer first --acme --lifetime $LIFETIME
		warder policy put plant/servers servers.cedar
		warder device token plant/meter --profile meters >token
		warder device enrol --enrolment-token @token --out meter --endpoint $NODE --ca ca.pem`)
	first, second := s.run("warder device ca show plant/first --pem"), s.run("warder device ca show plant/second --pem")

	var clients []acmeClient
	since := time.Now()
	for i, enrol := range []func(shell) acmeClient{startCaddy, startTraefik, enrolCertbot, enrolLego} {
		var key struct{ KeyID, HMACKey string }
		workload := s.with(fmt.Sprint("WORKLOAD=workload:plant/server-", i))
		workload.run("warder identity create $WORKLOAD")
		must(t, json.Unmarshal([]byte(workload.run("warder device acme key $WORKLOAD --profile servers --format json")), &key))
		clients = append(clients, enrol(s.with("DIRECTORY="+s.run("echo $NODE")+"/acme/plant/servers/directory", "KEY_ID="+key.KeyID, "HMAC_KEY="+key.HMACKey)))
		clients[i].awaitNew(t, since, first)
	}
	renewAll := func(clients []acmeClient, caPEM string) {
		t.Helper()
		since := time.Now()
		for _, c := range clients {
			if c.renew != nil {
				c.renew()
			}
			c.awaitNew(t, since, caPEM)
		}
	}

	t.Log("The leader crashes, and the device CA rotates. Servers stay with the first CA until the devices have had their time.")
	leader := cluster.Leader(t)
	leader.Kill()
	s.run("warder device ca rotate plant/first --to second --yes")
	rotated := time.Now()
	renewAll(clients[2:], first)
	connect(t, s, "first")
	leader.Start(t)
	cluster.WaitReady(t, leader)

	t.Log("The cluster's CA rotates too, and the clients keep their ca.pem.")
	s.run("warder operator rotate authority --yes")
	testcluster.Sleep(t, time.Until(rotated.Add(lifetime+time.Second)))
	renewAll(clients, second)
	connect(t, s, "second")

	s.run("warder identity revoke workload:plant/server-3 --yes")
	s.run("warder agent crl plant/first --out all.crl --ca-out all.pem --once --endpoint $NODE --ca ca.pem")
	s.fails("openssl verify -no_check_time -CAfile all.pem -CRLfile all.crl -crl_check .lego/certificates/lego.plant.example.crt", "certificate revoked")
}

// connect lets the device renew, and publish to a Mosquitto that has Caddy's present certificate. Each verifies the other.
func connect(t *testing.T, s shell, issuer string) {
	t.Helper()
	s = s.with("HOST="+brokerHost, "PORT="+freePort(t))
	s.run(`warder identity renew --context meter/context.yaml
		warder agent crl plant/first --out devices.crl --ca-out devices.pem --once --endpoint $NODE --ca ca.pem
		cp .local/share/caddy/certificates/*/$HOST/$HOST.{crt,key} .
		openssl x509 -in $HOST.crt -noout -issuer | grep ` + issuer + `
		printf '%s\n' "user $(id -un)" "listener $PORT $HOST" "certfile $HOST.crt" "keyfile $HOST.key" 'cafile devices.pem' 'crlfile devices.crl' \
			'require_certificate true' 'use_identity_as_username true' >mosquitto.conf`)
	defer s.start("mosquitto", "mosquitto -c mosquitto.conf")()
	testcluster.Eventually(t, "the device publishes", 20*time.Second, func() error {
		out, err := s.try("mosquitto_pub -h $HOST -p $PORT --cafile meter/device-ca.pem --cert meter/certificate.pem --key meter/key.pem -q 1 -t a -m b")
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}
