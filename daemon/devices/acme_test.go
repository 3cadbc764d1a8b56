package devices_test

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/crypto/acme"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

const brokerPolicy = `permit (principal == Workload::"plant/broker", action == Action::"acme.order", resource == DeviceProfile::"plant/servers")
when { context.dns like "*.plant.example" || context.wildcard == "*.edge.plant.example" || context.ip like "192.0.2.*" || context.ip like "127.*" };`

// acmeFixture is a cluster with the profile plant/servers, and the workload plant/broker that may order by it.
type acmeFixture struct {
	fleetFixture
	http *http.Client
}

func setUpACME(base *testnode.Fixture) acmeFixture {
	f := setUpFleet(base, "")
	f.Warder("device profile put plant/servers --issuer devices --acme --subject CN={name},O=Acme --lifetime 90d", "ACME path +/acme/plant/servers/directory")
	f.Warder("identity create workload:plant/broker")
	f.Pipe(brokerPolicy, "policy put plant/broker -")
	return acmeFixture{f, f.client(nil).Client}
}

func (f acmeFixture) url(rest string) string {
	return "https://" + f.Node.Config.API.Advertise + "/acme/plant/servers/" + rest
}

func (f acmeFixture) binding(workload, flags string) *acme.ExternalAccountBinding {
	f.T.Helper()
	var key struct{ KeyID, HMACKey string }
	f.Check(json.Unmarshal([]byte(f.Warder("device acme key workload:plant/"+workload+" --profile servers --format json "+flags)), &key))
	secret, err := base64.RawURLEncoding.DecodeString(key.HMACKey)
	f.Check(err)
	return &acme.ExternalAccountBinding{KID: key.KeyID, Key: secret}
}

// stranger returns a client that has no account, and repeats no request.
func (f acmeFixture) stranger() *acme.Client {
	key, _ := testnode.NewCSR(f.T)
	return &acme.Client{
		Key: key, DirectoryURL: f.url("directory"), HTTPClient: f.http, RetryBackoff: func(int, *http.Request, *http.Response) time.Duration { return 0 },
	}
}

func (f acmeFixture) tryRegister(c *acme.Client, with *acme.ExternalAccountBinding) error {
	_, err := c.Register(f.T.Context(), &acme.Account{ExternalAccountBinding: with, Contact: []string{"mailto:ops@plant.example"}}, acme.AcceptTOS)
	return err
}

func (f acmeFixture) register(workload string) *acme.Client {
	f.T.Helper()
	c := f.stranger()
	f.Check(f.tryRegister(c, f.binding(workload, "")))
	return c
}

func (f acmeFixture) order(c *acme.Client, names ...string) (*acme.Order, error) {
	var ids []acme.AuthzID
	for _, name := range names {
		ids = append(ids, acme.AuthzID{Type: map[bool]string{true: "dns", false: "ip"}[net.ParseIP(name) == nil], Value: name})
	}
	return c.AuthorizeOrder(f.T.Context(), ids)
}

