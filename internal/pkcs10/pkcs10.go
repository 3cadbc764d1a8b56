// Package pkcs10 parses certificate requests as devices write them.
package pkcs10

import (
	"cmp"
	"crypto/x509"
	encoding "encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"
)

var errMalformed = errors.New("the CSR is not a PKCS #10 request in DER")

// Parse is like [x509.ParseCertificateRequest], and does not check the signature either. It also accepts a request without the field
// "attributes", as OpenSSL does. Its errors can be shown to the sender.
func Parse(der []byte) (*x509.CertificateRequest, error) {
	if request, err := x509.ParseCertificateRequest(der); err == nil {
		return request, nil
	}
	input := cryptobyte.String(der)
	var outer, info, fields, key cryptobyte.String
	if !input.ReadASN1(&outer, asn1.SEQUENCE) || !input.Empty() || !outer.ReadASN1Element(&info, asn1.SEQUENCE) {
		return nil, errMalformed
	}
	signed := info
	if !info.ReadASN1(&fields, asn1.SEQUENCE) {
		return nil, errMalformed
	}
	rest := fields
	if !rest.SkipASN1(asn1.INTEGER) || !rest.SkipASN1(asn1.SEQUENCE) || !rest.ReadASN1(&key, asn1.SEQUENCE) {
		return nil, errMalformed
	}
	if rest.Empty() {
		if request, err := x509.ParseCertificateRequest(withEmptyAttributes(fields, outer)); err == nil {
			request.Raw, request.RawTBSCertificateRequest = der, signed // the signature covers the original
			return request, nil
		}
	}
	if err := checkCurve(key); err != nil {
		return nil, err
	}
	return nil, errMalformed
}

// withEmptyAttributes encodes a request again. signature is its algorithm and its value.
func withEmptyAttributes(fields, signature []byte) []byte {
	var b cryptobyte.Builder
	b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(asn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddBytes(fields)
			b.AddASN1(asn1.Tag(0).Constructed().ContextSpecific(), func(*cryptobyte.Builder) {})
		})
		b.AddBytes(signature)
	})
	der, _ := b.Bytes() // nil after an error, which the parser refuses
	return der
}

// The curves that Go knows (RFC 5480), and the names of others that devices use (RFC 5639, SEC 2).
var (
	knownCurves = []string{"1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"}
	curveNames  = map[string]string{
		"1.3.36.3.3.2.8.1.1.7": "brainpoolP256r1", "1.3.36.3.3.2.8.1.1.11": "brainpoolP384r1", "1.3.36.3.3.2.8.1.1.13": "brainpoolP512r1",
		"1.3.132.0.10": "secp256k1", "1.2.840.10045.3.1.1": "P-192",
	}
)

// checkCurve returns an error that names the curve, if a SubjectPublicKeyInfo has an unknown one.
func checkCurve(key cryptobyte.String) error {
	var algorithm cryptobyte.String
	var curve encoding.ObjectIdentifier
	if !key.ReadASN1(&algorithm, asn1.SEQUENCE) || !algorithm.SkipASN1(asn1.OBJECT_IDENTIFIER) || !algorithm.ReadASN1ObjectIdentifier(&curve) {
		return nil
	}
	id := curve.String()
	if slices.Contains(knownCurves, id) || strings.Count(id, ".") > 16 {
		return nil
	}
	return fmt.Errorf("the CSR's key is on the curve %s, but must be on P-256 or P-384", cmp.Or(curveNames[id], id))
}
