package devices_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// installUnder creates the CA plant/NAME for 20 years below a new root, which change adjusts.
func (f fleetFixture) installUnder(name string, change func(root *x509.Certificate)) {
	f.T.Helper()
	f.Warder("device ca create plant/" + name + " --external --subject O=Acme,CN=devices")
	f.writeChain(name, change)
	f.Warder("device ca install --yes plant/" + name + " $DIR/chain")
}

// writeChain writes the file "chain" for the CA plant/NAME.
func (f fleetFixture) writeChain(name string, change func(root *x509.Certificate)) {
	f.T.Helper()
	block, _ := pem.Decode([]byte(f.Warder("device ca show plant/" + name + " --request")))
	request, err := x509.ParseCertificateRequest(block.Bytes)
	f.Check(err)
	own := x509.Certificate{
		RawSubject: request.RawSubject, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(20, 0, 0),
		IsCA: true, BasicConstraintsValid: true, MaxPathLen: -1, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	root, key := own, newDeviceKey(f.T)
	root.RawSubject, root.Subject = nil, pkix.Name{CommonName: "root"}
	change(&root)
	var text []byte
	for template, public := range map[*x509.Certificate]any{&own: request.PublicKey, &root: key.Public()} {
		der, err := x509.CreateCertificate(rand.Reader, template, &root, public, key.PrivateKey)
		f.Check(err)
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	f.WriteFile("chain", text)
}

func permitDNS(root *x509.Certificate) { root.PermittedDNSDomains = []string{".acme.example"} }

func permitURI(root *x509.Certificate) { root.PermittedURIDomains = []string{".acme.example"} }

func TestNewChainsAreChecked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		checkRotationChecksTheNewChain(f)
		checkNewChainMustAllowTheProfiles(t, f)
	})
}

func checkRotationChecksTheNewChain(f fleetFixture) {
	const rotate = "device ca rotate --yes plant/devices --to "
	f.Warder("device profile put plant/servers --issuer devices --dns {name}.other.example")
	f.installUnder("uri", permitURI)
	f.installUnder("dns", permitDNS)
	f.Fails(rotate+"uri", "profile plant/meters.*spiffe:.* not permitted")
	f.Fails(rotate+"dns", "profile plant/servers.*other.example.* not permitted")
	f.Warder("device profile list -n plant", "meters +devices", "servers +devices")
	f.installUnder("short", func(root *x509.Certificate) { root.NotAfter = time.Now().AddDate(0, 0, 20) })
	f.Warder(rotate + "short")
	f.Warder("device ca rotate --yes plant/short --to devices")
}

func TestDeletingACASaysUntilWhenToWait(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, ""), newDeviceKey(t)
		const remove = "device ca delete plant/devices --yes"
		first := f.obtain(nil, enrolPath, f.token("a"), key)
		f.skip(time.Hour)
		last := f.obtain(nil, enrolPath, f.token("b"), newDeviceKey(t))
		f.Fails(remove, "profile meters names", "device ca rotate")
		f.Warder("device ca create plant/second")
		f.Warder("device ca rotate --yes plant/devices --to second")
		f.obtain(first, renewPath, "", key)
		f.Fails(remove, "plant/b, is valid until "+last.Leaf.NotAfter.Format(time.RFC3339), "wait until then", "!move its")
	})
}

func checkNewChainMustAllowTheProfiles(t *testing.T, f fleetFixture) {
	const install, show = "device ca install --yes plant/second $DIR/chain", "device ca show plant/second --pem"
	f.installUnder("second", permitDNS)
	before := f.Warder(show)
	f.writeChain("second", permitURI)
	for _, subject := range []string{"CN={name}", "CN={name}.other.example"} { // with the second, devices can only renew
		f.Warder("device profile put plant/meters --issuer second --group meters --no-check --subject " + subject)
		f.Fails(install, "profile plant/meters.*spiffe:.* not permitted")
	}
	if f.Warder(show) != before {
		t.Error("the chain has changed")
	}
	f.writeChain("second", permitDNS)
	f.Warder(install) // the profile had that fault already

	f.Warder("device ca create plant/third --external --subject CN=third")
	f.Warder("device profile put plant/early --issuer third")
	f.writeChain("third", permitURI)
	f.Fails("device ca install --yes plant/third $DIR/chain", "profile plant/early.*spiffe:.* not permitted")

	const installThird = "device ca install --yes plant/third $DIR/chain"
	endIn := func(days time.Duration) {
		f.writeChain("third", func(root *x509.Certificate) { root.NotAfter = time.Now().Add(days * testnode.Day) })
	}
	f.Warder("device profile put plant/early --issuer third --lifetime 30d")
	endIn(20)
	f.Fails(installThird, "shorten the certificates of the profile plant/early", "lower the lifetime")
	f.Warder("device profile put plant/early --issuer third --lifetime 19d")
	f.Warder(installThird)
	f.Warder("device profile put plant/early --issuer third --lifetime 30d --no-check")
	endIn(10)
	f.Fails(installThird, "shorten the certificates")
	endIn(25)
	f.Warder(installThird) // it is better than the present chain
}

