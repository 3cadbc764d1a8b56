package devices_test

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
	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// enrolOverEST returns a device of the profile that has enrolled.
func (f fleetFixture) enrolOverEST(name, profile string) *simulatedDevice {
	f.T.Helper()
	d := newDevice(f.Fixture, name, profile)
	if len(d.anchors) == 0 {
		_, d.anchors = f.client(nil).send("/authority/ca.pem", "", nil)
	}
	f.Check(d.renewOverEST(inviteDevice(f.Fixture, d)))
	return d
}

func newAgingFleet(t *testing.T, profileFlags string) fleetFixture {
	f := newFleetFixture(t, profileFlags)
	passTime(f.Fixture, 0)
	return f
}

// noticesOf runs a command that must succeed, and whose notices must match the patterns.
func noticesOf(f *testnode.Fixture, command string, patterns ...string) {
	f.T.Helper()
	stdout, stderr, code := f.Try(command, "")
	if code != 0 {
		f.T.Fatalf("warder %s: exit code %d\n%s%s", command, code, stdout, stderr)
	}
	f.Match(command, stderr, patterns)
}

func statusWarnings(f *testnode.Fixture) string {
	status, err := f.Node.SocketClient(f.T).System.GetStatus(f.T.Context(), &warderv1.GetStatusRequest{})
	f.Check(err)
	return strings.Join(status.GetWarnings(), "\n")
}

func TestDevicesOutliveTheClustersFirstCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--lifetime 4000d")
		f.Warder("device profile put plant/shelved --issuer devices --renew-after-expiry 4000d")
		awake, stubborn, shelved := f.enrolOverEST("awake", "meters"), f.enrolOverEST("stubborn", "meters"), f.enrolOverEST("shelved", "shelved")
		first := bytes.Clone(shelved.anchors)
		if f.Check(shelved.fetchAnchors()); !bytes.Equal(first, shelved.anchors) {
			t.Error("cacerts changes from one request to the next")
		}
		_, stubborn.anchors = f.client(nil).send("/authority/ca.pem", "", nil)
		awake.anchors = stubborn.anchors // like a device that enrolled with release 0.2.0

		passTime(f.Fixture, 3600*testnode.Day)
		f.Match("status", statusWarnings(f.Fixture), []string{"a former CA of the cluster ends within a year"})
		testnode.Eventually(t, "a device renews on day 3600", func() error { return awake.renewOverEST("") })
		passTime(f.Fixture, 3660*testnode.Day)
		f.Check(awake.renewOverEST(""))
		f.Check(shelved.renewOverEST(""))
		err := stubborn.fetchAnchors()
		_, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
		_, isUnknown := errors.AsType[x509.UnknownAuthorityError](err)
		if !isInvalid && !isUnknown {
			t.Errorf("with only the first CA: %v", err)
		}
	})
}

func TestDeviceMissesEightRotationsOfTheClustersCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		if testing.Short() {
			t.Skip("a node reads its clock once in a second") // TestNodesOutlastEightRotations has the quick form
		}
		f := newFleetFixture(t, "")
		asDevice := f.enrol("a")
		passTime(f.Fixture, 0)
		d := f.enrolOverEST("b", "meters")
		for range 8 {
			f.Warder("operator rotate authority --yes")
			f.Warder("operator rotate authority --drop-old --yes")
		}
		f.Check(d.renewOverEST(""))
		f.Warder("identity renew" + asDevice)
	})
}

