package devices_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/smallstep/pkcs7"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/internal/testkit/usertexttest"
)

// fleetFixture is a cluster with the device CA plant/devices and the profile plant/meters.
type fleetFixture struct{ *testnode.Fixture }

func newFleetFixture(t *testing.T, profileFlags string) fleetFixture {
	return setUpFleet(testnode.NewOperatorFixture(t), profileFlags)
}

func setUpFleet(f *testnode.Fixture, profileFlags string) fleetFixture {
	f.Warder("device ca create plant/devices")
	f.Warder("device profile put plant/meters --issuer devices --group meters " + profileFlags)
	policy, err := os.ReadFile("../../internal/tools/demo/plant.cedar")
	f.Check(err)
	f.Pipe(string(policy), "policy put plant/meters -")
	return fleetFixture{f}
}

func (f fleetFixture) token(name string) string {
	f.T.Helper()
	return strings.TrimSpace(f.Warder("device token plant/" + name + " --profile meters"))
}

// enrol enrols a device with the command line, and returns the flag for its context.
func (f fleetFixture) enrol(name string) string {
	f.T.Helper()
	f.Pipe(f.token(name), "device enrol --enrolment-token - --out $DIR/"+name)
	return " --context $DIR/" + name + "/context.yaml"
}

// estClient is a device that speaks HTTP.
type estClient struct {
	*http.Client
	url string
}

func newESTClient(t *testing.T, n *testnode.Node, certificate *tls.Certificate) estClient {
	config := &tls.Config{InsecureSkipVerify: true}
	if certificate != nil {
		config.Certificates = []tls.Certificate{*certificate}
	}
	transport := &http.Transport{DialContext: memnet.Of(t).Dial, TLSClientConfig: config, ForceAttemptHTTP2: true, MaxConnsPerHost: 2}
	t.Cleanup(transport.CloseIdleConnections)
	return estClient{&http.Client{Transport: transport}, "https://" + n.Config.API.Advertise}
}

func (f fleetFixture) client(certificate *tls.Certificate) estClient {
	return newESTClient(f.T, f.Node, certificate)
}

// send sends a POST request if there is a body. It returns status 0 after a failure.
func (c estClient) send(path, token string, body []byte) (int, []byte) {
	request, _ := http.NewRequest(map[bool]string{true: "GET", false: "POST"}[body == nil], c.url+path, bytes.NewReader(body))
	if token != "" {
		request.SetBasicAuth("device", token)
	}
	response, err := c.Do(request)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, text
}

const enrolPath, renewPath = "/.well-known/est/plant.meters/simpleenroll", "/.well-known/est/simplereenroll"

// deviceKey is a key with a certificate request for it.
type deviceKey struct {
	*ecdsa.PrivateKey
	csr []byte
}

func newDeviceKey(t *testing.T) deviceKey {
	key, csr := testnode.NewCSR(t)
	return deviceKey{key, base64.StdEncoding.AppendEncode(nil, csr)}
}

// obtain sends an EST request that must succeed.
func (f fleetFixture) obtain(with *tls.Certificate, path, token string, key deviceKey) *tls.Certificate {
	f.T.Helper()
	status, text := f.client(with).send(path, token, key.csr)
	der, _ := base64.StdEncoding.AppendDecode(nil, text)
	message, err := pkcs7.Parse(der)
	if status != http.StatusOK || err != nil {
		f.T.Fatalf("%s: status %d: %s", path, status, text)
	}
	leaf := message.Certificates[0]
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, Leaf: leaf, PrivateKey: key.PrivateKey}
}

// refuses sends an EST request whose status and text must match the pattern.
func (f fleetFixture) refuses(with *tls.Certificate, path, token string, body []byte, pattern string) {
	f.T.Helper()
	if status, text := f.client(with).send(path, token, body); !regexp.MustCompile(pattern).MatchString(fmt.Sprintf("%d %s", status, text)) {
		f.T.Errorf("%s: got %d %.300s, want %q", path, status, text, pattern)
	}
}