func TestCommonNameOutsideTheDNSConstraint(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, ""), newDeviceKey(t)
		const put, reason = "device profile put plant/meters --yes --group meters --issuer dns --subject CN={name}.other.example",
			"common name.*other.example.* not permitted"
		f.Warder("device profile put plant/meters --issuer devices --group meters --subject CN={name}.other.example")
		old := f.obtain(nil, enrolPath, f.token("old"), key)
		f.installUnder("dns", permitDNS)
		f.Fails(put, "nothing was stored.*"+reason, "--no-check")
		f.Warder("device profile list -n plant", "meters +devices")
		f.Warder(put + " --no-check")
		f.Warder(put + " --renew-after-expiry 0") // a stored profile keeps its fault
		token := f.token("new")
		f.refuses(nil, enrolPath, token, key.csr, "^409 .*"+reason)
		f.obtain(f.obtain(old, renewPath, "", key), renewPath, "", newDeviceKey(t))
		noticesOf(f.Fixture, put+" --dns {name}.acme.example", "!warning")
		f.obtain(nil, enrolPath, token, newDeviceKey(t))
	})
}

func TestCertificatesEndWithTheRoot(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key, end := newFleetFixture(t, ""), newDeviceKey(t), time.Now().AddDate(0, 0, 20).UTC().Truncate(time.Second)
		f.installUnder("short", func(root *x509.Certificate) { root.NotAfter = end })
		const put = "device profile put plant/meters --issuer short --group meters --renew-after-expiry 1d"
		f.Fails(put, `"CN=root" ends on `+end.Format(time.DateOnly))
		f.Warder(put + " --no-check")
		f.Warder("device profile put plant/brief --issuer short --lifetime 19d")
		f.Fails("device profile put plant/brief --issuer short --lifetime 21d", "before the lifetime would")
		f.Warder("device ca show plant/short --format json", end.Format(time.RFC3339))
		issued := f.obtain(nil, enrolPath, f.token("a"), key)
		if !issued.Leaf.NotAfter.Equal(end) {
			t.Errorf("the certificate ends at %s, and the root at %s", issued.Leaf.NotAfter, end)
		}
		f.skip(20*24*time.Hour + time.Hour)
		f.refuses(issued, renewPath, "", key.csr, `^409 .*"CN=root" has expired`)
	})
}

// constrainSubjects returns a change that permits (tag 0) or excludes (tag 1) the subjects that begin with an organization.
func constrainSubjects(tag int, organization string) func(*x509.Certificate) {
	wrap := func(class, tag int, content []byte) []byte {
		der, _ := asn1.Marshal(asn1.RawValue{Class: class, Tag: tag, IsCompound: true, Bytes: content})
		return der
	}
	name, _ := asn1.Marshal(pkix.Name{Organization: []string{organization}}.ToRDNSequence())
	subtree := wrap(asn1.ClassUniversal, asn1.TagSequence, wrap(asn1.ClassContextSpecific, 4, name))
	value := wrap(asn1.ClassUniversal, asn1.TagSequence, wrap(asn1.ClassContextSpecific, tag, subtree))
	return func(root *x509.Certificate) {
		root.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 30}, Critical: true, Value: value}}
	}
}

//suite:slow
func TestCertificatesKeepTheRootsConstraints(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, ""), newDeviceKey(t)
		for name, c := range map[string]struct {
			change                    func(*x509.Certificate)
			refused, reason, accepted string // the flags of a profile, why it fails, and flags that work
		}{
			"dns": {func(c *x509.Certificate) { c.PermittedDNSDomains = []string{"acme.example"} },
				"--dns {name}.other.example", "other.example.* not permitted", "--dns {name}.acme.example"},
			"uri":       {func(c *x509.Certificate) { c.PermittedURIDomains = []string{"acme.example"} }, "", "spiffe:.* not permitted", ""},
			"usage":     {func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }, "--server", "for serverAuth", "--lifetime 1d"},
			"permitted": {constrainSubjects(0, "ACME"), "--subject CN={name},O=Acme", "permits only subjects", "--subject O=Acme,CN={name}"},
			"excluded":  {constrainSubjects(1, "Other"), "--subject O=other,CN={name}", "excludes the subject", "--subject O=Acme,CN={name}"},
			"critical": {func(c *x509.Certificate) {
				c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 999, 1}, Critical: true, Value: asn1.NullBytes}}
			}, "", "unknown critical extension 2.999.1", ""},
		} {
			f.installUnder(name, c.change)
			put := "device profile put plant/meters --yes --group meters --subject CN={name} --server=false --lifetime 365d --issuer " + name + " "
			if !strings.Contains(c.refused, "--dns") {
				c.refused += " --dns none"
			}
			f.Fails(put+c.refused, "nothing was stored.*"+c.reason)
			f.Warder(put + c.refused + " --no-check")
			token := f.token(name)
			f.refuses(nil, enrolPath, token, key.csr, "^409 .*"+c.reason)
			if c.accepted != "" {
				noticesOf(f.Fixture, put+c.accepted, "!warning")
				f.obtain(nil, enrolPath, token, key)
			}
		}
	})
}

