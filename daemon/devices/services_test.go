package devices_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/testnode"
)

const (
	servicePolicy = `permit (principal is Workload, action == Action::"certificate.issue", resource == DeviceProfile::"plant/services")
		unless { context.dns like "admin.*" || context.ip == "10.0.0.1" || context.ttl > 43200 };
		permit (principal is Workload, action == Action::"certificate.revoke", resource) when { context.own };`
	putServices = "device profile put plant/services --issuer devices --subject CN={name},O=Acme --client --lifetime 24h " +
		"--default-lifetime 12h --allow-dns *.plant.example --allow-ip 10.0.0.0/8"
)

// serviceFixture has the workloads plant/api and plant/web, which may use the profile plant/services. Its CA is for services, and has
// the name that [fleetFixture.crl] reads.
type serviceFixture struct{ fleetFixture }

func setUpServices(base *testnode.Fixture) serviceFixture {
	base.Warder("device ca create plant/devices --services --custody sealed")
	base.Warder(putServices)
	base.Warder("identity create workload:plant/api --out $DIR/api")
	base.Warder("identity create workload:plant/web --out $DIR/web")
	base.Pipe(servicePolicy, "policy put plant/services -")
	return serviceFixture{fleetFixture{base}}
}

func asWorkload(name string) string { return " --context $DIR/" + name + "/context.yaml" }

// issue returns the certificate that a workload gets in the directory "out".
func (f serviceFixture) issue(workload, flags string) *tls.Certificate {
	f.T.Helper()
	f.Warder("cert issue plant/services --out $DIR/out --replace " + flags + asWorkload(workload))
	pair, err := tls.X509KeyPair([]byte(f.ReadFile("out/certificate.pem")), []byte(f.ReadFile("out/key.pem")))
	f.Check(err)
	return &pair
}

func serialOf(c *tls.Certificate) string { return c.Leaf.SerialNumber.Text(16) }

func describeNames(c *x509.Certificate) string {
	return fmt.Sprint(c.Subject, c.DNSNames, c.IPAddresses, c.URIs, c.EmailAddresses, c.ExtKeyUsage, c.IsCA)
}

func TestCertificatesForServices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		base.Warder("operator product devices off")
		f := setUpServices(base)
		first := f.checkIssuing()
		f.checkRevoking(first)
		f.Warder("export $DIR/files plant")
		f.Warder("apply $DIR/files --check", "no changes")
	})
}

func (f serviceFixture) checkIssuing() *tls.Certificate {
	issued := f.issue("api", "--dns API.plant.example,b.plant.example --ip 10.0.0.2")
	f.Match("the names", describeNames(issued.Leaf), []string{
		`^CN=api.plant.example,O=Acme \[api.plant.example b.plant.example\] \[10.0.0.2\] \[\] \[\] \[serverAuth clientAuth\] false$`,
	})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(f.ReadFile("out/ca.pem")))
	_, err := issued.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "b.plant.example"})
	f.Check(err)
	if left := time.Until(issued.Leaf.NotAfter).Round(time.Minute); left != 12*time.Hour {
		f.T.Errorf("the default lifetime is %s", left)
	}
	f.Warder("audit search --action certificate.issue --format json", serialOf(issued), "api.plant.example b.plant.example 10.0.0.2")
	f.Fails("cert list --certificate $DIR/out/certificate.pem --key-file $DIR/out/key.pem", "CERTIFICATE_UNKNOWN")

	for flags, refusal := range map[string]string{
		"--dns a.plant.example,a.other.example":     "a.other.example is not among the names",
		"--dns *.plant.example":                     "is not among the names",
		"--dns a.plant.example --ip 192.0.2.1":      "192.0.2.1 is not among the names",
		"--dns a.plant.example,admin.plant.example": "PERMISSION_DENIED",
		"--dns a.plant.example --ip 10.0.0.1":       "PERMISSION_DENIED",
		"--dns a.plant.example --lifetime 13h":      "PERMISSION_DENIED",
		"--dns a.plant.example --ip ::ffff:a00:1":   "not a server's IP address",
		"--dns spiffe://plant.example":              "not a DNS name",
	} {
		f.Fails("cert issue plant/services --out $DIR/none "+flags+asWorkload("api"), refusal)
	}
	f.Fails("cert issue plant/services --out $DIR/none --dns a.plant.example --lifetime 25h", "the longest lifetime is 1d")
	f.Fails("cert issue plant/missing --out $DIR/none --dns a.plant.example"+asWorkload("api"), "PERMISSION_DENIED", "!no such")
	f.Fails("cert issue plant/services --out $DIR/out --dns a.plant.example", "add --replace")
	f.Fails("cert issue plant/services --out $DIR/api --dns a.plant.example --replace", "has the certificate of workload:plant/api")
	return issued
}