func (f fleetFixture) crl() *x509.RevocationList {
	f.T.Helper()
	_, der := f.client(nil).send("/device-ca/plant/devices.crl", "", nil)
	_, text := f.client(nil).send("/device-ca/plant/devices.pem", "", nil)
	block, _ := pem.Decode(text)
	issuer, err := x509.ParseCertificate(block.Bytes)
	f.Check(err)
	list, err := x509.ParseRevocationList(der)
	f.Check(err)
	f.Check(list.CheckSignatureFrom(issuer))
	return list
}

func (f fleetFixture) wantRevoked(certificates ...*tls.Certificate) {
	f.T.Helper()
	entries := f.crl().RevokedCertificateEntries
	for _, c := range certificates {
		if !slices.ContainsFunc(entries, func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(c.Leaf.SerialNumber) == 0 }) {
			f.T.Errorf("the list lacks %s", c.Leaf.Subject)
		}
	}
	if len(entries) != len(certificates) {
		f.T.Errorf("the list has %d entries, want %d", len(entries), len(certificates))
	}
}

func (f fleetFixture) skip(d time.Duration) { f.ClockOffset.Add(int64(d)) }

func TestProfileDecidesTheCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--subject /CN={id}/O=Acme,Inc./OU={model} --dns {name}.{namespace}.example --server --lifetime 2h --crl-url http://crl.example/1")
		f.Fails("device token plant/a --profile meters", `has \{id\}, but the inventory has none`)
		f.Pipe("name,id,model\na,\"00:1A,O=Evil\",Zähler\n", "device import - -n plant --profile meters")
		leaf := f.obtain(nil, enrolPath, f.token("a"), newDeviceKey(t)).Leaf
		got := fmt.Sprintln(leaf.Subject, leaf.DNSNames, leaf.URIs, len(leaf.ExtKeyUsage), leaf.NotAfter.Sub(leaf.NotBefore), leaf.CRLDistributionPoints)
		if want := `CN=00:1A\,O=Evil,OU=Zähler,O=Acme\,Inc. [a.plant.example] [spiffe://` + testnode.TrustDomain + "/ns/plant/device/a] 2 2h1m0s [http://crl.example/1]\n"; got != want {
			t.Errorf("got %swant %s", got, want)
		}
		const put = "device profile put plant/x --issuer devices "
		for flags, want := range map[string]string{
			"--subject CN={serial}": "can only have", "--subject meter": "write a subject", "--subject CM=x": `not "CM"`, "--dns *.example": "not a DNS name",
			"--listed-only": "name a manufacturer", "--issuer other/devices": "not in the namespace", "--issuer none": "no such device CA",
		} {
			f.Fails(put+flags, want)
		}
		f.Fails("device ca create plant/devices", "exists")
		f.Fails("device ca delete plant/devices --yes", "the profile meters names")
		f.Fails("device profile delete plant/meters --yes", "in use by device:plant/a")
		f.Warder("device revoke plant/a --yes")
		f.Warder("device profile delete plant/meters --yes")
		f.Warder("device ca delete plant/devices --yes")
	})
}

