package vaultendpoint_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

type issuedCertificate struct {
	Certificate string
	Key         string `json:"private_key"`
	Serial      string `json:"serial_number"`
}

// certify sends a request that must succeed, and returns the certificate with its names as text.
func (r *replica) certify(token, line string) (issued issuedCertificate, names string) {
	r.T.Helper()
	answer := struct{ Data *issuedCertificate }{&issued}
	r.Check(json.Unmarshal([]byte(strings.TrimPrefix(r.expect(token, line, "^200 "), "200 ")), &answer))
	block, _ := pem.Decode([]byte(issued.Certificate))
	leaf, err := x509.ParseCertificate(block.Bytes)
	r.Check(err)
	return issued, fmt.Sprint(leaf.Subject, leaf.DNSNames, leaf.IPAddresses)
}

func signLine(t *testing.T, request *x509.CertificateRequest) string {
	key, _ := testnode.NewCSR(t)
	der, err := x509.CreateCertificateRequest(rand.Reader, request, key)
	testnode.FailOn(t, err)
	return fmt.Sprintf(`POST pki/sign/web {"csr": %q}`, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}))
}

func TestCertificates(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.Warder("device ca create shop/pki --services --custody sealed")
		f.Warder("device profile put shop/web --issuer pki --allow-dns *.shop.example --allow-ip 10.0.0.0/8 --lifetime 1h")
		web, mail := f.addRole("web"), f.addRole("mail")
		f.Pipe(`permit (principal == Workload::"shop/web", action in [Action::"certificate.issue", Action::"certificate.revoke"], resource)
			unless { context has dns && context.dns like "admin.*" };`, "policy put shop/web -")
		r := f.start(mounts + " --vault-pki pki=shop/pki --vault-pki-role pki/web=shop/web:ec-256 --vault-pki-role pki/gone=shop/gone:ec-256")
		token, other := r.logIn(web), r.logIn(mail)

		const issue = `POST pki/issue/web {"common_name": "b.shop.example"`
		issued, names := r.certify(token, issue+`, "alt_names": "c.shop.example, a.shop.example", "ip_sans": ["10.0.0.1"], "ttl": "2h"}`)
		_, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
		f.Check(err)
		f.Match("issue", names, []string{`^CN=b.shop.example \[a.shop.example b.shop.example c.shop.example\] \[10.0.0.1\]$`})
		subject := pkix.Name{CommonName: "a.shop.example", Organization: []string{"Other"}}
		_, names = r.certify(token, signLine(t, &x509.CertificateRequest{Subject: subject, DNSNames: []string{"b.shop.example"}}))
		f.Match("sign", names, []string{`^CN=a.shop.example \[a.shop.example b.shop.example\] \[\]$`})

		const onlyCommonName = `POST pki/issue/web {"exclude_cn_from_sans": "true", "alt_names": "a.shop.example", "common_name": `
		r.expect(token, onlyCommonName+`"other.example"}`, "^400 .*other.example is not among")
		r.expect(token, onlyCommonName+`"admin.shop.example"}`, "^403 ")
		r.expect(token, issue+`, "uri_sans": "spiffe://shop"}`, "^400 .*no URI")
		r.expect(token, signLine(t, &x509.CertificateRequest{Subject: subject, DNSNames: []string{"other.example"}}), "^400 .*not among")
		r.expect(token, signLine(t, &x509.CertificateRequest{Subject: subject, URIs: []*url.URL{{Scheme: "spiffe", Host: "a"}}}), "^400 .*no URI")
		r.expect(token, "POST pki/issue/unknown {}", "^400 .*unknown role")
		r.expect(token, `POST pki/issue/gone {"common_name": "a.shop.example"}`, "^400 .*no such device profile")
		r.expect(other, issue+"}", "^403 ")
		for _, line := range []string{issue + "}", "POST pki/revoke {}", "POST pki/ca", "GET pki/roles/web"} {
			r.expect("", line, "^403 .*invalid token")
		}

		revoke := fmt.Sprintf(`POST pki/revoke {"serial_number": %q}`, issued.Serial)
		r.expect(other, revoke, "^403 ")
		r.expect(token, revoke, `^200 .*"state":"revoked"`)
		r.expect(token, `POST pki/revoke {"serial_number": "4a:01"}`, "^400 .*no such certificate")
		authority, err := x509.ParseCertificate([]byte(strings.TrimPrefix(r.ask("", "GET pki/ca"), "200 ")))
		f.Check(err)
		list, err := x509.ParseRevocationList([]byte(strings.TrimPrefix(r.ask("", "GET pki/crl"), "200 ")))
		f.Check(err)
		f.Check(list.CheckSignatureFrom(authority))
		entries := list.RevokedCertificateEntries
		if len(entries) != 1 || entries[0].SerialNumber.Text(16) != strings.ReplaceAll(issued.Serial, ":", "") {
			t.Errorf("the list has %v, want %s", entries, issued.Serial)
		}
	})
}