func (f acmeFixture) finalize(c *acme.Client, order *acme.Order, key crypto.Signer, names ...string) (*tls.Certificate, error) {
	template := &x509.CertificateRequest{Subject: pkix.Name{Organization: []string{"Evil"}}}
	for _, name := range names {
		if address := net.ParseIP(name); address != nil {
			template.IPAddresses = append(template.IPAddresses, address)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	f.Check(err)
	chain, _, err := c.CreateOrderCert(f.T.Context(), order.FinalizeURL, csr, true)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(chain[0])
	return &tls.Certificate{Certificate: chain, Leaf: leaf, PrivateKey: key}, err
}

func (f acmeFixture) certificate(c *acme.Client, names ...string) *tls.Certificate {
	f.T.Helper()
	order, err := f.order(c, names...)
	f.Check(err)
	key, _ := testnode.NewCSR(f.T)
	issued, err := f.finalize(c, order, key, names...)
	f.Check(err)
	return issued
}

func (f acmeFixture) wantError(err error, pattern string) {
	f.T.Helper()
	if !regexp.MustCompile(pattern).MatchString(fmt.Sprint(err)) {
		f.T.Errorf("got %v, want %q", err, pattern)
	}
}

func (f acmeFixture) refusesOrder(c *acme.Client, pattern string, names ...string) {
	f.T.Helper()
	_, err := f.order(c, names...)
	f.wantError(err, pattern)
}

func TestACMEIssuesWhatPoliciesPermit(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		c := f.register("broker")
		issued := f.certificate(c, "MQTT.plant.example", "*.edge.plant.example", "192.0.2.40")
		leaf := issued.Leaf
		got := fmt.Sprintln(leaf.Subject, leaf.DNSNames, leaf.IPAddresses, leaf.URIs, leaf.ExtKeyUsage, leaf.NotAfter.Sub(leaf.NotBefore))
		if want := "CN=mqtt.plant.example,O=Acme [mqtt.plant.example *.edge.plant.example] [192.0.2.40] [] [serverAuth] 2160h1m0s\n"; got != want {
			t.Errorf("got %swant %s", got, want)
		}
		if len(issued.Certificate) != 2 {
			t.Errorf("the chain has %d certificates, but certbot needs the issuer's", len(issued.Certificate))
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(f.Warder("device ca show plant/devices --pem")))
		_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "a.edge.plant.example"})
		f.Check(err)
		if subject := f.certificate(c, "192.0.2.41").Leaf.Subject.String(); subject != "O=Acme" {
			t.Errorf("a certificate without a DNS name has the subject %s", subject)
		}
		f.refuses(issued, renewPath, "", newDeviceKey(t).csr, "^401 ")
		f.Fails("operator product devices off", "an ACME account of workload:plant/broker")
		f.Warder("device acme list -n plant --workload broker", `plant/broker +servers +\w+ +valid +mqtt.plant.example,\*.edge.plant.example,192.0.2.40 +devices`)
		serial := leaf.SerialNumber.Text(16)
		f.Warder("audit search --action acme.order --format json",
			`"mqtt.plant.example".*`+serial, serial+`.*"\*.edge.plant.example"`, `"192.0.2.40".*`+serial, `"authentication": ?"acme"`)

		for name, want := range map[string]string{
			"plant.example": "no policy permits plant.example to workload:plant/broker", "*.plant.example": "no policy permits", "198.51.100.1": "no policy permits",
			"192.0.2.evil.example": "no policy permits", "a b.plant.example": "not a DNS name", "*.*.plant.example": "not a DNS name",
			"\u212a.plant.example": "not a DNS name", "::ffff:192.0.2.40": "not a server's IP address", strings.Repeat("a.", 60) + "plant.example": "at most 128",
			strings.Split(f.Node.Config.API.Advertise, ":")[0]: "could pose as a node",
		} {
			f.refusesOrder(c, "rejectedIdentifier.*"+want, "mqtt.plant.example", name)
		}
		f.Warder("audit search --action acme.order --decision deny --format json", `"198.51.100.1"`)

		t.Log("The request must have the order's names, and the policies decide again.")
		order, err := f.order(c, "a.plant.example")
		f.Check(err)
		key, _ := testnode.NewCSR(t)
		_, err = f.finalize(c, order, key, "a.plant.example", "b.plant.example")
		f.wantError(err, "badCSR.*exactly the names")
		_, err = f.finalize(c, order, c.Key, "a.plant.example")
		f.wantError(err, "badCSR.*another key than the account")
		f.Pipe(`permit (principal == Workload::"plant/broker", action, resource);`, "policy put plant/broker -")
		_, err = f.finalize(c, order, key, "a.plant.example")
		f.wantError(err, "no policy permits a.plant.example")
		f.Pipe(brokerPolicy, "policy put plant/broker -")
		first, err := f.finalize(c, order, key, "a.plant.example")
		f.Check(err)
		if again, err := f.finalize(c, order, key, "a.plant.example"); err != nil || !again.Leaf.Equal(first.Leaf) {
			t.Errorf("a repeated request has got another certificate: %v", err)
		}
		other, _ := testnode.NewCSR(t)
		_, err = f.finalize(c, order, other, "a.plant.example")
		f.wantError(err, "orderNotReady")
		_, err = f.register("broker").GetOrder(t.Context(), order.URI)
		f.wantError(err, "404 .*no such order")
	})
}