func TestBadRequestsUseUpNoToken(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		token, key := f.token("a"), newDeviceKey(t)
		der, _ := base64.StdEncoding.AppendDecode(nil, key.csr)
		forged := append(bytes.Clone(der[:len(der)-1]), der[len(der)-1]^1)
		for want, body := range map[string][]byte{"400 .*base64": []byte("!"), "400 .*not a PKCS": []byte("AAAA"), "400 .*signature": forged, "413 ": make([]byte, 1<<20)} {
			f.refuses(nil, enrolPath, token, body, "^"+want)
		}
		f.refuses(nil, enrolPath, "", key.csr, "^401 ")
		f.refuses(nil, enrolPath, token+"A", key.csr, "^401 ")
		f.refuses(nil, "/.well-known/est/other.meters/simpleenroll", token, key.csr, "^403 .*namespace plant")
		f.refuses(nil, "/.well-known/est/plant.other/simpleenroll", token, key.csr, "^400 .*profile plant/meters")
		f.refuses(nil, "/.well-known/est/serverkeygen", token, key.csr, "^404 ")
		first := f.obtain(nil, enrolPath, token, key)
		f.skip(24 * time.Hour) // the token had an hour
		for _, form := range [][]byte{der, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), bytes.Join(slices.Collect(slices.Chunk(key.csr, 64)), []byte("\r\n"))} {
			if !f.obtain(nil, "/.well-known/est/simpleenroll", token, deviceKey{key.PrivateKey, form}).Leaf.Equal(first.Leaf) {
				t.Error("a repeated request has got another certificate")
			}
		}
		f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")
		f.Warder("device revoke plant/a --yes")
		f.refuses(nil, enrolPath, token, key.csr, "^401 ")
	})
}

func TestRenewalAfterExpiry(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 1h")
		key, next := newDeviceKey(t), newDeviceKey(t)
		older := f.obtain(nil, enrolPath, f.token("a"), key)
		latest := f.obtain(f.obtain(older, renewPath, "", key), renewPath, "", key)
		f.skip(2 * time.Hour)
		f.Warder("device show plant/a", "state +expired")
		f.refuses(latest, renewPath, "", next.csr, "^401 .*allows no renewal this late")
		f.Warder("device profile put plant/meters --issuer devices --group meters --lifetime 1h --renew-after-expiry 1d")
		f.refuses(older, renewPath, "", next.csr, "^401 .*not its latest")
		f.refuses(older, enrolPath, "", next.csr, "^401 .*not its latest")
		if got := f.Node.Post(t, testnode.Caller{HTTP: f.client(latest).Client}, "/warder.v1.IdentityService/RenewCertificate", "{}"); got.Reason != "CERTIFICATE_EXPIRED" {
			t.Errorf("an expired certificate at an RPC: %d %s", got.Status, got.Body)
		}
		f.Warder("device suspend plant/a")
		f.refuses(latest, renewPath, "", next.csr, "^403 .*suspended")
		f.Warder("device resume plant/a")
		renewed := f.obtain(latest, renewPath, "", next)
		if !f.obtain(latest, renewPath, "", next).Leaf.Equal(renewed.Leaf) {
			t.Error("a repeated renewal has got another certificate")
		}
		renewed = f.obtain(f.obtain(latest, renewPath, "", key), renewPath, "", next) // as if the answer had been lost
		f.refuses(latest, renewPath, "", key.csr, "^401 ")
		f.Fails("device token plant/a", "has enrolled already")
		f.skip(26 * time.Hour)
		f.refuses(renewed, renewPath, "", next.csr, "^401 .*this late")
		f.obtain(nil, enrolPath, f.token("a"), key)
		f.Warder("device show plant/a", "state +active")
	})
}

// The node's clock starts in the past, so that the certificates have expired for the commands too.
func TestCommandsOfAnExpiredDevice(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := &testnode.Fixture{T: t, Dir: t.TempDir()}
		base.ClockOffset.Store(int64(-11 * 24 * time.Hour))
		base.StartEmptyNode("one")
		base.Warder("operator init --socket $SOCKET")
		f := setUpFleet(base, "--lifetime 1d --renew-after-expiry 30d")
		asDevice := f.enrol("a")
		if got, err := time.Parse(time.RFC3339, strings.TrimSpace(f.Warder("device time"))); err != nil || time.Since(got).Round(24*time.Hour) != 11*24*time.Hour {
			t.Errorf("the signed time is %s (%v)", got, err)
		}
		f.ClockOffset.Store(0)
		f.Fails("feed token --out $DIR/feed"+asDevice, "CERTIFICATE_EXPIRED")
		const shorten = "device profile put plant/meters --issuer devices --group meters --lifetime 1d --yes --renew-after-expiry "
		f.WantExit(2, shorten+"9d", "stops the renewals of device:plant/a", "--stop-programs")
		f.Warder(shorten + "11d")
		f.Warder("identity renew" + asDevice)
		f.Warder("feed token --out $DIR/feed" + asDevice)
	})
}

