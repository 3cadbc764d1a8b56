package daemon_test

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"warder/api/feed"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/pki"
	"warder/internal/stubreceiver"
)

// enrolOverEST returns a device of the profile that has enrolled.
func (f fleetFixture) enrolOverEST(name, profile string) *simulatedDevice {
	f.t.Helper()
	d := f.newDevice(name, profile)
	if len(d.anchors) == 0 {
		_, d.anchors = f.client(nil).send("/authority/ca.pem", "", nil)
	}
	f.check(d.renewOverEST(f.invite(d)))
	return d
}

func newAgingFleet(t *testing.T, profileFlags string) fleetFixture {
	f := newFleetFixture(t, profileFlags)
	f.age(0)
	return f
}

// notices runs a command that must succeed, and whose notices must match the patterns.
func (f *backupFixture) notices(command string, patterns ...string) {
	f.t.Helper()
	stdout, stderr, code := f.try(command, "")
	if code != 0 {
		f.t.Fatalf("warder %s: exit code %d\n%s%s", command, code, stdout, stderr)
	}
	f.match(command, stderr, patterns)
}

func (f *backupFixture) statusWarnings() string {
	status, err := f.node.socketClient(f.t).System.GetStatus(f.t.Context(), &warderv1.GetStatusRequest{})
	f.check(err)
	return strings.Join(status.GetWarnings(), "\n")
}

func TestDevicesOutliveTheClustersFirstCA(t *testing.T) {
	f := newAgingFleet(t, "--lifetime 4000d")
	f.warder("device profile put plant/shelved --issuer devices --renew-after-expiry 4000d")
	awake, stubborn, shelved := f.enrolOverEST("awake", "meters"), f.enrolOverEST("stubborn", "meters"), f.enrolOverEST("shelved", "shelved")
	first := bytes.Clone(shelved.anchors)
	if f.check(shelved.fetchAnchors()); !bytes.Equal(first, shelved.anchors) {
		t.Error("cacerts changes from one request to the next")
	}
	_, stubborn.anchors = f.client(nil).send("/authority/ca.pem", "", nil)
	awake.anchors = stubborn.anchors // like a device that enrolled with release 0.2.0

	f.age(3600 * oneDay)
	f.match("status", f.statusWarnings(), []string{"a former CA of the cluster ends within a year"})
	eventually(t, "a device renews on day 3600", func() error { return awake.renewOverEST("") })
	f.age(3660 * oneDay)
	f.check(awake.renewOverEST(""))
	f.check(shelved.renewOverEST(""))
	if err := stubborn.fetchAnchors(); !errors.As(err, &x509.CertificateInvalidError{}) && !errors.As(err, &x509.UnknownAuthorityError{}) {
		t.Errorf("with only the first CA: %v", err)
	}
}

func TestDeviceMissesEightRotationsOfTheClustersCA(t *testing.T) {
	if testing.Short() {
		t.Skip("a node reads its clock once in a second") // TestNodesOutlastEightRotations has the quick form
	}
	f := newFleetFixture(t, "")
	asDevice := f.enrol("a")
	f.age(0)
	d := f.enrolOverEST("b", "meters")
	for range 8 {
		f.warder("operator rotate authority --yes")
		f.warder("operator rotate authority --drop-old --yes")
	}
	f.check(d.renewOverEST(""))
	f.warder("identity renew" + asDevice)
}