func TestACMEIsOffUntilAProfileAllowsIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		f.refuses(nil, "/acme/plant/meters/directory", "", nil, "^404 .*no profile with this name allows ACME")
		f.Fails("device acme key workload:plant/broker --profile meters", "no profile with this name allows ACME")
		f.Fails("device acme key workload:plant/nobody --profile servers", "no such identity")
		f.Fails("device acme key device:plant/a --profile servers", "only a workload")
		f.Fails("device profile put plant/x --issuer devices --acme --subject CN={id}", "a workload has neither")
		node, _, _ := strings.Cut(f.Node.Config.API.Advertise, ":")
		f.WantExit(0, "device profile put plant/beside --issuer devices --server --ip "+node, "warning: a certificate for .* could pose as a node")
		c := f.register("broker")
		const withoutACME = "device profile put plant/servers --issuer devices --server --acme=false --subject CN={name} --lifetime 90d --yes"
		f.WantExit(2, withoutACME, "stops the renewals of workload:plant/broker", "--stop-programs")
		if _, stderr, _ := f.Try(withoutACME+" --stop-programs", ""); !strings.Contains(stderr, "switch ACME off") {
			t.Errorf("the command does not say that it switches ACME off:\n%s", stderr)
		}
		f.refusesOrder(c, "404", "a.plant.example")
	})
}

func TestACMEKeyAdmitsOneAccount(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		const refused = "401 .*wrong, used, expired or for another profile"
		c, key := f.stranger(), f.binding("broker", "")
		f.wantError(f.tryRegister(c, nil), "externalAccountRequired")
		f.wantError(f.tryRegister(c, &acme.ExternalAccountBinding{KID: key.KID, Key: make([]byte, 33)}), refused)
		f.Warder("device profile put plant/others --issuer devices --acme")
		elsewhere := f.stranger()
		elsewhere.DirectoryURL = strings.Replace(elsewhere.DirectoryURL, "servers", "others", 1)
		f.wantError(f.tryRegister(elsewhere, key), refused)
		f.Check(f.tryRegister(c, key))
		f.wantError(f.tryRegister(c, key), acme.ErrAccountAlreadyExists.Error())
		f.wantError(f.tryRegister(f.stranger(), key), refused)

		t.Log("An account can change its key, and end.")
		old, second := c.Key, f.register("broker")
		f.wantError(c.AccountKeyRollover(t.Context(), second.Key), "409 .*has the new key already")
		next, _ := testnode.NewCSR(t)
		f.Check(c.AccountKeyRollover(t.Context(), next))
		f.certificate(c, "a.plant.example")
		c.Key = old
		f.refusesOrder(c, "401 .*signature is wrong", "a.plant.example")
		c.Key = next
		f.Check(c.DeactivateReg(t.Context()))
		f.refusesOrder(c, "401 .*deactivated or revoked", "a.plant.example")
		f.wantError(f.tryRegister(c, f.binding("broker", "")), "401 .*deactivated or revoked")

		t.Log("A key ends with its time, and with its workload.")
		short, long := f.binding("broker", "--ttl 10s"), f.binding("broker", "")
		f.skip(time.Minute)
		f.wantError(f.tryRegister(f.stranger(), short), refused)
		f.Warder("identity revoke workload:plant/broker --yes")
		f.wantError(f.tryRegister(f.stranger(), long), refused)
	})
}