func TestDeviceWithoutProfileIsNotStranded(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		enrol := func(token, dir string) string {
			return regexp.MustCompile(`serial .*`).FindString(f.Pipe(token, "device enrol --enrolment-token - --out $DIR/"+dir))
		}
		token := f.Warder("device token plant/a --group meters")
		first := enrol(token, "a")
		for _, lost := range []string{"certificate.pem", "ca.pem", "context.yaml"} {
			f.Check(os.Remove(f.Dir + "/a/" + lost))
		}
		if again := enrol(token, "a"); again != first {
			t.Errorf("got %q, and then %q", first, again)
		}
		f.Warder("identity create operator:plant/clerk --out $DIR/clerk")
		f.Pipe(`permit (principal is Operator, action in [Action::"device.enrolment-token", Action::"identity.set-groups", Action::"policy.write"], resource);`, "policy put plant/clerk -")
		if _, notice, code := f.Try("device token plant/b --context $DIR/clerk/context.yaml", ""); code != 0 || !strings.Contains(notice, "without a profile") {
			t.Errorf("exit code %d: %s", code, notice)
		}
		f.Fails("device token plant/a --re-enrol --keep-readings --context $DIR/clerk/context.yaml",
			"also needs identity.issue-certificate")
		token, spare := f.Warder("device token plant/a --re-enrol --profile meters"), f.Warder("device token plant/a --re-enrol")
		f.Warder("feed token --out $DIR/feed --context $DIR/a/context.yaml")
		enrol(token, "moved")
		f.Fails("feed token --out $DIR/feed --context $DIR/a/context.yaml", "CERTIFICATE_WRONG_KEY")
		f.Warder("feed token --out $DIR/feed --context $DIR/moved/context.yaml")
		f.WriteFile("spare", []byte(spare))
		f.Fails("device enrol --enrolment-token @$DIR/spare --out $DIR/c", "has enrolled or was revoked since")
	})
}

func TestRevocationList(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 4d")
		key := newDeviceKey(t)
		a, b := f.obtain(nil, enrolPath, f.token("a"), key), f.obtain(nil, enrolPath, f.token("b"), key)
		renewed := f.obtain(a, renewPath, "", key)
		f.wantRevoked()
		f.Warder("identity disable device:plant/a --yes")
		f.wantRevoked(a, renewed)
		f.Warder("identity revoke device:plant/b --yes")
		f.Warder("device resume plant/a")
		f.wantRevoked(b)
		f.Fails("device resume plant/b", "is revoked")
		f.obtain(nil, enrolPath, f.token("b"), key)
		f.refuses(b, renewPath, "", key.csr, "^401 ") // although its key is registered again
		for range 20 {
			renewed = f.obtain(renewed, renewPath, "", key)
		}
		f.refuses(renewed, renewPath, "", newDeviceKey(t).csr, "too often")
		f.wantRevoked(b)
		before := f.crl()
		f.skip(24 * time.Hour)
		if now := f.crl(); now.Number.Cmp(before.Number) <= 0 || time.Until(now.NextUpdate) < 30*24*time.Hour {
			t.Errorf("a day later, the list has the number %s and ends at %s", now.Number, now.NextUpdate)
		}
		f.obtain(renewed, renewPath, "", key)
		f.wantRevoked(b, a)
		f.skip(7 * 24 * time.Hour)
		f.wantRevoked()
	})
}

