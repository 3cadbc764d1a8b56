package ca

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/signingkey"
	"warder/internal/testkit/ruletest"
)

func TestWhichSettingsOfAProfileFitTogether(t *testing.T) {
	usual := Profile{Namespace: identity.MustName("plant"), Subject: "CN={name}", ACME: true, Server: true}
	check := func(change func(*Profile)) error {
		p := ruletest.With(usual, change)
		return errors.Join(p.check(), p.checkACME())
	}
	makers := [][]byte{{1}}
	ruletest.Accepted(t, map[string]error{
		"listed devices of a manufacturer": check(func(p *Profile) { p.Manufacturers, p.ListedOnly = makers, true }),
		"a TPM":                            check(func(p *Profile) { p.TPMMakers = makers }),
		"a list's URL":                     check(func(p *Profile) { p.CRLURL = "http://plant.example/a.crl" }),
	})
	ruletest.RefusedAs(t, signingkey.ErrInput, map[string]error{
		"a manufacturer and a TPM":  check(func(p *Profile) { p.Manufacturers, p.TPMMakers = makers, makers }),
		"a list at LDAP":            check(func(p *Profile) { p.CRLURL = "ldap://plant.example/a" }),
		"a list without a host":     check(func(p *Profile) { p.CRLURL = "http:///a.crl" }),
		"a list's URL beyond ASCII": check(func(p *Profile) { p.CRLURL = "http://plant.example/ä.crl" }),
		"ACME for clients":          check(func(p *Profile) { p.Server = false }),
		"ACME with a model":         check(func(p *Profile) { p.Subject = "CN={model}" }),
	})
}

func TestWhichCertificateACACanInstall(t *testing.T) {
	now, key := time.Unix(1_800_000_000, 0), ed25519.NewKeyFromSeed(make([]byte, 32))
	root := func(change func(*x509.Certificate)) *x509.Certificate {
		template := ruletest.With(x509.Certificate{
			Subject: pkix.Name{CommonName: "plant"}, SubjectKeyId: []byte{1}, IsCA: true, BasicConstraintsValid: true,
			KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
		}, change)
		return ruletest.Must(
			x509.ParseCertificate(ruletest.Must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))),
		)
	}
	store, first := &Store{clock: func() time.Time { return now }}, root(nil)
	fits := func(chain ...*x509.Certificate) bool {
		return store.checkChain(CA{Chain: [][]byte{first.Raw}}, chain) == ""
	}
	ruletest.True(t, map[string]bool{"the same subject and key": fits(first), "a chain of four": fits(first, first, first, first)})
	ruletest.False(t, map[string]bool{
		"a chain of five":        fits(first, first, first, first, first),
		"no CA":                  fits(root(func(c *x509.Certificate) { c.IsCA = false }), first),
		"it cannot sign lists":   fits(root(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign })),
		"another subject":        fits(root(func(c *x509.Certificate) { c.Subject.CommonName = "other" })),
		"another key identifier": fits(root(func(c *x509.Certificate) { c.SubjectKeyId = []byte{2} })),
	})
}

func TestHowLongADeviceCanStayAway(t *testing.T) {
	ruletest.Equal(t, "usual settings", Profile{Lifetime: 30 * day, RenewAfterExpiry: 5 * day}.Absence(), 65*day)
	ruletest.Equal(t, "the largest settings", Profile{Lifetime: 100 * 365 * day, RenewAfterExpiry: 100 * 365 * day}.Absence(), 150*365*day)
}
