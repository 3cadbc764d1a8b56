package devices_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/feed"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

const fleetStep = 60 * testnode.Day

// agingFleet is a cluster with its devices, its maker and a broker.
type agingFleet struct {
	*testnode.Fixture
	random  *rand.Rand
	born    time.Duration // the clock offset of the first day
	elapsed time.Duration
	devices []*agingDevice
	broker  *simulatedDevice
	agent   *simulatedDevice                // fetches the broker's files, without a certificate
	lists   map[string]*x509.RevocationList // the broker's newest, by the CA's name
	root    makersRoot
	seen    map[string]int // what has happened, to show that the run has covered it
}

type agingDevice struct {
	*simulatedDevice
	usesWarder bool // the client of release 0.2.0, instead of EST
	sleepy     bool
	wakes      time.Duration
	revoked    bool
	isLost     bool // it holds a certificate that a restore has lost
}

// TestFleetLivesForDecades begins with a cluster and devices that release 0.2.0 has made; testdata/record-fleet says how. Some devices sleep
// for three years whenever their renewal is due. Package synctest cannot run a node with sockets, so the test sets the node's clock.
func TestFleetLivesForDecades(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		if testing.Short() {
			t.Skip("a node reads its clock once in a second")
		}
		f := openRecordedFleet(t)
		events := f.plan()
		for f.elapsed = 0; f.elapsed < 25*testnode.Year && !t.Failed(); f.elapsed += fleetStep {
			passTime(f.Fixture, f.born+f.elapsed)
			for _, event := range events[f.elapsed] {
				event()
			}
			f.maintainCAs()
			f.runDevices()
			f.checkBroker()
		}
		for _, d := range f.devices {
			count, err := verifyArchive(f.Fixture, d.simulatedDevice)
			if f.seen["an archived reading"] += count; d.revoked && (count > 0 || len(d.readings) > 0 && !errors.Is(err, feed.ErrRevoked)) || !d.revoked && err != nil {
				t.Errorf("%s, revoked %t: %d archived readings verify: %v", d.name, d.revoked, count, err)
			}
		}
		t.Log(f.seen)
		for _, what := range []string{
			"a renewal after three years", "a lost answer", "a certificate that a restore lost", "a refused return", "a new root", "a deleted CA", "an archived reading",
			"a kept revocation", "a verified broker", "a broker that waits for a device", "a broker that has moved", "a listed certificate",
		} {
			if f.seen[what] == 0 {
				t.Errorf("the run lacks %s", what)
			}
		}
	})
}

func openRecordedFleet(t *testing.T) *agingFleet {
	f := &agingFleet{Fixture: &testnode.Fixture{T: t, Dir: t.TempDir()}, random: seedtest.Rand(t), seen: map[string]int{}}
	f.StartEmptyNode("one")
	f.Check(f.Run.End())
	dir := f.Node.Config.DataDir
	f.Check(errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)))
	testnode.RunTar(t, "--no-same-owner", "-xzf", "testdata/fleet-0.2.0.tar.gz", "-C", dir)
	root, err := tls.LoadX509KeyPair(dir+"/root.pem", dir+"/root.key")
	f.Check(err)
	f.root, f.born = makersRoot{root.Leaf, root.PrivateKey}, time.Until(root.Leaf.NotBefore.Add(time.Hour))
	folders, _ := filepath.Glob(dir + "/devices/*")
	for _, folder := range folders {
		name := filepath.Base(folder)
		kind, number, _ := strings.Cut(name, "-")
		d := &agingDevice{simulatedDevice: newDevice(f.Fixture, name, strings.Replace(kind, "warder", "meters", 1)), usesWarder: kind == "warder", sleepy: number > "1", revoked: name == "meters-5"}
		certificate, err := tls.LoadX509KeyPair(folder+"/certificate.pem", folder+"/key.pem")
		f.Check(err)
		d.certificate = &certificate
		d.anchors, _ = os.ReadFile(folder + "/ca.pem")
		d.readings, _ = os.ReadFile(folder + "/feed.jsonl") // only Warder's own client has signed one
		f.devices, f.Node.Authority = append(f.devices, d), string(d.anchors)
	}
	f.broker, f.agent, f.lists = newDevice(f.Fixture, "broker", "brokers"), newDevice(f.Fixture, "agent", ""), map[string]*x509.RevocationList{}
	f.ClockOffset.Store(int64(f.born))
	f.Run = f.Node.Launch(t)
	f.Node.SocketClient(t)
	f.Retry("operator certificate admin --socket $SOCKET --out $DIR/admin")
	f.Node.AwaitReady(t) // it migrates the data first
	f.SetUpRecovery("shares")
	passTime(f.Fixture, f.born)
	f.putProfile("brokers", "devices")
	f.Check(f.broker.renewOverEST(inviteDevice(f.Fixture, f.broker)))
	for _, d := range f.devices { // release 0.2.0 wrote no device CA, so the factory did
		d.deviceCAs = f.broker.anchors
	}
	return f
}

