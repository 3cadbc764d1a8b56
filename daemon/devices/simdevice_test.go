package devices_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/smallstep/pkcs7"

	"warder/api/feed"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// simulatedDevice keeps only what its protocol has given it, and verifies the node at the node's time.
type simulatedDevice struct {
	t             *testing.T
	node          *testnode.Node
	name, profile string
	certificate   *tls.Certificate
	anchors       []byte // in PEM
	deviceCAs     []byte // in PEM; they verify its broker
	readings      []byte
}

// newDevice returns a device that has only the CA file of the cluster's first day.
func newDevice(f *testnode.Fixture, name, profile string) *simulatedDevice {
	return &simulatedDevice{t: f.T, node: f.Node, name: name, profile: profile, anchors: []byte(f.Node.Authority)}
}

// send makes one request on a new connection. It sends a POST request if there is a body.
func (d *simulatedDevice) send(path, token string, body []byte) ([]byte, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool(), Time: d.node.Clock}
	if config.RootCAs.AppendCertsFromPEM(d.anchors); d.certificate != nil && token == "" {
		config.Certificates = []tls.Certificate{*d.certificate}
	}
	request, _ := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[body == nil], "https://"+d.node.Config.API.Advertise+path, bytes.NewReader(body))
	if request.Header.Set("Content-Type", "application/json"); token != "" {
		request.SetBasicAuth("device", token)
	}
	response, err := (&http.Transport{DialContext: memnet.Of(d.t).Dial, TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %d %s", path, response.StatusCode, text)
	}
	return text, err
}

func (d *simulatedDevice) est(operation, token string, body []byte) ([]*x509.Certificate, error) {
	text, err := d.send("/.well-known/est/plant."+d.profile+"/"+operation, token, body)
	if err != nil {
		return nil, err
	}
	der, _ := base64.StdEncoding.AppendDecode(nil, text)
	message, err := pkcs7.Parse(der)
	if err != nil {
		return nil, err
	}
	return message.Certificates, nil
}

// trustOf returns the options that verify a certificate with some CAs, of which the self-signed ones are the roots.
func trustOf(authorities []*x509.Certificate, now time.Time) x509.VerifyOptions {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	for _, one := range authorities {
		if one.CheckSignatureFrom(one) == nil {
			options.Roots.AddCert(one)
		} else {
			options.Intermediates.AddCert(one)
		}
	}
	return options
}

// fetchAnchors replaces all that the device trusts with the answer to cacerts. Like libest, it refuses them if one does not verify.
func (d *simulatedDevice) fetchAnchors() error {
	all, err := d.est("cacerts", "", nil)
	if err != nil {
		return err
	}
	d.anchors = nil
	for _, one := range all {
		if _, err := one.Verify(trustOf(all, d.node.Clock())); err != nil {
			return fmt.Errorf("cacerts has %s: %w", one.Subject, err)
		}
		d.anchors = append(d.anchors, pki.EncodePEM(one.Raw)...)
	}
	d.deviceCAs = d.anchors
	return nil
}

// obtain enrols over EST, or renews if there is no token.
func (d *simulatedDevice) obtain(token string, key *ecdsa.PrivateKey) error {
	issued, err := d.est(map[bool]string{true: "simplereenroll", false: "simpleenroll"}[token == ""], token, []byte(d.request(key)))
	if err == nil {
		d.certificate = &tls.Certificate{Certificate: [][]byte{issued[0].Raw}, Leaf: issued[0], PrivateKey: key}
	}
	return err
}

// renewOverEST fetches the anchors, and gets a certificate for a new key. With a token, it enrols.
func (d *simulatedDevice) renewOverEST(token string) error {
	if err := d.fetchAnchors(); err != nil {
		return err
	}
	return d.obtain(token, newDeviceKey(d.t).PrivateKey)
}

func (d *simulatedDevice) request(key *ecdsa.PrivateKey) string {
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	testnode.FailOn(d.t, err)
	return base64.StdEncoding.EncodeToString(der)
}

