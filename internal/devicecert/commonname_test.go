package devicecert_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"testing"
	"time"

	"warder/internal/devicecert"
)

func TestCommonNamesKeepConstraintsOnDNSNames(t *testing.T) {
	now := time.Now()
	public, private, _ := ed25519.GenerateKey(nil)
	root := &x509.Certificate{
		Subject: pkix.Name{CommonName: "root"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		PermittedDNSDomains: []string{".acme.example", "plant.example"}, ExcludedDNSDomains: []string{"lab.acme.example"},
	}
	der, err := x509.CreateCertificate(rand.Reader, root, root, public, private)
	if err != nil {
		t.Fatal(err)
	}
	chain, err := x509.ParseCertificates(der)
	if err != nil {
		t.Fatal(err)
	}
	for want, subjects := range map[error][]string{
		nil:                      {"CN=x", "CN=x.ACME.example", "CN=plant.example", "CN=x.plant.example", "CN=meter v1.2", "CN=x-.example", "CN=x..example", "CN=x.example.", "CN=x,O=other.example"},
		devicecert.ErrCommonName: {"CN=x.other.example", "CN=acme.example", "CN=xplant.example", "CN=x.lab.acme.example", "CN=a_b.c-d", "CN=10.0.0.1", "CN=x.other.example,CN=x"},
	} {
		for _, subject := range subjects {
			p := devicecert.Profile{TrustDomain: "warder.test", Namespace: "plant", Subject: subject}
			if err := devicecert.Chain(chain).Try(p, now); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", subject, err, want)
			}
			p.DNSNames = []string{"{name}.acme.example"}
			if err := devicecert.Chain(chain).Try(p, now); err != nil {
				t.Errorf("%s with a DNS name: %v", subject, err)
			}
		}
	}
}