// The cluster begins eight years ago, so that the commands run after the rotation of its CA.
func TestCommandsFollowTheClustersCA(t *testing.T) {
	t.Parallel()
	f := fleetFixture{&backupFixture{t: t, dir: t.TempDir()}}
	f.clockOffset.Store(int64(-8 * oneYear))
	f.startEmptyNode("one")
	f.node.initCluster(t)
	f.node.callJSON(t, "DeviceCAService/CreateDeviceCA", fmt.Sprintf(newDeviceCA, "devices", false))
	for name, lifetime := range map[string]time.Duration{"sleeper": oneYear, "lamp": 19 * oneYear} {
		f.node.callJSON(t, "DeviceCAService/PutDeviceProfile", fmt.Sprintf(
			`{"profile":{"namespace":"plant","name":%q,"ca":"devices","subject":"CN={name}","lifetime":"%.0fs","renewAfterExpiry":"300000000s"}}`, name, lifetime.Seconds()))
		d := f.enrolOverEST(name, name)
		key, err := x509.MarshalPKCS8PrivateKey(d.certificate.PrivateKey)
		f.check(err)
		f.writeFile(name+".pem", []byte(f.node.authority))
		f.writeFile(name+".key", pemKey(key))
		f.writeFile(name+".crt", pki.EncodePEM(d.certificate.Certificate...))
		f.writeFile(name+".yaml", fmt.Appendf(nil, "ca: %s.pem\ncertificate: %[1]s.crt\nkey: %[1]s.key\nendpoints: [\"https://%s\"]\n", name, f.node.cfg.API.Advertise))
	}
	f.node.callJSON(t, "PolicyService/PutPolicy", `{"namespace":"plant","name":"all","text":"permit (principal is Device, action == Action::\"token.delegate\", resource);"}`)
	f.writeFile("broker.pem", []byte(f.node.authority))
	f.age(0)

	f.warder("identity renew --context $DIR/sleeper.yaml")
	f.notices("feed token --out $DIR/feed --context $DIR/lamp.yaml", "renewed certificate")
	f.notices("feed token --out $DIR/feed --context $DIR/lamp.yaml", "!renewed certificate")
	f.warder("agent crl plant/devices --out $DIR/list --once --ca $DIR/broker.pem")
	f.age(6 * oneYear)
	for name, wantLong := range map[string]bool{"sleeper": true, "lamp": true, "broker": false} {
		d := f.newDevice(name, "lamp")
		d.anchors, _ = os.ReadFile(f.dir + "/" + name + ".pem")
		block, _ := pem.Decode(d.anchors)
		root, err := x509.ParseCertificate(block.Bytes)
		if f.check(errors.Join(err, d.fetchAnchors())); time.Until(root.NotAfter) > pki.RootTTL != wantLong {
			t.Errorf("the CA file of %s ends on %s", name, root.NotAfter)
		}
	}
}

const newDeviceCA = `{"namespace":"plant","name":%q,"subject":"CN=%[1]s","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256","custody":"KEY_CUSTODY_HSM",
	"lifetime":"631152000s","crlLifetime":"2592000s","external":%t}`

func TestLongLivedDevicesDoNotHoldTheRotationOpen(t *testing.T) {
	f := newAgingFleet(t, "--lifetime 7000d")
	d := f.enrolOverEST("a", "meters")
	f.notices("operator rotate authority --yes", "verifies the nodes for 1 device")
	f.age(32 * oneDay)
	eventually(t, "the rotation ends", func() error {
		if got := fmt.Sprint(f.node.callJSON(t, "ClusterService/GetRotation", `{"kind":"ROTATION_KIND_AUTHORITY"}`)); !strings.Contains(got, "PHASE_DONE") {
			return errors.New(got)
		}
		return nil
	})
	f.check(d.renewOverEST(""))
}

func TestReadingsOutliveAnotherEnrolment(t *testing.T) {
	f := newAgingFleet(t, "--lifetime 1d --renew-after-expiry 30d")
	d := f.enrolOverEST("a", "meters")
	f.check(d.signReading())
	before := *d
	f.skip(2 * oneDay)
	f.check(d.renewOverEST(f.invite(d)))
	f.check(d.signReading())
	if count, err := f.verifyArchive(d); count != 2 {
		t.Errorf("%d readings verify: %v", count, err)
	}
	if err := before.renewOverEST(""); err == nil {
		t.Error("the certificate from before the enrolment renews")
	}
	f.warder("device revoke plant/a --yes")
	if count, err := f.verifyArchive(d); count != 0 || !errors.Is(err, feed.ErrRevoked) {
		t.Errorf("%d readings of a revoked device verify: %v", count, err)
	}
}