// plan returns what the operator does at which age. The cluster also rotates its CA by itself, three times.
func (f *agingFleet) plan() map[time.Duration][]func() {
	events := map[time.Duration][]func(){}
	between := func(first, last time.Duration, event func()) {
		at := (first*testnode.Year + time.Duration(f.random.Int64N(int64((last-first)*testnode.Year)))).Truncate(fleetStep)
		events[at] = append(events[at], event)
	}
	call := func(method, body string) func() { return func() { f.Node.CallJSON(f.T, method, body) } }
	for year := range time.Duration(20) {
		between(year, year+1, func() { f.addDevice() })
	}
	for _, year := range []time.Duration{1, 9, 17} {
		between(year, year+7, call("DelegationService/RotateDelegationKey", `{}`))
		between(year, year+7, f.revokeOne)
		between(year, year+7, f.revokeOne)
	}
	between(1, 3, call("ClusterService/RotateData", `{}`))
	between(22, 24, call("ClusterService/RotateRoot", `{}`))
	between(4, 12, f.loseAnHour)
	between(12, 21, f.loseAnHour)
	between(2, 4, f.loseARevocation)
	between(21, 22, f.loseARevocation)
	between(8, 9, func() { f.rotateCA("second", true) })
	between(12, 14, func() { f.rotateCA("third", false) })
	between(15, 17, func() {
		call("ClusterService/RotateAuthority", `{}`)()
		passTime(f.Fixture, f.born+f.elapsed)
		testnode.Eventually(f.T, "the old authority is dropped", func() error {
			if got := f.Node.Post(f.T, f.Node.Operator, "/warder.v1.ClusterService/DropOldAuthority", `{}`); got.Status != http.StatusOK {
				return errors.New(string(got.Body))
			}
			return nil
		})
	})
	between(3, 6, func() { // one device stays away for longer than its profile allows, and needs a token
		d := f.addDevice()
		d.sleepy, d.wakes = false, f.elapsed+5*testnode.Year
		events[d.wakes.Truncate(fleetStep)] = append(events[d.wakes.Truncate(fleetStep)], func() {
			if err := d.renewOverEST(""); !d.revoked && (err == nil || !strings.Contains(err.Error(), "this late")) {
				f.T.Errorf("%s after five years: %v", d.name, err)
			} else if !d.revoked {
				f.must(d, d.renewOverEST(inviteDevice(f.Fixture, d.simulatedDevice)))
			}
		})
	})
	return events
}

func (f *agingFleet) must(d *agingDevice, err error) {
	f.T.Helper()
	if err != nil {
		f.T.Fatalf("%s is stranded in year %.2f: %v", d.name, f.elapsed.Hours()/testnode.Year.Hours(), err)
	}
}

// addDevice enrols a device that the factory has given the present CA file.
func (f *agingFleet) addDevice() *agingDevice {
	d := &agingDevice{simulatedDevice: newDevice(f.Fixture, f.nextName(), "meters"), sleepy: f.random.IntN(4) > 0}
	_, d.anchors = fleetFixture{f.Fixture}.client(nil).send("/authority/ca.pem", "", nil)
	f.must(d, d.renewOverEST(inviteDevice(f.Fixture, d.simulatedDevice)))
	f.must(d, d.signReading())
	f.devices = append(f.devices, d)
	return d
}

func (f *agingFleet) nextName() string { return fmt.Sprint("later-", len(f.devices)) }

func (f *agingFleet) revokeOne() {
	d := f.devices[f.random.IntN(len(f.devices))]
	if !d.isLost && d.name != "meters-1" { // no list can name a certificate that the cluster has not seen since a restore
		d.revoked = true
		f.Node.CallJSON(f.T, "FleetService/SetDeviceState", `{"namespace":"plant","name":"`+d.name+`","state":"DEVICE_STATE_REVOKED"}`)
	}
}

