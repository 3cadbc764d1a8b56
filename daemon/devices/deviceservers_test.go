package devices_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

const brokerAddress = "192.0.2.40"

func parseAll(t *testing.T, text []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		one, err := x509.ParseCertificate(block.Bytes)
		testnode.FailOn(t, err)
		all = append(all, one)
	}
	return all
}

// handshake connects a device to its broker in memory. The device trusts the self-signed certificates in anchors, and the broker sends the
// others of its own cacerts with its certificate. admit decides about the device.
func handshake(device *simulatedDevice, anchors []byte, broker *simulatedDevice, admit func(*x509.Certificate) error) (ofDevice, ofBroker error) {
	served := *broker.certificate
	for _, one := range parseAll(broker.t, broker.anchors) {
		if one.CheckSignatureFrom(one) != nil {
			served.Certificate = append(slices.Clone(served.Certificate), one.Raw)
		}
	}
	near, far := net.Pipe()
	server := tls.Server(far, &tls.Config{
		Certificates: []tls.Certificate{served}, ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12,
		VerifyConnection: func(state tls.ConnectionState) error { return admit(state.PeerCertificates[0]) },
	})
	client := tls.Client(near, &tls.Config{
		Certificates: []tls.Certificate{*device.certificate}, InsecureSkipVerify: true, // RootCAs would also trust the intermediate CAs
		VerifyConnection: func(state tls.ConnectionState) error {
			options := trustOf(parseAll(device.t, anchors), device.node.Clock())
			options.DNSName, options.KeyUsages = brokerAddress, nil
			for _, one := range state.PeerCertificates[1:] {
				options.Intermediates.AddCert(one)
			}
			_, ofDevice = state.PeerCertificates[0].Verify(options)
			return nil // the broker decides too
		},
	})
	done := make(chan error)
	go func() {
		err := client.Handshake()
		done <- errors.Join(err, near.Close())
	}()
	ofBroker = server.Handshake()
	far.Close()
	<-done
	return ofDevice, ofBroker
}

// brokerFixture is a fleet whose broker has only an IP address.
type brokerFixture struct {
	fleetFixture
	broker *simulatedDevice
}

func newBrokerFixture(t *testing.T) brokerFixture {
	f := newAgingFleet(t, "--lifetime 20d")
	f.Warder("device profile put plant/brokers --issuer devices --server --lifetime 5d --renew-after-expiry 90d --ip "+brokerAddress, "IP address +"+brokerAddress)
	return brokerFixture{f, f.enrolOverEST("broker", "brokers")}
}

// renewBroker checks who signs the broker's next certificate, and that the devices accept it.
func (f brokerFixture) renewBroker(issuer string, devices ...*simulatedDevice) {
	f.T.Helper()
	f.Check(f.broker.renewOverEST(""))
	if got := f.broker.certificate.Leaf.Issuer.CommonName; got != issuer {
		f.T.Errorf("the broker's issuer is %s, want %s", got, issuer)
	}
	for _, d := range devices {
		if err := errors.Join(handshake(d, d.anchors, f.broker, func(*x509.Certificate) error { return nil })); err != nil {
			f.T.Errorf("%s and its broker: %v", d.name, err)
		}
	}
}

func TestServersMoveLast(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newBrokerFixture(t)
		first := f.enrolOverEST("first", "meters")
		f.Warder("device ca create plant/second")
		f.Warder("device ca create plant/third")
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.Warder("device profile put plant/lamps --issuer second --lifetime 30d")
		second, lamp := f.enrolOverEST("second", "meters"), f.enrolOverEST("lamp", "lamps")
		f.renewBroker("devices", first, second, lamp)
		f.Warder("device ca rotate --yes plant/second --to third")
		third := f.enrolOverEST("third", "meters")
		f.skip(19 * testnode.Day)
		f.renewBroker("devices", first, second, third, lamp)
		f.skip(2 * testnode.Day)
		f.renewBroker("second", second, third, lamp)
		f.skip(10 * testnode.Day)
		f.renewBroker("third", third)
	})
}

func TestServersWaitOnlyWhereThatHelps(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newBrokerFixture(t)
		d := f.enrolOverEST("meter", "meters")
		f.Warder("device ca create plant/second")
		const put = "device profile put plant/brokers --yes --server --renew-after-expiry 90d --lifetime 5d --ip " + brokerAddress + " --issuer "

		t.Log("A return to the first CA does not move the servers to the second.")
		f.Warder("device ca rotate --yes plant/devices --to second")
		noticesOf(f.fleetFixture.Fixture, "device ca rotate --yes plant/second --to devices", "!warning")
		f.renewBroker("devices", d)

		t.Log("The servers wait for devices that have not moved.")
		f.Warder("device ca create plant/third")
		noticesOf(f.fleetFixture.Fixture, put+"third", "from the CA devices")
		f.Warder("device ca delete plant/second --yes")
		f.skip(25 * testnode.Day)
		f.renewBroker("devices", d)

		t.Log("A stolen CA signs nothing more.")
		noticesOf(f.fleetFixture.Fixture, "device ca rotate --yes plant/devices --to third --servers-now", "!warning")
		f.renewBroker("third")
	})
}

func TestServersUnderOneRootMoveAtOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newBrokerFixture(t)
		root := newMakersRoot(f.fleetFixture.Fixture, "Acme", 9*testnode.Year)
		f.Warder("device ca create plant/second --external")
		for _, name := range []string{"devices", "second"} {
			f.WriteFile("chain", certify(f.fleetFixture.Fixture, root, f.Warder("device ca show --request plant/"+name), time.Now().Add(8*testnode.Year)))
			f.Warder("device ca install --yes plant/" + name + " $DIR/chain")
		}
		d := f.enrolOverEST("meter", "meters")
		noticesOf(f.fleetFixture.Fixture, "device ca rotate --yes plant/devices --to second", "!warning")
		f.renewBroker("second", d)
	})
}

func TestAddressesOfAProfile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--server --ip 2001:DB8::1,::ffff:192.0.2.40")
		if leaf := f.obtain(nil, enrolPath, f.token("a"), newDeviceKey(t)).Leaf; errors.Join(leaf.VerifyHostname("2001:db8::1"), leaf.VerifyHostname(brokerAddress)) != nil {
			t.Errorf("the certificate has %v", leaf.IPAddresses)
		}
		const put = "device profile put plant/brokers --issuer devices --server "
		f.Fails(put+"--dns "+brokerAddress, "with --ip")
		for _, address := range []string{"broker.example", "192.0.2.0/24", "192.0.2.40:8883", "fe80::1%eth0", "0.0.0.0", "224.0.0.1"} {
			f.Fails(put+"--ip "+address, "not the IP address of one host")
		}
		_, lab, _ := net.ParseCIDR("10.0.0.0/8")
		f.installUnder("lab", func(root *x509.Certificate) { root.PermittedIPRanges = []*net.IPNet{lab} })
		f.Fails("device ca rotate --yes plant/devices --to lab", "IP address .* not permitted")
	})
}

func TestCommandsKeepTheDeviceCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		asDevice, first := f.enrol("a"), f.Warder("device ca show plant/devices --pem")
		want := func(path, text string) {
			t.Helper()
			if got := f.ReadFile(path); got != text {
				t.Errorf("%s has\n%s\nwant\n%s", path, got, text)
			}
		}
		want("a/device-ca.pem", first)
		f.Warder("device ca create plant/second")
		f.Warder("device ca rotate --yes plant/devices --to second")
		both := f.Warder("device ca show plant/second --pem") + first
		f.Warder("identity renew" + asDevice)
		want("a/device-ca.pem", both)
		f.Check(os.Remove(f.Dir + "/a/device-ca.pem")) // like a device that enrolled with an earlier release
		f.Warder("identity renew" + asDevice)
		want("a/device-ca.pem", both)
		f.Warder("identity renew --out $DIR/b" + asDevice)
		want("b/device-ca.pem", both)
		key := f.ReadFile("a/key.pem")
		f.WriteFile("a/device-ca.pem", []byte(key))
		noticesOf(f.Fixture, "identity renew"+asDevice, "device-ca.pem was not updated")
		want("a/device-ca.pem", key)
		if strings.Contains(f.ReadFile("a/ca.pem"), first) {
			t.Error("the device CA verifies nodes")
		}
	})
}

func TestARunningAgentFetchesANewCABeforeItsNextRefresh(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newAgingFleet(t, "--lifetime 20d")
		renewed := f.enrolOverEST("old", "meters")
		f.Warder("device ca create plant/second")
		var agent sync.WaitGroup
		agent.Go(func() { f.Try("agent crl plant/devices --out $DIR/lists --ca-out $DIR/chains", "") })
		t.Cleanup(agent.Wait)
		time.Sleep(time.Second)
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.Check(renewed.renewOverEST(""))
		enrolled := f.enrolOverEST("new", "meters")
		time.Sleep(1500 * time.Millisecond)
		for _, d := range []*simulatedDevice{renewed, enrolled} {
			_, err := d.certificate.Leaf.Verify(trustOf(parseAll(t, []byte(f.ReadFile("chains"))), f.Node.Clock()))
			if got := d.certificate.Leaf.Issuer.CommonName; got != "second" || err != nil {
				t.Errorf("the issuer of %s is %s, want second; the MQTT broker says: %v", d.name, got, err)
			}
		}
		if got := strings.Count(f.ReadFile("lists"), "BEGIN X509 CRL"); got != 2 {
			t.Errorf("the file has %d revocation lists, want 2", got)
		}
	})
}