func (f serviceFixture) checkRevoking(first *tls.Certificate) {
	second, ofWeb := f.issue("api", "--dns a.plant.example"), f.issue("web", "--dns web.plant.example")
	f.Fails("cert revoke $DIR/out/certificate.pem --yes"+asWorkload("api"), "PERMISSION_DENIED")
	f.Fails("cert revoke 4a:01 --yes"+asWorkload("api"), "no such certificate")
	f.Warder("cert revoke "+serialOf(first)+" --yes"+asWorkload("api"), "revoked +"+serialOf(first))
	f.wantRevoked(first)
	f.Warder("identity disable workload:plant/api --yes")
	f.wantRevoked(first, second)
	f.Warder("cert list -n plant", serialOf(first)+".* revoked", serialOf(second)+".* on hold", serialOf(ofWeb)+".* valid")
	f.Warder("identity enable workload:plant/api")
	f.wantRevoked(first)

	third := f.issue("api", "--dns a.plant.example")
	exposure, _, _ := f.Try("identity exposure workload:plant/api", "")
	f.Match("the exposure", exposure, []string{serialOf(second), serialOf(third), "!" + serialOf(first), "!" + serialOf(ofWeb)})
	f.Warder("identity revoke workload:plant/api --yes")
	f.wantRevoked(first, second, third)
	f.Warder("identity issue workload:plant/api --out $DIR/again")
	f.issue("again", "--dns a.plant.example")
	f.wantRevoked(first, second, third)
}

func TestNoCertificateOfAServiceOutlastsItsCA(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("device ca create plant/short --services --custody sealed --lifetime 2d")
		const put = "device profile put plant/services --issuer short --allow-dns *.plant.example --lifetime 30d"
		const issue = "cert issue plant/services --dns a.plant.example --out $DIR/out"
		f.Fails(put, "ends on .* before the lifetime would")
		f.Warder(put + " --default-lifetime 1d")
		f.Fails(issue+" --lifetime 3d", "would outlast its CA", "CN=short.* ends at", "shorter lifetime", "warder device ca install")
		f.Warder("cert list -n plant", "!a.plant.example")
		f.Warder(issue)
	})
}

//suite:slow
func TestServicesAndDevicesStayApart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpServices(testnode.NewOperatorFixture(t))
		f.Warder("device ca create plant/fleet")
		f.Fails("device profile put plant/meters --issuer devices", "takes no profile for devices")
		f.Fails("device profile put plant/clients --issuer fleet --allow-dns * --client", "could pose as a device")
		f.Fails("device ca rotate plant/devices --to fleet --yes", "could pose as a device")
		f.Fails("device token plant/meter --profile services", "no device can have it")
		f.Fails(strings.Replace(putServices, " --client", "", 1), "leaving out --client")

		f.WriteFile("maker", []byte(f.Warder("device ca show plant/devices --pem")))
		const putMeters = "device profile put plant/meters --issuer fleet --listed-only=false --manufacturer "
		f.Warder(putMeters + "$DIR/maker")
		f.refuses(f.issue("api", "--dns meter.plant.example"), enrolPath, "", newDeviceKey(t).csr, "^401 ")
		f.Fails(putMeters+"none --allow-dns *", "cannot change between devices and services")
		f.Fails("cert issue plant/meters --out $DIR/none --dns a.plant.example", "the profile is for devices")

		f.Warder("device profile put plant/brokers --issuer fleet --allow-dns * --allow-ip 0.0.0.0/0")
		key, _ := testnode.NewCSR(t)
		isCA := pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Critical: true, Value: []byte{0x30, 3, 1, 1, 0xff}}
		csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
			Subject: pkix.Name{CommonName: "meter"}, DNSNames: []string{"other.example"}, ExtraExtensions: []pkix.Extension{isCA},
			URIs: []*url.URL{{Scheme: "spiffe", Host: "example.org", Path: "/ns/plant/device/meter"}},
		}, key)
		f.Check(err)
		f.WriteFile("csr", csr)
		f.Warder("cert issue plant/brokers --out $DIR/broker --csr $DIR/csr --dns mqtt.example")
		block, _ := pem.Decode([]byte(f.ReadFile("broker/certificate.pem")))
		leaf, err := x509.ParseCertificate(block.Bytes)
		f.Check(err)
		f.Match("the names", describeNames(leaf), []string{`^CN=mqtt.example \[mqtt.example\] \[\] \[\] \[\] \[serverAuth\] false$`})
	})
}