// loseAnHour restores a backup, after which devices have enrolled and renewed.
func (f *agingFleet) loseAnHour() {
	f.Node.CallJSON(f.T, "FleetService/ImportDevices", `{"namespace":"plant","entries":[{"name":"`+f.nextName()+`","profile":"meters"}]}`)
	backup := f.BackUp("--full --socket $SOCKET", "full")
	f.ClockOffset.Add(int64(time.Hour))
	for _, d := range f.devices {
		if !d.revoked && d.wakes <= f.elapsed && (d.name == "meters-1" || f.random.IntN(2) == 0) {
			f.renew(d)
			d.isLost = true
		}
	}
	enrolled := f.addDevice()
	enrolled.isLost, enrolled.readings = true, nil // the series of its token is lost too, so no revocation could name it
	f.Restore(backup)
	passTime(f.Fixture, f.born+f.elapsed+2*time.Hour)
}

// loseARevocation restores a backup, after which a device has renewed and was revoked. A later backup has both.
func (f *agingFleet) loseARevocation() {
	d := f.addDevice()
	backup := f.BackUp("--full --socket $SOCKET", "full")
	f.renew(d)
	d.revoked = true
	f.Node.CallJSON(f.T, "FleetService/SetDeviceState", `{"namespace":"plant","name":"`+d.name+`","state":"DEVICE_STATE_REVOKED"}`)
	f.fetchBrokersFiles()
	f.BackUp("--socket $SOCKET", "incremental")
	f.Restore(backup + " --undo-revocations") // the command warns, because the backups are from its future
	passTime(f.Fixture, f.born+f.elapsed+time.Hour)
	f.seen["a kept revocation"]++
}

// rotateCA moves all profiles to a new CA, which is under the maker's root or self-signed.
func (f *agingFleet) rotateCA(name string, underRoot bool) {
	f.Node.CallJSON(f.T, "DeviceCAService/CreateDeviceCA", fmt.Sprintf(newDeviceCA, name, underRoot))
	if underRoot {
		f.install(name)
	}
	for _, profile := range []string{"brokers", "meters", "lamps"} {
		f.putProfile(profile, name)
	}
}

func (f *agingFleet) putProfile(name, issuer string) {
	settings := map[string]string{
		"meters":  `"lifetime":"31536000s","renewAfterExpiry":"94608000s"`,
		"lamps":   `"lifetime":"315360000s"`,
		"brokers": `"lifetime":"31536000s","renewAfterExpiry":"7776000s","server":true,"ipAddresses":["` + brokerAddress + `"]`,
	}
	f.Node.CallJSON(f.T, "DeviceCAService/PutDeviceProfile",
		fmt.Sprintf(`{"profile":{"namespace":"plant","name":%q,"ca":%q,"subject":"CN={name}","groups":["meters"],%s}}`, name, issuer, settings[name]))
}

func (f *agingFleet) install(name string) {
	for _, ca := range f.Node.CallJSON(f.T, "DeviceCAService/ListDeviceCAs", `{"namespace":"plant"}`)["cas"].([]any) {
		if ca := ca.(map[string]any); ca["name"] == name {
			chain := certify(f.Fixture, f.root, ca["requestPem"].(string), f.root.certificate.NotAfter)
			f.Node.CallJSON(f.T, "DeviceCAService/InstallDeviceCA", fmt.Sprintf(`{"namespace":"plant","name":%q,"chainPem":%q}`, name, chain))
		}
	}
}

// maintainCAs replaces the maker's root when the status warns, and deletes the first CA as soon as the cluster allows that.
func (f *agingFleet) maintainCAs() {
	if f.seen["a new root"] == 0 && strings.Contains(statusWarnings(f.Fixture), "chain of a device CA") {
		f.root = newMakersRoot(f.Fixture, "Second root", 30*testnode.Year)
		f.install("second")
		f.seen["a new root"]++
	}
	if f.Node.Post(f.T, f.Node.Operator, "/warder.v1.DeviceCAService/DeleteDeviceCA", `{"namespace":"plant","name":"devices"}`).Status == http.StatusOK {
		f.seen["a deleted CA"]++
	}
}