func TestACMERevocation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		f.Warder("identity create workload:plant/web")
		c, web := f.register("broker"), f.register("web")
		a, b, last := f.certificate(c, "a.plant.example"), f.certificate(c, "b.plant.example"), f.certificate(c, "c.plant.example")
		revoke := func(by *acme.Client, key crypto.PrivateKey, issued *tls.Certificate, reason acme.CRLReasonCode) error {
			signer, _ := key.(crypto.Signer)
			return by.RevokeCert(t.Context(), signer, issued.Leaf.Raw, reason)
		}
		f.wantError(revoke(web, nil, a, 0), "403 .*neither")
		f.wantError(revoke(f.stranger(), b.PrivateKey, a, 0), "403 .*neither")
		f.wantError(revoke(c, nil, a, acme.CRLReasonRemoveFromCRL), "badRevocationReason")
		f.wantRevoked()
		f.Check(revoke(c, nil, a, acme.CRLReasonKeyCompromise))
		f.wantRevoked(a)
		f.Warder("audit search --identity workload:plant/broker", "revoke-cert.* dns a.plant.example +serial "+a.Leaf.SerialNumber.Text(16))
		if reason := f.crl().RevokedCertificateEntries[0].ReasonCode; reason != 1 {
			t.Errorf("the list has the reason %d", reason)
		}

		t.Log("A disabled workload's certificates are on hold. Those that were revoked stay so.")
		f.Warder("identity disable workload:plant/broker --yes")
		f.wantRevoked(a, b, last)
		f.refusesOrder(c, "403 .*disabled", "a.plant.example")
		f.Check(revoke(f.stranger(), b.PrivateKey, b, 0))
		f.Warder("identity enable workload:plant/broker")
		f.wantRevoked(a, b)

		f.Warder("device ca create plant/second")
		f.Warder("device profile put plant/meters --issuer second --group meters")
		f.Warder("device profile put plant/servers --issuer second --subject CN={name} --lifetime 365d --acme")
		f.Fails("device ca delete plant/devices --yes", "workload:plant/broker for c.plant.example is valid until")
		f.Fails("device profile delete plant/servers --yes", "in use by an ACME account")
		f.Warder("identity revoke workload:plant/broker --yes")
		f.wantRevoked(a, b, last)
		f.refusesOrder(c, "401 .*deactivated or revoked", "a.plant.example")
		f.Warder("device acme list -n plant", `plant/broker .* revoked`, "!plant.example")
		f.certificate(f.register("broker"), "a.plant.example")
	})
}

func TestRestoreKeepsWhatACMEHasEnded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewBackupFixture(t))
		ended, rolled, honest, key := f.register("broker"), f.register("broker"), f.register("broker"), f.binding("broker", "")
		f.Warder("identity create workload:plant/web")
		unused := f.binding("web", "")
		stolen := f.certificate(honest, "stolen.plant.example")
		backup := f.BackUp("", "full")

		late, oldKey := f.stranger(), rolled.Key
		f.Check(f.tryRegister(late, key))
		f.Check(ended.DeactivateReg(t.Context()))
		newKey, _ := testnode.NewCSR(t)
		f.Check(rolled.AccountKeyRollover(t.Context(), newKey))
		f.Check(honest.RevokeCert(t.Context(), nil, stolen.Leaf.Raw, acme.CRLReasonKeyCompromise))
		later := f.certificate(honest, "later.plant.example")
		f.Warder("identity revoke workload:plant/web --yes")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone "+backup+" --socket $SOCKET --yes --from $DIR/backups --undo-revocations", "!undoes +ACME",
			"keeps +ACME key of workload:plant/broker was used", "keeps +ACME account .* was deactivated", "keeps +ACME account .* another key")

		f.Await("device acme list -n plant", "later.plant.example")
		f.Warder("device acme list -n plant", "!stolen")
		f.wantError(f.tryRegister(f.stranger(), unused), "401 .*wrong, used")
		f.wantError(f.tryRegister(f.stranger(), key), "401 .*wrong, used")
		f.refusesOrder(ended, "401 .*deactivated or revoked", "a.plant.example")
		all := []*tls.Certificate{stolen, later, f.certificate(late, "a.plant.example"), f.certificate(rolled, "b.plant.example")}
		rolled.Key = oldKey
		f.refusesOrder(rolled, "401 .*signature is wrong", "a.plant.example")
		f.Warder("identity revoke workload:plant/broker --yes")
		f.wantRevoked(all...)
	})
}