func TestRestoreStrandsNoDevice(t *testing.T) {
	f := setUpFleet(newBackupFixture(t), "--lifetime 1d --renew-after-expiry 30d")
	f.age(0)
	renewed, asleep, stolen, replaced := f.enrolOverEST("renewed", "meters"), f.enrolOverEST("asleep", "meters"), f.enrolOverEST("stolen", "meters"), f.enrolOverEST("replaced", "meters")
	f.pipe("name\nnew\nnew-stolen\n", "device import - -n plant --profile meters")
	backup := f.backUp("", "full")
	f.skip(time.Hour)
	enrolled, newStolen := f.enrolOverEST("new", "meters"), f.enrolOverEST("new-stolen", "meters")
	for _, d := range []*simulatedDevice{renewed, asleep, stolen, replaced} {
		f.check(d.renewOverEST(""))
	}
	f.restore(backup)
	f.age(2 * time.Hour)

	lost := renewed.certificate
	for _, d := range []*simulatedDevice{renewed, enrolled} {
		f.check(d.renewOverEST(""))
		f.check(d.signReading())
	}
	for _, name := range []string{"stolen", "new-stolen", "replaced", "renewed"} {
		f.node.callJSON(t, "FleetService/SetDeviceState", `{"namespace":"plant","name":"`+name+`","state":"DEVICE_STATE_REVOKED"}`)
	}
	if !strings.Contains(fmt.Sprint(f.crl().RevokedCertificateEntries), lost.Leaf.SerialNumber.String()) {
		t.Error("the list lacks the certificate that the restore had lost")
	}
	f.enrolOverEST("replaced", "meters")
	for _, later := range []time.Duration{0, 10 * oneDay} {
		f.skip(later)
		for _, d := range []*simulatedDevice{stolen, newStolen, replaced, renewed} {
			if err := d.renewOverEST(""); err == nil || !strings.Contains(err.Error(), "revoked") {
				t.Errorf("%s after %s: %v", d.name, later, err)
			}
		}
	}
	f.check(asleep.renewOverEST(""))
}

func TestDeletingACAWaitsForCertificatesThatARestoreHasLost(t *testing.T) {
	f := setUpFleet(newBackupFixture(t), "--lifetime 10d --renew-after-expiry 5d")
	f.age(0)
	renewed := f.enrolOverEST("renewed", "meters")
	f.pipe("name\nnew\nnever-seen\nscrapped\n", "device import - -n plant --profile meters")
	f.age(9 * oneDay)
	backup := f.backUp("", "full")
	f.skip(time.Hour)
	f.check(renewed.renewOverEST(""))
	enrolled := f.enrolOverEST("new", "meters")
	f.restore(backup)

	const method, request = "DeviceCAService/DeleteDeviceCA", `{"namespace":"plant","name":"devices"}`
	refuses := func(want string) {
		t.Helper()
		if got := f.node.post(t, f.node.operator, "/warder.v1."+method, request); !strings.Contains(string(got.body), want) {
			t.Fatalf("got %d %s, want %q", got.status, got.body, want)
		}
	}
	f.age(11 * oneDay) // each certificate that the cluster knows has expired
	f.node.callJSON(t, "DeviceCAService/CreateDeviceCA", fmt.Sprintf(newDeviceCA, "second", false))
	f.node.callJSON(t, "DeviceCAService/PutDeviceProfile",
		`{"profile":{"namespace":"plant","name":"meters","ca":"second","subject":"CN={name}","lifetime":"864000s","renewAfterExpiry":"432000s"}}`)
	refuses("devices that have not renewed since: 4,")
	f.node.callJSON(t, "FleetService/SetDeviceState", `{"namespace":"plant","name":"scrapped","state":"DEVICE_STATE_REVOKED"}`)
	refuses("since: 3,")
	f.check(renewed.renewOverEST(""))
	f.age(22 * oneDay) // the lost certificates have expired, but can still renew
	refuses("since: 2,")
	f.check(enrolled.renewOverEST(""))
	refuses("since: 1, such as device:plant/never-seen")
	f.age(25 * oneDay)
	f.node.callJSON(t, method, request)
}