// The cluster begins eight years ago, so that the commands run after the rotation of its CA.
func TestCommandsFollowTheClustersCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := fleetFixture{&testnode.Fixture{T: t, Dir: t.TempDir()}}
		f.ClockOffset.Store(int64(-8 * testnode.Year))
		f.StartEmptyNode("one")
		f.Node.InitCluster(t)
		f.Node.CallJSON(t, "DeviceCAService/CreateDeviceCA", fmt.Sprintf(newDeviceCA, "devices", false))
		for name, lifetime := range map[string]time.Duration{"sleeper": testnode.Year, "lamp": 19 * testnode.Year} {
			f.Node.CallJSON(t, "DeviceCAService/PutDeviceProfile", fmt.Sprintf(
				`{"profile":{"namespace":"plant","name":%q,"ca":"devices","subject":"CN={name}","lifetime":"%.0fs","renewAfterExpiry":"300000000s"}}`, name, lifetime.Seconds()))
			d := f.enrolOverEST(name, name)
			key, err := x509.MarshalPKCS8PrivateKey(d.certificate.PrivateKey)
			f.Check(err)
			f.WriteFile(name+".pem", []byte(f.Node.Authority))
			f.WriteFile(name+".key", testnode.PEMKey(key))
			f.WriteFile(name+".crt", pki.EncodePEM(d.certificate.Certificate...))
			f.WriteFile(name+".yaml", fmt.Appendf(nil, "ca: %s.pem\ncertificate: %[1]s.crt\nkey: %[1]s.key\nendpoints: [\"https://%s\"]\n", name, f.Node.Config.API.Advertise))
		}
		f.Node.CallJSON(t, "PolicyService/PutPolicy", `{"namespace":"plant","name":"all","text":"permit (principal is Device, action == Action::\"token.delegate\", resource);"}`)
		f.WriteFile("broker.pem", []byte(f.Node.Authority))
		passTime(f.Fixture, 0)

		f.Warder("identity renew --context $DIR/sleeper.yaml")
		noticesOf(f.Fixture, "feed token --out $DIR/feed --context $DIR/lamp.yaml", "renewed certificate")
		noticesOf(f.Fixture, "feed token --out $DIR/feed --context $DIR/lamp.yaml", "!renewed certificate")
		f.Warder("agent crl plant/devices --out $DIR/list --once --ca $DIR/broker.pem")
		passTime(f.Fixture, 6*testnode.Year)
		for name, wantLong := range map[string]bool{"sleeper": true, "lamp": true, "broker": false} {
			d := newDevice(f.Fixture, name, "lamp")
			d.anchors, _ = os.ReadFile(f.Dir + "/" + name + ".pem")
			block, _ := pem.Decode(d.anchors)
			root, err := x509.ParseCertificate(block.Bytes)
			if f.Check(errors.Join(err, d.fetchAnchors())); time.Until(root.NotAfter) > pki.RootTTL != wantLong {
				t.Errorf("the CA file of %s ends on %s", name, root.NotAfter)
			}
		}
	})
}

const newDeviceCA = `{"namespace":"plant","name":%q,"subject":"CN=%[1]s","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256","custody":"KEY_CUSTODY_HSM",
	"lifetime":"631152000s","crlLifetime":"2592000s","external":%t}`

func TestLongLivedDevicesDoNotHoldTheRotationOpen(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--lifetime 7000d")
		d := f.enrolOverEST("a", "meters")
		noticesOf(f.Fixture, "operator rotate authority --yes", "verifies the nodes for 1 device")
		passTime(f.Fixture, 32*testnode.Day)
		testnode.Eventually(t, "the rotation ends", func() error {
			if got := fmt.Sprint(f.Node.CallJSON(t, "ClusterService/GetRotation", `{"kind":"ROTATION_KIND_AUTHORITY"}`)); !strings.Contains(got, "PHASE_DONE") {
				return errors.New(got)
			}
			return nil
		})
		f.Check(d.renewOverEST(""))
	})
}

func TestReadingsOutliveAnotherEnrolment(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--lifetime 1d --renew-after-expiry 30d")
		d := f.enrolOverEST("a", "meters")
		f.Check(d.signReading())
		before := *d
		f.skip(2 * testnode.Day)
		f.Check(d.renewOverEST(inviteDevice(f.Fixture, d)))
		f.Check(d.signReading())
		if count, err := verifyArchive(f.Fixture, d); count != 2 {
			t.Errorf("%d readings verify: %v", count, err)
		}
		if err := before.renewOverEST(""); err == nil {
			t.Error("the certificate from before the enrolment renews")
		}
		f.Warder("device revoke plant/a --yes")
		if count, err := verifyArchive(f.Fixture, d); count != 0 || !errors.Is(err, feed.ErrRevoked) {
			t.Errorf("%d readings of a revoked device verify: %v", count, err)
		}
	})
}