func (f *agingFleet) runDevices() {
	for _, d := range f.devices {
		leaf := d.certificate.Leaf
		switch isDue := leaf.NotAfter.Sub(f.Node.Clock()) < leaf.NotAfter.Sub(leaf.NotBefore)/3; {
		case d.revoked:
			d.anchors = f.agent.anchors // a thief does not depend on verifying the node
			if renewal, token := d.obtain("", newDeviceKey(f.T).PrivateKey), d.signReading(); renewal == nil || token == nil || !strings.Contains(renewal.Error(), ": 401 ") {
				f.T.Errorf("%s was revoked, and gets: %v; %v", d.name, renewal, token)
			}
			f.seen["a refused return"]++
		case d.wakes > f.elapsed:
		case isDue && d.sleepy && f.elapsed-d.wakes > testnode.Year && f.random.IntN(2) == 0:
			d.wakes = f.elapsed + 3*testnode.Year
		case isDue:
			if f.Node.Clock().Sub(leaf.NotAfter) > 2*testnode.Year {
				f.seen["a renewal after three years"]++
			}
			f.renew(d)
			f.must(d, d.signReading())
		case d.profile == "lamps" && f.elapsed%(12*fleetStep) == 0: // it would renew too late for the CA file that release 0.2.0 gave it
			f.must(d, d.fetchAnchors())
		}
	}
}

func (f *agingFleet) renew(d *agingDevice) {
	renew := func() error { return d.renewOverEST("") }
	if d.usesWarder {
		renew = d.renewLikeTheFirstClient
	}
	if before := *d.simulatedDevice; f.random.IntN(4) == 0 {
		f.must(d, renew())
		*d.simulatedDevice = before
		f.seen["a lost answer"]++
	}
	if f.must(d, renew()); d.isLost {
		f.seen["a certificate that a restore lost"]++
		d.isLost = false
	}
}

// fetchBrokersFiles fetches what "warder agent crl plant/devices --ca-out" does. It updates f.lists, and returns the CAs.
func (f *agingFleet) fetchBrokersFiles() (authorities []*x509.Certificate) {
	fetch := func(path string) []byte {
		text, err := f.agent.send(path, "", nil)
		if err != nil {
			f.T.Fatalf("the broker's agent: %v", err)
		}
		return text
	}
	f.agent.anchors = fetch("/authority/ca.pem")
	for name := range strings.FieldsSeq(string(fetch("/device-ca/plant/devices.issuers"))) {
		chain := parseAll(f.T, fetch("/device-ca/"+name+".pem"))
		list, err := x509.ParseRevocationList(fetch("/device-ca/" + name + ".crl"))
		f.Check(err)
		f.Check(list.CheckSignatureFrom(chain[0]))
		if old := f.lists[list.Issuer.String()]; old != nil && list.Number.Cmp(old.Number) < 0 { // strongSwan would keep the old one
			f.T.Errorf("the list of %s falls from number %s to %s", name, old.Number, list.Number)
		}
		authorities, f.lists[list.Issuer.String()] = append(authorities, chain...), list
	}
	return authorities
}

// checkBroker renews the broker's certificate, and connects each device to it.
func (f *agingFleet) checkBroker() {
	authorities, now := f.fetchBrokersFiles(), f.Node.Clock()
	f.Check(f.broker.renewOverEST(""))
	admit := func(leaf *x509.Certificate) error {
		if _, err := leaf.Verify(trustOf(authorities, now)); err != nil {
			return err
		}
		list := f.lists[leaf.Issuer.String()]
		if now.Before(list.ThisUpdate) || now.After(list.NextUpdate) {
			return errors.New("the list is not valid")
		}
		if slices.ContainsFunc(list.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(leaf.SerialNumber) == 0 }) {
			f.seen["a listed certificate"]++
			return errors.New("the certificate is revoked")
		}
		return nil
	}
	year, issuer := f.elapsed.Hours()/testnode.Year.Hours(), f.broker.certificate.Leaf.Issuer.CommonName
	if issuer == "third" {
		f.seen["a broker that has moved"]++
	}
	for _, d := range f.devices {
		anchors := d.deviceCAs
		ofDevice, ofBroker := handshake(d.simulatedDevice, anchors, f.broker, admit)
		isInUse := !d.revoked && d.wakes <= f.elapsed
		if d.revoked && ofBroker == nil || isInUse && ofBroker != nil {
			f.T.Errorf("in year %.2f, %s is revoked: %t, and the broker says: %v", year, d.name, d.revoked, ofBroker)
		}
		if !isInUse || anchors == nil { // the first client fetches none in a late renewal
			continue
		}
		if ofDevice != nil {
			f.T.Errorf("in year %.2f, %s refuses the broker's certificate from %s: %v", year, d.name, issuer, ofDevice)
		}
		f.seen["a verified broker"]++
		if _, err := authorities[len(authorities)-1].Verify(trustOf(parseAll(f.T, anchors), now)); err != nil {
			f.seen["a broker that waits for a device"]++
		}
	}
}