//suite:slow
func TestOneRevocationReachesThousandsOfCertificates(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const clients, each = 30, 70 // more than one transaction could list
		f := setUpServices(testnode.NewOperatorFixture(t))
		pair, err := tls.X509KeyPair([]byte(f.ReadFile("api/certificate.pem")), []byte(f.ReadFile("api/key.pem")))
		f.Check(err)
		f.ConnectAsOperator()
		service := client.Service(f.Node.Dial(t, f.Node.Caller(t, &pair)), warderv1connect.NewCertificateServiceClient)
		var issuing sync.WaitGroup
		for range clients {
			issuing.Go(func() {
				for range each {
					if _, err := service.IssueServiceCertificate(t.Context(), &warderv1.IssueServiceCertificateRequest{
						Namespace: "plant", Name: "services", PublicKey: pair.Leaf.RawSubjectPublicKeyInfo, CommonName: "a.plant.example",
					}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		issuing.Wait()
		f.Warder("identity revoke workload:plant/api --yes")
		listed, shown := len(f.crl().RevokedCertificateEntries), strings.Count(f.Warder("cert list -n plant"), " revoked ")
		if listed != clients*each || shown != listed {
			t.Errorf("the revocation list has %d certificates, and cert list %d", listed, shown)
		}
	})
}

//suite:slow
func TestACAStaysUntilItsServicesCertificatesExpire(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpServices(testnode.NewOperatorFixture(t))
		var names []string
		for i := range 30 {
			names = append(names, fmt.Sprintf("replica-%d.plant.example", i))
		}
		old := f.issue("api", "--lifetime 1h --dns "+strings.Join(names, ","))
		f.Warder("audit search --action certificate.issue --format json", names[29])
		f.Warder("device ca create plant/next --services")
		f.Fails("device ca rotate plant/devices --to next --yes", "another root", "--servers-now")
		f.Warder("device ca rotate plant/devices --to next --yes --servers-now")
		if next := f.issue("web", "--dns web.plant.example"); slices.Equal(next.Leaf.AuthorityKeyId, old.Leaf.AuthorityKeyId) {
			t.Error("the former CA still issues")
		}
		f.Fails("device ca delete plant/devices --yes --stolen", "the certificate of workload:plant/api for replica-0.* is valid until")
		f.skip(2 * time.Hour)
		f.Await("cert list -n plant", "^[^\n]*\n[^\n]*web.plant.example[^\n]*\n$")
		f.Warder("device ca delete plant/devices --yes")
	})
}

//suite:slow
func TestRestoreKeepsCertificatesForServices(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpServices(testnode.NewBackupFixture(t))
		for _, name := range []string{"mail", "job"} {
			f.Warder("identity create workload:plant/" + name + " --out $DIR/" + name)
		}
		stolen, ofWeb := f.issue("api", "--dns a.plant.example"), f.issue("web", "--dns a.plant.example")
		backup := f.BackUp("", "full")
		later, laterOfWeb := f.issue("api", "--dns b.plant.example"), f.issue("web", "--dns b.plant.example")
		held, ofJob := f.issue("mail", "--dns c.plant.example"), f.issue("job", "--dns d.plant.example")
		f.Warder("cert revoke -n plant --yes " + serialOf(stolen))
		f.Warder("identity revoke workload:plant/web --yes")
		f.Warder("identity disable workload:plant/mail --yes")
		f.BackUp("", "incremental")
		f.LoseDisk()
		f.Warder("backup restore --original-is-gone " + backup + " --socket $SOCKET --yes --from $DIR/backups --undo-revocations")

		f.Await("cert list -n plant", serialOf(later)+".* valid")
		f.wantRevoked(stolen, ofWeb, laterOfWeb, held)
		f.Warder("identity enable workload:plant/mail")
		f.Warder("identity revoke workload:plant/api --yes")
		f.Warder("identity revoke workload:plant/job --yes")
		f.wantRevoked(stolen, ofWeb, laterOfWeb, later, ofJob)
	})
}