//suite:slow
func TestRestoreStrandsNoDevice(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "--lifetime 1d --renew-after-expiry 30d")
		passTime(f.Fixture, 0)
		renewed, asleep, stolen, replaced := f.enrolOverEST("renewed", "meters"), f.enrolOverEST("asleep", "meters"), f.enrolOverEST("stolen", "meters"), f.enrolOverEST("replaced", "meters")
		f.Pipe("name\nnew\nnew-stolen\n", "device import - -n plant --profile meters")
		backup := f.BackUp("", "full")
		f.skip(time.Hour)
		enrolled, newStolen := f.enrolOverEST("new", "meters"), f.enrolOverEST("new-stolen", "meters")
		for _, d := range []*simulatedDevice{renewed, asleep, stolen, replaced} {
			f.Check(d.renewOverEST(""))
		}
		f.Restore(backup)
		passTime(f.Fixture, 2*time.Hour)

		lost := renewed.certificate
		for _, d := range []*simulatedDevice{renewed, enrolled} {
			f.Check(d.renewOverEST(""))
			f.Check(d.signReading())
		}
		for _, name := range []string{"stolen", "new-stolen", "replaced", "renewed"} {
			f.Node.CallJSON(t, "FleetService/SetDeviceState", `{"namespace":"plant","name":"`+name+`","state":"DEVICE_STATE_REVOKED"}`)
		}
		if !strings.Contains(fmt.Sprint(f.crl().RevokedCertificateEntries), lost.Leaf.SerialNumber.String()) {
			t.Error("the list lacks the certificate that the restore had lost")
		}
		f.enrolOverEST("replaced", "meters")
		for _, later := range []time.Duration{0, 10 * testnode.Day} {
			f.skip(later)
			for _, d := range []*simulatedDevice{stolen, newStolen, replaced, renewed} {
				if err := d.renewOverEST(""); err == nil || !strings.Contains(err.Error(), "revoked") {
					t.Errorf("%s after %s: %v", d.name, later, err)
				}
			}
		}
		f.Check(asleep.renewOverEST(""))
	})
}

func TestDeletingACAWaitsForCertificatesThatARestoreHasLost(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "--lifetime 10d --renew-after-expiry 5d")
		passTime(f.Fixture, 0)
		renewed := f.enrolOverEST("renewed", "meters")
		f.Pipe("name\nnew\nnever-seen\nscrapped\n", "device import - -n plant --profile meters")
		passTime(f.Fixture, 9*testnode.Day)
		backup := f.BackUp("", "full")
		f.skip(time.Hour)
		f.Check(renewed.renewOverEST(""))
		enrolled := f.enrolOverEST("new", "meters")
		f.Restore(backup)

		const method, request = "DeviceCAService/DeleteDeviceCA", `{"namespace":"plant","name":"devices"}`
		refuses := func(want string) {
			t.Helper()
			if got := f.Node.Post(t, f.Node.Operator, "/warder.v1."+method, request); !strings.Contains(string(got.Body), want) {
				t.Fatalf("got %d %s, want %q", got.Status, got.Body, want)
			}
		}
		passTime(f.Fixture, 11*testnode.Day) // each certificate that the cluster knows has expired
		f.Node.CallJSON(t, "DeviceCAService/CreateDeviceCA", fmt.Sprintf(newDeviceCA, "second", false))
		f.Node.CallJSON(t, "DeviceCAService/PutDeviceProfile",
			`{"profile":{"namespace":"plant","name":"meters","ca":"second","subject":"CN={name}","lifetime":"864000s","renewAfterExpiry":"432000s"}}`)
		refuses("devices that have not renewed since: 4,")
		f.Node.CallJSON(t, "FleetService/SetDeviceState", `{"namespace":"plant","name":"scrapped","state":"DEVICE_STATE_REVOKED"}`)
		refuses("since: 3,")
		f.Check(renewed.renewOverEST(""))
		passTime(f.Fixture, 22*testnode.Day) // the lost certificates have expired, but can still renew
		refuses("since: 2,")
		f.Check(enrolled.renewOverEST(""))
		refuses("since: 1, such as device:plant/never-seen")
		passTime(f.Fixture, 25*testnode.Day)
		f.Node.CallJSON(t, method, request)
	})
}

//suite:slow
func TestCommandRenewsAnEnrolmentThatARestoreHasLost(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		f.Warder("device ca create plant/other")
		f.Warder("device profile put plant/other --issuer other --group other")
		backup := f.BackUp("", "full")
		asDevice := f.enrol("a")
		f.Restore(backup)
		f.Fails("identity renew"+asDevice, "CERTIFICATE_WRONG_KEY")
		f.Pipe("name\na\n", "device import - -n plant --profile other")
		f.Fails("identity renew"+asDevice, "CERTIFICATE_WRONG_KEY")
		f.Pipe("name\na\n", "device import - -n plant --profile meters")
		f.Warder("identity renew" + asDevice)
		f.Warder("feed token --out $DIR/feed" + asDevice)
	})
}