func TestCommandRenewsAnEnrolmentThatARestoreHasLost(t *testing.T) {
	f := setUpFleet(newBackupFixture(t), "")
	f.warder("device ca create plant/other")
	f.warder("device profile put plant/other --issuer other --group other")
	backup := f.backUp("", "full")
	asDevice := f.enrol("a")
	f.restore(backup)
	f.fails("identity renew"+asDevice, "CERTIFICATE_WRONG_KEY")
	f.pipe("name\na\n", "device import - -n plant --profile other")
	f.fails("identity renew"+asDevice, "CERTIFICATE_WRONG_KEY")
	f.pipe("name\na\n", "device import - -n plant --profile meters")
	f.warder("identity renew" + asDevice)
	f.warder("feed token --out $DIR/feed" + asDevice)
}

// makersRoot is the offline root of a maker of devices.
type makersRoot struct {
	certificate *x509.Certificate
	key         any
}

func (f *backupFixture) newMakersRoot(name string, lifetime time.Duration) makersRoot {
	key, now := newDeviceKey(f.t).PrivateKey, f.node.clock()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(lifetime), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	f.check(err)
	root, err := x509.ParseCertificate(der)
	f.check(err)
	return makersRoot{root, key}
}

// certify returns a device CA's chain under the root.
func (f *backupFixture) certify(root makersRoot, requestPEM string, end time.Time) []byte {
	block, _ := pem.Decode([]byte(requestPEM))
	request, err := x509.ParseCertificateRequest(block.Bytes)
	f.check(err)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		RawSubject: request.RawSubject, NotBefore: f.node.clock().Add(-time.Hour), NotAfter: end,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, root.certificate, request.PublicKey, root.key)
	f.check(err)
	return pki.EncodePEM(der, root.certificate.Raw)
}

func TestCommandsSayHowManyDevicesDepend(t *testing.T) {
	f := newAgingFleet(t, "--subject CN={name},O=Acme --renew-after-expiry 30d")
	moved, waiting := f.enrolOverEST("moved", "meters"), f.enrolOverEST("waiting", "meters")
	f.enrolOverEST("revoked", "meters")
	f.warder("device revoke plant/revoked --yes")
	f.check(moved.signReading())
	f.notices("feed rotate-key --yes", "tokens of 1 device; those stay valid")
	f.fails("feed rotate-key --drop-old", "readings of 1 device will no longer verify", "add --yes")
	f.fails("device profile delete plant/meters", "serves 2 devices", "add --yes")

	f.warder("device ca create plant/second --external")
	const rotate = "device ca rotate plant/devices --to "
	for to, want := range map[string]string{"second": "no valid certificate", "devices": "the same CA", "none": "has no ca"} {
		f.fails(rotate+to, want)
	}
	install := func(root string, patterns ...string) {
		f.writeFile("chain", f.certify(f.newMakersRoot(root, 9*oneYear), f.warder("device ca show plant/second --request"), time.Now().Add(8*oneYear)))
		f.notices("device ca install plant/second $DIR/chain", patterns...)
	}
	install("first", "!serves")
	f.notices(rotate+"second", "plant/devices serves 2 devices")
	f.fails(rotate+"second", "no profile names")
	f.warder("device profile show plant/meters", "issuer +second", "O=Acme", "after expiry +30d", "groups +meters")
	install("next", "plant/second serves 2 devices", "another root")
	f.check(moved.renewOverEST(""))
	all, err := moved.est("cacerts", "", nil)
	f.check(err)
	for _, d := range []*simulatedDevice{moved, waiting} {
		if _, err := d.certificate.Leaf.Verify(trustOf(all, time.Now())); err != nil {
			t.Errorf("cacerts does not verify %s: %v", d.name, err)
		}
	}
	f.fails("device ca delete plant/devices --yes", "serves 2 devices", "still in use")
	f.notices("device profile put plant/meters --issuer devices", "serves 2 devices", "from the CA second to devices", "shorten --renew-after-expiry from 30d")
	f.notices("device profile put plant/meters --issuer devices --lifetime 9d", "!serves")
}