// manufacturer writes a new CA's certificate to a file, and returns a function that issues a device's certificate.
func manufacturer(f *testnode.Fixture, file string) func(id string) *tls.Certificate {
	key := newDeviceKey(f.T)
	issue := func(template, issuer *x509.Certificate, own deviceKey) []byte {
		template.NotAfter = time.Now().AddDate(1, 0, 0)
		der, err := x509.CreateCertificate(rand.Reader, template, issuer, own.Public(), key.PrivateKey)
		f.Check(err)
		return der
	}
	root := &x509.Certificate{Subject: pkix.Name{CommonName: "maker"}, IsCA: true, BasicConstraintsValid: true}
	f.WriteFile(file, issue(root, root, key))
	return func(id string) *tls.Certificate {
		own := newDeviceKey(f.T)
		return &tls.Certificate{Certificate: [][]byte{issue(&x509.Certificate{Subject: pkix.Name{CommonName: "meter", SerialNumber: id}}, root, own)}, PrivateKey: own.PrivateKey}
	}
}

func TestManufacturerCertificates(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine, counterfeit, key := manufacturer(base, "maker"), manufacturer(base, "other"), newDeviceKey(t)
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		f.refuses(counterfeit("SN_1"), enrolPath, "", key.csr, "^401 ")
		first := f.obtain(genuine("SN_1"), enrolPath, "", key)
		if !f.obtain(genuine("SN_1"), enrolPath, "", key).Leaf.Equal(first.Leaf) {
			t.Error("a repeated request has got another certificate")
		}
		f.refuses(genuine("SN_1"), enrolPath, "", newDeviceKey(t).csr, `(?s)^409 device:plant/sn-1 with the ID "SN_1".*warder device replace NAME --id ID`)
		f.Warder("device replace plant/sn-1 --id SN_1 --yes")
		f.obtain(genuine("SN_1"), enrolPath, "", newDeviceKey(t))
		f.obtain(genuine("SN-1"), enrolPath, "", key)
		f.Warder("device list -n plant", `plant/sn-1 +SN_1 .*active`, `plant/sn-1-[0-9a-f]{12} +SN-1 .*active`)
		f.Warder("identity show device:plant/sn-1", "groups +meters")
		f.Warder("device revoke plant/sn-1 --yes")
		f.refuses(genuine("SN_1"), enrolPath, "", key.csr, "^403 .*revoked")
		f.Warder("device replace plant/sn-1 --id SN-2 --yes")
		f.refuses(genuine("sn_1"), enrolPath, "", key.csr, "^403 .*replaced")
		if name := f.obtain(genuine("SN-2"), enrolPath, "", key).Leaf.Subject.CommonName; name != "sn-1" {
			t.Errorf("the replacement is called %s", name)
		}
		f.Warder("device profile put plant/meters --issuer devices --group meters --manufacturer $DIR/maker --listed-only")
		f.refuses(genuine("SN-3"), enrolPath, "", key.csr, "^403 .*does not list")
		f.Pipe("id,batch\nSN-3,7\n", "device import - --keep-column batch -n plant --profile meters")
		f.Warder("device suspend -n plant --label batch=7")
		f.refuses(genuine("SN-3"), enrolPath, "", key.csr, "^403 .*suspended")
		f.Warder("device resume -n plant --label batch=7")
		f.obtain(genuine("SN-3"), enrolPath, "", key)
	})
}