// renewLikeTheFirstClient does what "warder identity renew" did in release 0.2.0. After an expiry, that fetched no anchors.
func (d *simulatedDevice) renewLikeTheFirstClient() error {
	key := d.certificate.PrivateKey.(*ecdsa.PrivateKey)
	if d.node.Clock().After(d.certificate.Leaf.NotAfter) {
		d.deviceCAs = nil
		return d.obtain("", key)
	}
	text, err := d.send("/warder.v1.IdentityService/RenewCertificate", "", fmt.Appendf(nil, `{"csr":%q}`, d.request(key)))
	if err != nil {
		return err
	}
	var answer struct {
		Certificate struct{ ChainPem, CaCertificatePem, DeviceCaPem string }
	}
	testnode.FailOn(d.t, json.Unmarshal(text, &answer))
	d.certificate, d.anchors = testnode.CertificateOf(d.t, answer.Certificate.ChainPem, key), []byte(answer.Certificate.CaCertificatePem)
	d.deviceCAs = []byte(answer.Certificate.DeviceCaPem)
	return nil
}

// signReading gets a delegated token, and adds a reading to the device's archive.
func (d *simulatedDevice) signReading() error {
	key := newDeviceKey(d.t)
	text, err := d.send("/warder.v1.DelegationService/IssueDelegatedToken", "",
		fmt.Appendf(nil, `{"csr":%q,"purpose":"KEY_PURPOSE_TELEMETRY","ttl":"3600s","format":"DELEGATED_TOKEN_FORMAT_CWT"}`, key.csr))
	if err != nil {
		return err
	}
	var answer struct{ Token string }
	testnode.FailOn(d.t, json.Unmarshal(text, &answer))
	signer, err := feed.NewSigner(answer.Token, key.PrivateKey, feed.Position{})
	if err == nil {
		d.readings, err = signer.Append(d.readings, "42.7 kWh", d.node.Clock())
	}
	return err
}

// verifyArchive verifies all readings of a device with the present trust, and counts them.
func verifyArchive(f *testnode.Fixture, d *simulatedDevice) (count int, err error) {
	_, text := fleetFixture{f}.client(nil).send(feed.TrustPath("plant"), "", nil)
	trust, err := feed.ParseTrust(text)
	f.Check(err)
	verifier := feed.NewVerifier(trust, feed.Options{MaxAge: feed.Forever, Clock: f.Node.Clock})
	for line := range bytes.Lines(d.readings) {
		if reading, err := verifier.Verify(line); err != nil {
			return count, err
		} else if reading != nil {
			count++
		}
	}
	return count, nil
}

// passTime sets the node's clock, waits until the node has replaced what is due, and gives the operator of CallJSON a valid certificate.
func passTime(f *testnode.Fixture, offset time.Duration) {
	f.T.Helper()
	f.ClockOffset.Store(int64(offset))
	testnode.Eventually(f.T, "the node renews its certificates", func() error {
		page := f.Node.Metrics(f.T)
		for name, lifetime := range map[string]time.Duration{"node_certificate": pki.NodeTTL, "authority": pki.RootTTL} {
			if end := time.Unix(int64(testnode.MetricValue(f.T, page, "warder_"+name+"_expiry_timestamp_seconds")), 0); end.Sub(f.Node.Clock()) < lifetime/3 {
				return fmt.Errorf("%s ends on %s", name, end)
			}
		}
		return nil
	})
	key, csr := testnode.NewCSR(f.T)
	local := f.Node.SocketClient(f.T)
	testnode.Eventually(f.T, "the operator gets a certificate", func() error {
		issued, err := local.System.IssueOperatorCertificate(f.T.Context(), &warderv1.IssueOperatorCertificateRequest{Name: "admin", Csr: csr})
		if err == nil {
			f.Node.Operator = f.Node.Caller(f.T, testnode.CertificateOf(f.T, issued.GetCertificate().GetChainPem(), key))
		}
		return err
	})
}

// inviteDevice returns an enrolment token. Unlike the command line, it works at any time of the node's clock.
func inviteDevice(f *testnode.Fixture, d *simulatedDevice) string {
	f.T.Helper()
	return f.Node.CallJSON(f.T, "DeviceService/CreateEnrolmentToken", fmt.Sprintf(`{"namespace":"plant","name":%q,"profile":%q,"ttl":"600s"}`, d.name, d.profile))["token"].(string)
}
