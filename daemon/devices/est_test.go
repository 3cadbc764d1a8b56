package devices_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/smallstep/pkcs7"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

const cacertsPath = "/.well-known/est/cacerts"

// rawEST sends a request in HTTP/1.0, and returns the response's bytes.
func (f fleetFixture) rawEST(request string) string {
	f.T.Helper()
	conn, err := memnet.DialTLS(f.T, f.Node.Config.API.Advertise, &tls.Config{InsecureSkipVerify: true})
	f.Check(err)
	defer conn.Close()
	_, err = io.WriteString(conn, request)
	f.Check(err)
	response, err := io.ReadAll(conn)
	f.Check(err)
	return string(response)
}

func TestWhatClientsDownload(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		checkBytesThatESTClientsNeed(t, f)
		checkEachRevocationListUpdatesAlone(t, f)
	})
}

func checkBytesThatESTClientsNeed(t *testing.T, f fleetFixture) {
	csr := newDeviceKey(t).csr
	refusal := f.rawEST("POST " + enrolPath + " HTTP/1.0\r\nContent-Length: " + strconv.Itoa(len(csr)) + "\r\n\r\n" + string(csr))
	f.Match("without a token", refusal, []string{"^HTTP/1.0 401 ", "\r\nWWW-Authenticate: Basic realm="})
	f.Match("curl", f.rawEST("GET "+cacertsPath+" HTTP/1.0\r\nUser-Agent: curl/7.88.1\r\n\r\n"), []string{`\r\n\r\n(\S{64}\n)+\S{1,64}\n$`})
	f.Match("strongSwan", f.rawEST("GET "+cacertsPath+" HTTP/1.0\r\n\r\n"), []string{`\r\n\r\n\S+$`})
}

// wantCA checks that cacerts has the device CA of one namespace, and that of no other.
func (f fleetFixture) wantCA(with *tls.Certificate, token, namespace string) {
	f.T.Helper()
	status, text := f.client(with).send(cacertsPath, token, nil)
	der, _ := base64.StdEncoding.AppendDecode(nil, text)
	message, err := pkcs7.Parse(der)
	if status != http.StatusOK || err != nil {
		f.T.Fatalf("cacerts: status %d: %s", status, text)
	}
	var got []string
	for _, c := range message.Certificates {
		got = append(got, c.Subject.OrganizationalUnit...)
	}
	if !slices.Equal(got, []string{namespace}) {
		f.T.Errorf("cacerts has the CAs of %v, want that of %s", got, namespace)
	}
}

func TestESTWithoutALabel(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		genuine, key := manufacturer(base, "maker"), newDeviceKey(t)
		f := setUpFleet(base, "--manufacturer $DIR/maker --listed-only=false")
		f.Warder("device ca create other/devices")
		f.Warder("device profile put other/meters --issuer devices")
		f.Warder("device profile put plant/meters --issuer devices --group meters --manufacturer $DIR/maker --lifetime 1d")
		f.wantCA(nil, "", "plant")
		f.wantCA(nil, "no token", "plant")
		f.wantCA(f.obtain(genuine("SN-1"), "/.well-known/est/simpleenroll", "", key), "", "plant")
		token := strings.TrimSpace(f.Warder("device token other/a --profile meters"))
		f.wantCA(nil, token, "other")
		f.wantCA(f.obtain(nil, "/.well-known/est/simpleenroll", token, key), "", "other")
	})
}