func TestRevokedHardwareDoesNotReturn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine, key := manufacturer(base, "maker"), newDeviceKey(t)
		f := setUpFleet(base, "--manufacturer $DIR/maker --lifetime 1m --listed-only=false")
		importing := func(rows string) string {
			f.WriteFile("file", []byte("name,id\n"+rows))
			return "device import $DIR/file -n plant --profile meters"
		}
		f.Warder(importing("lost,A\nstolen,B\n"))
		f.Warder("device replace plant/lost --id C --yes")
		f.Warder("device revoke plant/stolen --yes")
		f.Fails(importing("lost,A\nstolen,X\n"), "0 updated, 0 unchanged, 2 refused", "device replace")
		f.Fails(importing("new,A\nnewer,B\n"), "0 created, 0 updated, 0 unchanged, 2 refused")

		f.obtain(genuine("C"), enrolPath, "", key)
		f.obtain(genuine("D"), enrolPath, "", key)
		f.obtain(nil, enrolPath, f.token("by-token"), key)
		f.Warder(importing("by-token,E\n"), "1 updated")
		f.obtain(nil, enrolPath, regexp.MustCompile(`wet1\.\S+`).FindString(f.Warder("device replace plant/lost --yes")), newDeviceKey(t))
		f.skip(2 * time.Minute)
		for _, id := range []string{"A", "B", "C", "E"} {
			f.refuses(genuine(id), enrolPath, "", key.csr, "^403 ")
		}
		f.obtain(genuine("D"), enrolPath, "", key)
		f.Warder("device replace plant/lost --id A --yes")
		f.obtain(genuine("A"), enrolPath, "", key)
	})
}

func TestProfileForTPMsRenewsOnlyAttestedKeys(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, ""), newDeviceKey(t)
		certificate := f.obtain(nil, enrolPath, f.token("a"), key)
		manufacturer(f.Fixture, "maker")
		f.Warder("device profile put plant/meters --issuer devices --group meters --tpm-maker $DIR/maker")
		f.refuses(certificate, renewPath, "", key.csr, "^403 .*TPM")
	})
}

//suite:slow
func TestInventoryAsSpreadsheetsSaveIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		want := "2 created, 0 updated, 0 unchanged, 0 refused"
		for _, saved := range usertexttest.Saved("sep=;\nSerial Number;Model;Site name;\n\"=\"\"007\"\"\";\"M;3\";Köln;\n00:1A:2B; M4 ;;\n;;;\n") {
			f.WriteFile("file", saved)
			f.Warder("device import $DIR/file -n plant --keep-column site-name --dry-run", want)
			f.Warder("device import $DIR/file -n plant --keep-column site-name", want)
			want = "0 created, 0 updated, 2 unchanged"
		}
		f.Warder("device list -n plant", `plant/007 +007 +M;3 +pending +- +site-name=Köln`, `plant/00-1a-2b +00:1A:2B +M4`)
		f.WriteFile("file", []byte("name\tmac\tlabels\tprofile\n\t00:1a:2b\tbatch=7\t\nx\t007\t\t\nBad Name\t\t\t\n\t1,23457E+14\t\t\n\ta\t\tnone\n\tb\t\t\n\tB\t\t\n\tc\x1b\t\t\n\t#N/A\t\t\n"))
		f.Fails("device import $DIR/file -n plant", "1 created, 1 updated, 0 unchanged, 7 refused", "line 3 .*has this ID", "line 4 .*a name must", "line 5 .*rounded",
			"line 6 .*no such device profile", "line 8 .*line 7 has the same", "line 9 .*one line", "line 10 .*error #N/A", "!\x1b")
		f.Warder("device list -n plant --label batch=7", "00-1a-2b", "!007")
		f.Fails("device revoke -n plant --label batch=8 --yes", "applies to none")
		f.Fails("device revoke -n plant --label batch= --yes", "lacks its key or its value")
		f.Fails("device revoke -n plant --yes", "either a device or --label")
		f.Fails("device suspend plant/nobody", "no such device")
		f.Pipe("name\n"+strings.Join(numbered("m-%d", 450), "\n"), "device import - -n plant --profile meters --label batch=9", "450 created")
		if tokens := f.Warder("device token -n plant --label batch=9"); strings.Count(tokens, "wet1.") != 450 {
			t.Errorf("got %d tokens", strings.Count(tokens, "wet1."))
		}
	})
}

func numbered(format string, count int) (all []string) {
	for i := range count {
		all = append(all, fmt.Sprintf(format, i))
	}
	return all
}

