package stubissuer

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/url"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// Authority is the certificate authority of a SPIFFE trust domain.
type Authority struct {
	t           testing.TB
	key         crypto.Signer
	certificate *x509.Certificate
}

// NewAuthority returns an authority with a new key.
func NewAuthority(t testing.TB) *Authority {
	key := newKey(t)
	template := &x509.Certificate{
		Subject: pkix.Name{Organization: []string{"SPIFFE"}}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(t, err)
	certificate, err := x509.ParseCertificate(der)
	check(t, err)
	return &Authority{t, key, certificate}
}

// PEM returns the authority's certificate.
func (a *Authority) PEM() string { return certificatePEM(a.certificate.Raw) }

// Bundle returns a SPIFFE bundle with the authority's certificate, and with the key of an issuer of JWT-SVIDs.
func (a *Authority) Bundle(tokens *Issuer) string {
	return encodeKeys(a.t,
		jose.JSONWebKey{Use: "x509-svid", Key: a.key.Public(), Certificates: []*x509.Certificate{a.certificate}},
		jose.JSONWebKey{Use: "jwt-svid", Key: tokens.key.Load().Public().Key, KeyID: tokens.Key().KeyID})
}

// SVID returns an X.509-SVID in PEM that is valid for an hour. changes can modify it before it is signed.
func (a *Authority) SVID(spiffeID string, key crypto.PublicKey, changes ...func(*x509.Certificate)) string {
	id, err := url.Parse(spiffeID)
	check(a.t, err)
	template := &x509.Certificate{
		URIs: []*url.URL{id}, NotBefore: time.Now().Add(-10 * time.Minute), NotAfter: time.Now().Add(time.Hour), BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, change := range changes {
		change(template)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key, a.key)
	check(a.t, err)
	return certificatePEM(der)
}