func TestACMEServersMoveToANewCALast(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		c := f.register("broker")
		first := f.certificate(c, "a.plant.example").Leaf.Issuer.String()
		f.Warder("device ca create plant/second --subject CN=second")
		f.Warder("device ca rotate plant/devices --to second --yes")
		if issuer := f.certificate(c, "a.plant.example").Leaf.Issuer.String(); issuer != first {
			t.Errorf("the server has moved to %s before the devices", issuer)
		}
		f.Warder("device ca rotate plant/devices --to second --yes --servers-now")
		if issuer := f.certificate(c, "a.plant.example").Leaf.Issuer.String(); issuer != "CN=second" {
			t.Errorf("the server stays with %s", issuer)
		}
	})
}

// sign returns a request of an account, with a new nonce.
func (f acmeFixture) sign(c *acme.Client, url, payload string) string {
	response, err := f.http.Head(f.url("new-nonce"))
	f.Check(err)
	options := (&jose.SignerOptions{}).WithHeader("url", url).WithHeader("kid", c.KID).WithHeader("nonce", response.Header.Get("Replay-Nonce"))
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: c.Key.(*ecdsa.PrivateKey)}, options)
	f.Check(err)
	signed, err := signer.Sign([]byte(payload))
	f.Check(err)
	return signed.FullSerialize()
}

// post returns the status, the header Retry-After and the body of the response.
func (f acmeFixture) post(url, body string) error {
	response, err := f.http.Post(url, "application/jose+json", strings.NewReader(body))
	f.Check(err)
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.Header.Get("Replay-Nonce") == "" {
		f.T.Errorf("no nonce with %s", text)
	}
	return fmt.Errorf("%d %s %s", response.StatusCode, response.Header.Get("Retry-After"), text)
}

func TestACMERefusesBadRequests(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		c, newOrder := f.register("broker"), f.url("new-order")
		const name = `{"type":"dns","value":"a.plant.example"}`
		const payload = `{"identifiers":[` + name + `]}`
		request := f.sign(c, newOrder, payload)
		f.wantError(f.post(f.url("key-change"), request), "^401 .*another URL")
		f.wantError(f.post(newOrder, request), `^201 .*"status":"ready"`)
		f.wantError(f.post(newOrder, request), "^400 .*badNonce")
		for body, want := range map[string]string{
			"": "^400 .*malformed", strings.Repeat(" ", 32<<10) + request: "^413 ", `{"header":{},` + request[1:]: "^400 .*malformed",
			`{"protected":"eyJhbGciOiJub25lIn0","payload":"","signature":""}`:                   `^400 .*"algorithms".*badSignatureAlgorithm`,
			f.sign(c, newOrder, `{"identifiers":[]}`):                                           "^400 .*1 to 16",
			f.sign(c, newOrder, `{"identifiers":[`+strings.Repeat(name+",", 16)+name+`]}`):      "^400 .*1 to 16",
			f.sign(c, newOrder, `{"identifiers":[{"type":"email","value":"a@plant.example"}]}`): "unsupportedIdentifier",
			f.sign(c, newOrder, `{"identifiers":[{"type":"dns","value":"192.0.2.40"}]}`):        "not a DNS name",
			f.sign(c, newOrder, `{"notAfter":"2999-01-01T00:00:00Z","identifiers":[`+name+`]}`): "^400 .*the profile sets",
		} {
			f.wantError(f.post(newOrder, body), want)
		}
		f.refuses(nil, "/acme/plant/servers/new-order", "", nil, "^405 ")
		f.refuses(nil, "/acme/plant/servers/new-order", "", []byte(request), "^415 ")
		others := string(f.register("broker").KID)
		f.wantError(f.post(others, f.sign(c, others, `{"status":"deactivated"}`)), "^403 .*another account")

		order, err := f.order(c, "*.edge.plant.example")
		f.Check(err)
		if a, err := c.GetAuthorization(t.Context(), order.AuthzURLs[0]); err != nil || !a.Wildcard || a.Identifier.Value != "edge.plant.example" {
			t.Errorf("the authorization is %+v: %v", a, err)
		}
		f.Check(c.RevokeAuthorization(t.Context(), order.AuthzURLs[0]))
		f.wantError(f.post(order.URI, f.sign(c, order.URI, "")), `^200 .*"status":"invalid"`)
		request = f.sign(c, newOrder, payload)
		f.skip(6 * time.Minute)
		f.wantError(f.post(newOrder, request), "^400 .*badNonce")
	})
}