func TestDevicesStayInTheirNamespace(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		asDevice := f.enrol("a")
		f.Warder("identity create operator:other/boss --out $DIR/boss")
		for _, namespace := range []string{"plant", "other"} {
			f.Pipe("permit (principal, action, resource);", "policy put "+namespace+"/all -")
		}
		f.Warder("key create other/a --owner device:other/a --shared")
		f.Fails("key show other/a"+asDevice, "NAMESPACE_FOREIGN")
		f.Fails("key sign plant/devices -"+asDevice, "no such")
		for _, command := range []string{"device show plant/a", "device list -n plant", "device revoke plant/a --yes", "device token plant/b", "device ca show plant/devices"} {
			f.Fails(command+" --context $DIR/boss/context.yaml", "NAMESPACE_FOREIGN")
		}
		f.Fails("device token other/b --profile meters --context $DIR/boss/context.yaml", "no such device profile: other/meters")
	})
}

//suite:slow
func TestOneOfManyAttemptsWins(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		c := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		genuine := manufacturer(c.Fixture, "maker")("SN-1")
		f := setUpFleet(c.Fixture, "--manufacturer $DIR/maker --listed-only=false")
		f.Warder("key create plant/boot --purpose firmware --owner workload:plant/build --custody sealed")
		f.Warder("identity create operator:system/ann --group admins --out $DIR/ann")
		ann, err := tls.LoadX509KeyPair(f.Dir+"/ann/certificate.pem", f.Dir+"/ann/key.pem")
		f.Check(err)
		race := func(what string, certificate *tls.Certificate, attempt func(estClient, deviceKey) int) {
			var clients []estClient
			for _, n := range c.Nodes {
				clients = append(clients, newESTClient(t, n, certificate))
			}
			var attempts sync.WaitGroup
			statuses := make([]int, 200)
			for i := range statuses {
				key := newDeviceKey(t)
				attempts.Go(func() { statuses[i] = attempt(clients[i%3], key) })
			}
			attempts.Wait()
			if winners := slices.DeleteFunc(slices.Clone(statuses), func(status int) bool { return status != http.StatusOK }); len(winners) != 1 {
				t.Errorf("%s: %d winners: %v", what, len(winners), statuses)
			}
		}
		for token, certificate := range map[string]*tls.Certificate{f.token("a"): nil, "": genuine} {
			race("enrolment", certificate, func(c estClient, key deviceKey) int {
				status, _ := c.send(enrolPath, token, key.csr)
				return status
			})
		}
		call := func(c estClient, method, fields string) testnode.Answer {
			request, _ := http.NewRequest("POST", c.url+"/warder.v1.FirmwareService/"+method, strings.NewReader(`{"namespace":"plant","name":"boot",`+fields+`}`))
			request.Header.Set("Content-Type", "application/json")
			request.Header.Set("Warder-Consistency", "linearizable")
			return testnode.Caller{HTTP: c.Client}.Ask(t, request)
		}
		grant := regexp.MustCompile(`"id": ?"(\w+)"`).FindSubmatch(call(f.client(&ann), "CreateSigningGrant", fmt.Sprintf(`"input":"sha256:%064d","signatures":1,"ttl":"600s"`, 0)).Body)[1]
		race("grant", &ann, func(c estClient, _ deviceKey) int {
			return call(c, "SignWithGrant", fmt.Sprintf(`"grant":%q,"digest":"%043d="`, grant, 0)).Status
		})
	})
}

func TestPutResetsNoSettingOfAProfileByOmission(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 30d --dns {name}.plant.example")
		const put = "device profile put plant/meters --issuer devices"
		f.WantExit(2, put+" --yes",
			`add --dns '{name}.plant.example' --lifetime 30d --group meters; to reset it, add --dns none --lifetime 365d --group none`)
		f.Warder(put+" --dns none --lifetime 30d --group meters", "!DNS name", "lifetime +30d", "groups +meters")
	})
}
