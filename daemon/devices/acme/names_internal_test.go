package acme

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net"
	"net/url"
	"testing"
)

func TestRequestHasNoNameBesideThoseOfItsOrder(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"a.plant.example"}
	for further, request := range map[string]*x509.CertificateRequest{
		"":            {},
		"common name": {Subject: pkix.Name{CommonName: "b.plant.example"}},
		"IP address":  {IPAddresses: []net.IP{{192, 0, 2, 1}}},
		"URI":         {URIs: []*url.URL{{Scheme: "spiffe", Host: "plant.example"}}},
		"email":       {EmailAddresses: []string{"ann@plant.example"}},
	} {
		request.DNSNames = names
		der, err := x509.CreateCertificateRequest(rand.Reader, request, key)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := checkCSR(der, names, nil); errors.Is(err, errCSR) != (further != "") {
			t.Errorf("with a further %q: got %v", further, err)
		}
	}
}