// The requests are those of aziot-certd in Azure/iot-identity-service, in est.rs, lib.rs and renewal.rs. It knows only simpleenroll and
// cacerts, gets an identity for EST and then further certificates with that, renews with new keys, and always sends its password.
func TestAzureIoTEdge(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		base := testnode.NewOperatorFixture(t)
		bootstrap := manufacturer(base, "maker")("SN-1")
		f := setUpFleet(base, "--manufacturer $DIR/maker --lifetime 30d --listed-only=false")
		request := func(with *tls.Certificate, password string) *tls.Certificate {
			t.Helper()
			key := newDeviceKey(t)
			key.csr = append(bytes.Join(slices.Collect(slices.Chunk(key.csr, 64)), []byte("\n")), '\n')
			issued := f.obtain(with, enrolPath, password, key)
			if !key.PublicKey.Equal(issued.Leaf.PublicKey) {
				t.Error("the certificate is for another key")
			}
			f.wantCA(with, password, "plant")
			return issued
		}
		token := f.token("edge")
		byToken, byMaker := request(bootstrap, token), request(bootstrap, "")
		request(byToken, token)
		request(byMaker, "")
		f.skip(24 * 24 * time.Hour) // the token's record has expired
		byToken, byMaker = request(request(byToken, token), token), request(request(byMaker, ""), "")
		if a, b := byToken.Leaf.Subject.CommonName, byMaker.Leaf.Subject.CommonName; a != "edge" || b != "sn-1" {
			t.Errorf("after renewals, the devices are %s and %s", a, b)
		}
		f.refuses(nil, enrolPath, token, newDeviceKey(t).csr, "^401 ")

		t.Log("A new token enrols, also beside the old certificate, and its answer can be fetched again.")
		token, key := strings.TrimSpace(f.Warder("device token plant/edge --re-enrol")), newDeviceKey(t)
		if first := f.obtain(byToken, enrolPath, token, key); !f.obtain(byToken, enrolPath, token, key).Leaf.Equal(first.Leaf) {
			t.Error("a repeated request has got another certificate")
		}
		f.refuses(byToken, enrolPath, "", key.csr, "^401 .*revoked")
		f.Warder("device suspend plant/sn-1")
		f.refuses(byMaker, enrolPath, "", key.csr, "^403 .*suspended")
		f.Warder("device resume plant/sn-1")

		t.Log("After the expiry, it uses the manufacturer's certificate again.")
		f.skip(31 * 24 * time.Hour)
		request(request(bootstrap, ""), "")
	})
}

// A maker's root is often above both the factory's CA and the device CA.
func TestOwnCertificateIsNoManufacturers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, key := newFleetFixture(t, "--subject CN=meter-{name}"), newDeviceKey(t)
		own := f.obtain(nil, enrolPath, f.token("a"), key)
		f.WriteFile("maker", []byte(f.Warder("device ca show plant/devices --pem")))
		f.Warder("device profile put plant/meters --issuer devices --subject CN={name} --group meters --manufacturer $DIR/maker")
		f.Warder("device revoke plant/a --yes")
		f.refuses(own, enrolPath, "", key.csr, "^401 .*revoked")
		f.refuses(own, "/.well-known/est/simpleenroll", "", key.csr, "^401 .*revoked")
	})
}

func checkEachRevocationListUpdatesAlone(t *testing.T, f fleetFixture) {
	f.Warder("device ca create plant/one")
	f.enrol("a")
	const agent = "agent crl plant/one plant/devices --out $DIR/lists --once"
	f.Warder(agent)
	one := regexp.MustCompile(`(?s)^.*?END X509 CRL`).FindString(f.ReadFile("lists"))
	f.Warder("device ca delete plant/one --yes")
	f.Warder("device revoke plant/a --yes")
	f.Fails(agent, "the list of plant/one is not up to date")
	first, rest := pem.Decode([]byte(f.ReadFile("lists")))
	list, err := x509.ParseRevocationList(first.Bytes)
	f.Check(err)
	if len(list.RevokedCertificateEntries) != 1 || string(rest) != one+"-----\n" {
		t.Errorf("the first list has %d entries, and is followed by %s", len(list.RevokedCertificateEntries), rest)
	}
	f.Fails("agent crl plant/one plant/devices --out $DIR/new", "plant/one") // a wrong name ends a first run
	f.Warder("agent crl plant/devices --out $DIR/lists --once")
	if count := strings.Count(f.ReadFile("lists"), "BEGIN"); count != 1 {
		t.Errorf("the file has %d lists", count)
	}
}