// The guide to devices states this limit. Nodes' clocks can differ, so a certificate that is hardly newer could be a revoked one.
//
//suite:slow
func TestRenewalThatARestoreHasLostMustBeTwoMinutesNewer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "--lifetime 121d")
		asHasty, asPatient := f.enrol("hasty"), f.enrol("patient")
		f.Warder("device profile put plant/meters --issuer devices --group meters --lifetime 365d --yes")
		backup := f.BackUp("", "full")
		time.Sleep(110 * time.Second)
		f.Warder("identity renew" + asHasty)
		time.Sleep(20 * time.Second)
		f.Warder("identity renew" + asPatient)
		f.Restore(backup)

		f.Warder("feed token --out $DIR/feed" + asPatient)
		f.Warder("identity renew" + asPatient)
		f.Fails("identity renew"+asHasty, "CERTIFICATE_WRONG_KEY")
		f.Warder("backup acknowledge --yes")
		f.Pipe(f.Warder("device token plant/hasty --re-enrol --keep-readings"), "device enrol --enrolment-token - --out $DIR/again")
		f.Warder("identity renew --context $DIR/again/context.yaml")
	})
}

// makersRoot is the offline root of a maker of devices.
type makersRoot struct {
	certificate *x509.Certificate
	key         any
}

func newMakersRoot(f *testnode.Fixture, name string, lifetime time.Duration) makersRoot {
	key, now := newDeviceKey(f.T).PrivateKey, f.Node.Clock()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(lifetime), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	f.Check(err)
	root, err := x509.ParseCertificate(der)
	f.Check(err)
	return makersRoot{root, key}
}

// certify returns a device CA's chain under the root.
func certify(f *testnode.Fixture, root makersRoot, requestPEM string, end time.Time) []byte {
	block, _ := pem.Decode([]byte(requestPEM))
	request, err := x509.ParseCertificateRequest(block.Bytes)
	f.Check(err)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		RawSubject: request.RawSubject, NotBefore: f.Node.Clock().Add(-time.Hour), NotAfter: end,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, root.certificate, request.PublicKey, root.key)
	f.Check(err)
	return pki.EncodePEM(der, root.certificate.Raw)
}

func TestCommandsSayHowManyDevicesDepend(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--subject CN={name},O=Acme --renew-after-expiry 30d")
		moved, waiting := f.enrolOverEST("moved", "meters"), f.enrolOverEST("waiting", "meters")
		f.enrolOverEST("revoked", "meters")
		f.Warder("device revoke plant/revoked --yes")
		f.Check(moved.signReading())
		noticesOf(f.Fixture, "feed rotate-key --yes", "tokens of 1 device; those stay valid")
		f.Fails("feed rotate-key --drop-old", "readings of 1 device will no longer verify", "add --yes")
		f.Fails("device profile delete plant/meters", "serves 2 devices", "add --yes")

		f.Warder("device ca create plant/second --external")
		const rotate = "device ca rotate --yes plant/devices --to "
		for to, want := range map[string]string{"second": "no valid certificate", "devices": "the same CA", "none": "has no ca"} {
			f.Fails(rotate+to, want)
		}
		install := func(root string, patterns ...string) {
			f.WriteFile("chain", certify(f.Fixture, newMakersRoot(f.Fixture, root, 9*testnode.Year), f.Warder("device ca show plant/second --request"), time.Now().Add(8*testnode.Year)))
			noticesOf(f.Fixture, "device ca install --yes plant/second $DIR/chain", patterns...)
		}
		install("first", "!serves")
		noticesOf(f.Fixture, rotate+"second", "plant/devices serves 2 devices")
		f.Fails(rotate+"second", "no profile names")
		f.Warder("device profile show plant/meters", "issuer +second", "O=Acme", "after expiry +30d", "groups +meters")
		f.WriteFile("chain", certify(f.Fixture, newMakersRoot(f.Fixture, "other", testnode.Year),
			f.Warder("device ca show plant/second --request"),
			time.Now().Add(testnode.Year)))
		f.Fails("device ca install plant/second $DIR/chain", "another root", "add --yes")
		install("next", "plant/second serves 2 devices", "another root")
		f.Check(moved.renewOverEST(""))
		all, err := moved.est("cacerts", "", nil)
		f.Check(err)
		for _, d := range []*simulatedDevice{moved, waiting} {
			if _, err := d.certificate.Leaf.Verify(trustOf(all, time.Now())); err != nil {
				t.Errorf("cacerts does not verify %s: %v", d.name, err)
			}
		}
		f.Fails("device ca delete plant/devices --yes", "serves 2 devices", "still in use")
		noticesOf(f.Fixture,
			"device profile put plant/meters --issuer devices --subject CN={name} --renew-after-expiry 0d --group meters --yes",
			"serves 2 devices", "from the CA second to devices", "shorten --renew-after-expiry from 30d")
		noticesOf(f.Fixture, "device profile put plant/meters --issuer devices --lifetime 9d --group meters", "!serves")
	})
}

