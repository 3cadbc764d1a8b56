package issuer

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/lazy"
)

// maxKeys is the largest number of keys of one issuer. A token without a key ID is checked against each of them.
const maxKeys = 64

// parseKeys returns the keys for one use from a JWK set or a SPIFFE bundle. Authorities of X.509-SVIDs can also be in PEM.
// The key of each authority comes with exactly one certificate.
// Errors never quote text, which may come from a private server that the caller must not read.
func parseKeys(text []byte, use string) (keys []jose.JSONWebKey, err error) {
	if use == SPIFFEX509.keyUse() && !json.Valid(text) {
		authorities, err := parseCertificates(text)
		for _, authority := range authorities {
			keys = append(keys, jose.JSONWebKey{Certificates: []*x509.Certificate{authority}})
		}
		return keys, err
	}
	var set struct{ Keys []json.RawMessage }
	err = json.Unmarshal(text, &set)
	switch syntax, isInvalid := errors.AsType[*json.SyntaxError](err); {
	case isInvalid:
		return nil, fmt.Errorf("want a JWK set, but %s", describeSyntax(text[:syntax.Offset]))
	case err != nil || set.Keys == nil:
		return nil, errors.New(`want a JWK set: an object with a list in "keys"`)
	case len(set.Keys) > maxKeys:
		return nil, fmt.Errorf("want a JWK set with at most %d keys, but it has %d", maxKeys, len(set.Keys))
	}
	for _, encoded := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(encoded) != nil {
			continue // RFC 7517, section 5: ignore keys that are not understood
		}
		if !key.IsPublic() {
			return nil, errors.New("the JWK set contains a private or symmetric key")
		}
		if cmp.Or(key.Use, "sig") == use && isSupportedKey(key.Key) && (use != SPIFFEX509.keyUse() || len(key.Certificates) == 1) {
			keys = append(keys, key)
		}
	}
	return keys, nil
}

var trailingComma = lazy.Regexp(`,\s*[]}]\z`)

// describeSyntax says what is wrong with JSON whose last byte the parser has refused.
func describeSyntax(read []byte) string {
	lineOf := func(offset int) int { return 1 + bytes.Count(read[:offset], []byte("\n")) }
	if at := trailingComma().FindIndex(read); at != nil {
		return fmt.Sprintf("line %d has a comma before a closing bracket, which JSON does not allow", lineOf(at[0]))
	}
	return fmt.Sprintf("line %d is not valid JSON: check quotes, commas and brackets", lineOf(max(0, len(read)-1)))
}

// isSupportedKey reports whether a public key is neither weak nor expensive to verify with.
func isSupportedKey(key any) bool {
	switch key := key.(type) {
	case *rsa.PublicKey:
		return key.N.BitLen() >= 2048 && key.N.BitLen() <= 4096
	case *ecdsa.PublicKey, ed25519.PublicKey:
		return true
	}
	return false
}

// parseCertificates parses at least one certificate in PEM. It refuses other blocks, such as a private key in the same file.
func parseCertificates(text []byte) (certificates []*x509.Certificate, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil || !isSupportedKey(certificate.PublicKey) {
			return nil, errors.New("a PEM block is not a certificate with a supported key")
		}
		certificates = append(certificates, certificate)
	}
	if len(certificates) == 0 {
		return nil, errors.New("found no certificate in PEM")
	}
	return certificates, nil
}

func newCertPool(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, certificate := range certificates {
		pool.AddCert(certificate)
	}
	return pool
}
