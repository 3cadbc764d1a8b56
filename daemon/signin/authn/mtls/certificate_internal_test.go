package mtls

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichCertificatesCanNameACaller(t *testing.T) {
	const id = "spiffe://example/ns/shop/workload/web"
	withNames := func(names ...asn1.RawValue) []pkix.Extension {
		return []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: ruletest.Must(asn1.Marshal(names))}}
	}
	uri := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(id)}
	usual := x509.Certificate{
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, Extensions: withNames(uri),
	}
	check := func(change func(*x509.Certificate)) error {
		return ruletest.Err(principalOf(ruletest.With(usual, change), "example"))
	}
	ruletest.Accepted(t, map[string]error{"a client's": check(nil)})
	ruletest.RefusedAs(t, ErrMalformed, map[string]error{
		"a CA's":                 check(func(c *x509.Certificate) { c.IsCA = true }),
		"it cannot sign":         check(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }),
		"it signs certificates":  check(func(c *x509.Certificate) { c.KeyUsage |= x509.KeyUsageCertSign }),
		"it signs lists":         check(func(c *x509.Certificate) { c.KeyUsage |= x509.KeyUsageCRLSign }),
		"a server's":             check(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
		"two URIs":               check(func(c *x509.Certificate) { c.Extensions = withNames(uri, uri) }),
		"a tag of another class": check(func(c *x509.Certificate) { c.Extensions = withNames(asn1.RawValue{Tag: 6, Bytes: uri.Bytes}) }),
		"bytes after the names": check(func(c *x509.Certificate) {
			c.Extensions = withNames(uri)
			c.Extensions[0].Value = append(c.Extensions[0].Value, 0)
		}),
	})
}

func TestAValidityPeriodIncludesBothEnds(t *testing.T) {
	at := time.Unix(10_000, 0)
	c := &verifiedCertificate{leaf: &x509.Certificate{NotBefore: at, NotAfter: at}}
	ruletest.Accepted(t, map[string]error{"its only moment": c.checkValidityPeriod(at)})
	ruletest.RefusedAs(t, ErrNotYetValid, map[string]error{"before": c.checkValidityPeriod(at.Add(-1))})
	ruletest.RefusedAs(t, ErrExpired, map[string]error{"after": c.checkValidityPeriod(at.Add(1))})
}