func TestBrokersFollowTheRotationOfADeviceCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		const agent = "agent crl plant/devices --once --out $DIR/lists --ca-out $DIR/"
		check := func(want string) {
			t.Helper()
			f.Warder(agent + "chains")
			lists, _ := os.ReadFile(f.Dir + "/lists")
			chains, _ := os.ReadFile(f.Dir + "/chains")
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
		f.Warder("device ca create plant/second")
		f.Warder("device profile put plant/prototypes --issuer devices")
		f.Warder("device profile put plant/prototypes --issuer second")
		check("devices.crl devices")
		f.Warder("device ca rotate --yes plant/devices --to second")
		check("devices.crl second.crl devices second")
		f.Warder("device ca create plant/third")
		f.Warder("device ca rotate --yes plant/second --to third")
		f.Warder("device ca delete plant/devices --yes")
		check("second.crl third.crl second third")
		f.Warder("device ca create plant/devices") // only its name is that of the first one
		check("devices.crl devices")
		f.Fails(agent+"lists", "would replace")
		f.WriteFile("notes", []byte("text"))
		f.Fails(agent+"notes", "something else than certificates")
	})
}

//suite:slow
func TestWarningsAYearBeforeAChainEnds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NotifiedFixture{Fixture: testnode.NewOperatorFixture(t), Receivers: stubreceiver.New(t)}
		f.Warder("device ca create plant/devices --external")
		request := f.Warder("device ca show plant/devices --request")
		for _, left := range []time.Duration{370 * testnode.Day, 360 * testnode.Day} {
			f.WriteFile("chain", certify(f.Fixture, newMakersRoot(f.Fixture, "Acme", left), request, time.Now().Add(20*testnode.Year)))
			f.Warder("device ca install --yes plant/devices $DIR/chain")
			f.Warder("status", map[bool]string{false: "!"}[left < testnode.Year]+"chain of a device CA ends within a year", "!manufacturer")
		}
		f.WriteFile("maker", pki.EncodePEM(newMakersRoot(f.Fixture, "Chips", 300*testnode.Day).certificate.Raw))
		f.Warder("device profile put plant/meters --issuer devices --manufacturer $DIR/maker --lifetime 30d", "CN=Chips, until")
		f.Warder("status", "manufacturer in a device profile ends within a year")
		f.Warder("key create releases" + bootKeyFlags)
		for _, left := range []time.Duration{370 * testnode.Day, 360 * testnode.Day} {
			f.Warder("firmware certify releases --subject CN=Releases --replace --not-after " + time.Now().Add(left).Format(time.DateOnly))
			f.Warder("status", map[bool]string{false: "!"}[left < testnode.Year]+"chain of a firmware key ends within a year")
		}
		f.Warder("key rotate --yes releases")
		f.Warder("status", "chain of a firmware key")
		f.Warder("key destroy releases 1 --yes --stop-programs")
		f.Warder("status", "!chain of a firmware key")
		f.Node.Config.Notify.PrivateNetworks = []string{"127.0.0.0/8"}
		f.Restart(0)
		f.AddReceiver("plant/ops", "slack")
		f.Await("slack", "a certificate for the device CA plant/devices ends on")
		f.Await("slack", "this concerns CN=Chips")
	})
}