func TestSerialNumberIsPrintable(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, ""), newDeviceKey(t)
		f.Pipe("name,id\nold,AB_ü\nnew,AB_12\n", "device import - -n plant --profile meters")
		old, token := f.obtain(nil, enrolPath, f.token("old"), key), f.token("new")
		const put = "device profile put plant/meters --group meters --issuer devices --subject CN={name},"
		f.Fails(put+"serialNumber=AB_12", `serialNumber "AB_12" has "_"`)
		f.Fails(put+"C=D", "two letters")
		f.Fails("device ca create plant/other --subject CN=ca,serialNumber=AB_12", `has "_"`)
		f.Warder(put + "serialNumber={id}")
		f.Fails("device token plant/new", `has "_"`)
		f.refuses(nil, enrolPath, token, key.csr, `^400 .*has "_"`)
		const want = "\x13\x0bAB=5F=C3=BC" // a PrintableString
		if subject := f.obtain(old, renewPath, "", key).Leaf.RawSubject; !strings.HasSuffix(string(subject), want) {
			t.Errorf("the renewed subject is %q", subject)
		}
	})
}

func TestGroupsFollowTheProfile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--group beta")
		const put = "device profile put plant/meters --issuer devices "
		var certificate *tls.Certificate
		next := func(path, token, groups string) {
			t.Helper()
			certificate = f.obtain(certificate, path, strings.TrimSpace(token), newDeviceKey(t))
			f.Warder("identity show device:plant/a", "groups +"+groups+"\n")
		}
		token := f.Warder("device token plant/a --profile meters --group own")
		f.Warder(put + "--group meters,lab")
		next(enrolPath, token, "lab meters own")
		f.Warder(put + "--group meters,field")
		next(renewPath, "", "field meters own")
		f.Warder("identity groups device:plant/a meters own")
		next(renewPath, "", "meters own")
		f.Warder(put + "--group field")
		next(enrolPath, f.Warder("device token plant/a --re-enrol"), "field own")

		t.Log("An import gives no group.")
		f.Warder("device profile put plant/powerful --issuer devices --group field,powerful")
		f.Pipe("name\na\n", "device import - -n plant --profile powerful")
		next(renewPath, "", "field own")
		f.Warder("device profile put plant/powerful --issuer devices --group powerful")
		next(renewPath, "", "own")
	})
}

func TestGroupsOfADeviceFromAnEarlierRelease(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var db *kv.DB
		base := &testnode.Fixture{T: t, Dir: t.TempDir(), Features: []daemon.Feature{{
			Name: "records", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts { db = n.DB; return feature.Parts{} },
		}}}
		base.StartEmptyNode("one")
		base.Warder("operator init --socket $SOCKET")
		f, key := setUpFleet(base, "--group beta"), newDeviceKey(t)
		certificate := f.obtain(nil, enrolPath, strings.TrimSpace(f.Warder("device token plant/a --profile meters --group own")), key)
		for key, field := range map[kv.Key]string{kv.K("device-entry", "plant", "a"): "profile_groups", kv.K("device-profile", "plant", "meters"): "first_groups"} {
			f.Check(db.Update(t.Context(), func(tx *kv.Tx) error { // as release 0.2.0 stored them
				record, err := kvjson.Get[map[string]json.RawMessage](tx, key)
				delete(record, field)
				return errors.Join(err, kvjson.Put(tx, key, record))
			}))
		}
		f.Warder("device profile put plant/meters --issuer devices --group meters")
		f.Warder("device profile put plant/meters --issuer devices --group meters,field")
		f.obtain(certificate, renewPath, "", key)
		f.Warder("identity show device:plant/a", "groups +field meters own\n")
	})
}