func TestBrokersFollowTheRotationOfADeviceCA(t *testing.T) {
	f := newFleetFixture(t, "")
	const agent = "agent crl plant/devices --once --out $DIR/lists --ca-out $DIR/"
	check := func(want string) {
		t.Helper()
		f.warder(agent + "chains")
		lists, _ := os.ReadFile(f.dir + "/lists")
		chains, _ := os.ReadFile(f.dir + "/chains")
		var got []string
		for block, rest := pem.Decode(append(lists, chains...)); block != nil; block, rest = pem.Decode(rest) {
			if list, err := x509.ParseRevocationList(block.Bytes); err == nil {
				got = append(got, list.Issuer.CommonName+".crl")
			} else if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
				got = append(got, certificate.Subject.CommonName)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("the files have %q, want %q", got, want)
		}
	}
	f.warder("device ca create plant/second")
	f.warder("device profile put plant/prototypes --issuer devices")
	f.warder("device profile put plant/prototypes --issuer second")
	check("devices.crl devices")
	f.warder("device ca rotate plant/devices --to second")
	check("devices.crl second.crl devices second")
	f.warder("device ca create plant/third")
	f.warder("device ca rotate plant/second --to third")
	f.warder("device ca delete plant/devices --yes")
	check("second.crl third.crl second third")
	f.warder("device ca create plant/devices") // only its name is that of the first one
	check("devices.crl devices")
	f.fails(agent+"lists", "would replace")
	f.writeFile("notes", []byte("text"))
	f.fails(agent+"notes", "something else than certificates")
}

func TestWarningsAYearBeforeAChainEnds(t *testing.T) {
	f := notifiedFixture{newOperatorFixture(t), stubreceiver.New(t)}
	f.warder("device ca create plant/devices --external")
	request := f.warder("device ca show plant/devices --request")
	for _, left := range []time.Duration{370 * oneDay, 360 * oneDay} {
		f.writeFile("chain", f.certify(f.newMakersRoot("Acme", left), request, time.Now().Add(20*oneYear)))
		f.warder("device ca install plant/devices $DIR/chain")
		f.warder("status", map[bool]string{false: "!"}[left < oneYear]+"chain of a device CA ends within a year", "!manufacturer")
	}
	f.writeFile("maker", pki.EncodePEM(f.newMakersRoot("Chips", 300*oneDay).certificate.Raw))
	f.warder("device profile put plant/meters --issuer devices --manufacturer $DIR/maker", "CN=Chips, until")
	f.warder("status", "manufacturer in a device profile ends within a year")
	f.warder("key create releases" + bootKeyFlags)
	for _, left := range []time.Duration{370 * oneDay, 360 * oneDay} {
		f.warder("firmware certify releases --subject CN=Releases --replace --not-after " + time.Now().Add(left).Format(time.DateOnly))
		f.warder("status", map[bool]string{false: "!"}[left < oneYear]+"chain of a firmware key ends within a year")
	}
	f.warder("key rotate releases")
	f.warder("status", "chain of a firmware key")
	f.warder("key destroy releases 1 --yes")
	f.warder("status", "!chain of a firmware key")
	if testing.Short() {
		return // a node looks for messages once in a second
	}
	f.node.cfg.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
	f.restart(0)
	f.addReceiver("plant/ops", "slack")
	f.await("slack", "a certificate for the device CA plant/devices ends on")
	f.await("slack", "this concerns CN=Chips")
}
