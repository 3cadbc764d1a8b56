package signingkey

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"slices"

	"warder/internal/devicecert"
	"warder/internal/slicesx"
)

// ParseSubject is [devicecert.ParseSubject] with an error that a caller is told.
func ParseSubject(text string, expand func(key, value string) string) (pkix.Name, error) {
	name, err := devicecert.ParseSubject(text, expand)
	if err != nil {
		return name, fmt.Errorf("%w: %w", ErrInput, err)
	}
	return name, nil
}

// ParseCertificates parses at least one certificate in PEM. It refuses other blocks, because a private key must not be stored by mistake.
func ParseCertificates(what, text string) (all []*x509.Certificate, err error) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: block %d is not a certificate", ErrInput, what, len(all)+1)
		}
		all = append(all, certificate)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w: %s: there is no certificate in PEM", ErrInput, what)
	}
	return all, nil
}

// ChainOf returns the certificate for a public key, followed by those of its issuers that text has. It refuses other certificates.
func ChainOf(spki []byte, text string) (chain []*x509.Certificate, err error) {
	rest, err := ParseCertificates("the chain", text)
	if err != nil {
		return nil, err
	}
	isNext := func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubjectPublicKeyInfo, spki) }
	for len(rest) > 0 {
		at := slices.IndexFunc(rest, isNext)
		if at < 0 && chain == nil {
			return nil, fmt.Errorf("%w: no certificate is for this key", ErrInput)
		} else if at < 0 {
			return nil, fmt.Errorf("%w: %w", ErrInput, whyNoIssuer(chain[len(chain)-1], rest))
		}
		last := rest[at]
		chain, rest = append(chain, last), slices.DeleteFunc(rest, last.Equal)
		isNext = func(c *x509.Certificate) bool { return last.CheckSignatureFrom(c) == nil }
	}
	return chain, nil
}

// whyNoIssuer explains why none of the others has issued a certificate.
func whyNoIssuer(last *x509.Certificate, others []*x509.Certificate) error {
	for _, other := range others {
		if bytes.Equal(other.RawSubject, last.RawIssuer) && !devicecert.IsRoot(last) {
			return devicecert.CheckIssuer(last, other)
		}
	}
	return fmt.Errorf("%q is not an issuer in the key's chain", others[0].Subject)
}

// DER returns the encodings of certificates.
func DER(certificates []*x509.Certificate) [][]byte {
	return slicesx.Map(certificates, func(c *x509.Certificate) []byte { return c.Raw })
}