func TestACMELimitsAClientInALoop(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		c := f.register("broker")
		for range 20 {
			f.certificate(c, "a.plant.example")
		}
		f.refusesOrder(c, "429 .*rateLimited.*20 times", "a.plant.example")
		f.certificate(c, "b.plant.example")
		f.skip(12 * 24 * time.Hour)
		renewed := f.stranger() // without the nonces that have expired
		renewed.Key = c.Key
		f.certificate(renewed, "a.plant.example")
	})
}

// Each request goes to the next node, and the first node stops while an order is open.
//
//suite:slow
func TestACMEWorksAtAnyNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		cluster := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f := setUpACME(cluster.Fixture)
		var count, skipped atomic.Int32
		f.http = &http.Client{Transport: &http.Transport{
			DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				running := cluster.Nodes[skipped.Load():]
				return memnet.Of(t).Dial(ctx, "tcp", running[int(count.Add(1))%len(running)].Config.API.Advertise)
			},
		}}
		c := f.stranger()
		c.RetryBackoff = func(_ int, _ *http.Request, r *http.Response) time.Duration {
			if r.StatusCode != http.StatusServiceUnavailable {
				return 0
			}
			return 50 * time.Millisecond
		}
		f.Check(f.tryRegister(c, f.binding("broker", "")))
		request := f.sign(c, f.url("new-order"), `{"identifiers":[{"type":"dns","value":"a.plant.example"}]}`)
		f.wantError(f.post(f.url("new-order"), request), "^201 ")
		f.wantError(f.post(f.url("new-order"), request), "badNonce")
		order, err := f.order(c, "a.plant.example")
		f.Check(err)
		skipped.Store(1)
		f.Check(cluster.Runs[cluster.Nodes[0]].End())
		key, _ := testnode.NewCSR(t)
		issued, err := f.finalize(c, order, key, "a.plant.example")
		f.Check(err)
		f.Check(c.RevokeCert(t.Context(), nil, issued.Leaf.Raw, 0))
	})
}

func TestAServerWithAValidCertificateIsInUse(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		f.Warder("identity create workload:plant/idle")
		f.certificate(f.register("broker"), "mqtt.plant.example")
		time.Sleep(3 * time.Second)
		const review = "policy review --namespace plant --since 1s"
		f.Warder(review, "workload +plant/idle", "!workload +plant/broker", "plant/broker#0 .*may need it")
		f.Warder("policy replay --delete plant/broker --since 1s", "would have refused .*acme.order")
		f.WantExit(2, "identity exposure workload:plant/broker", "exposed +certificate")
		f.Warder("identity revoke workload:plant/broker --yes")
		f.Warder(review, "workload +plant/broker")
		f.WantExit(2, "identity exposure workload:plant/broker", "!certificate")
	})
}

func TestADevicesCertificateIsExposedUntilItIsRevoked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewOperatorFixture(t), "")
		passTime(f.Fixture, 0)
		f.enrolOverEST("stolen", "meters")
		f.Warder("identity disable device:plant/stolen --yes")
		f.WantExit(2, "identity exposure device:plant/stolen", "exposed +certificate .*warder identity revoke")
		f.Warder("identity revoke device:plant/stolen --yes")
		f.Warder("identity exposure device:plant/stolen", "found nothing")
	})
}
