package p11

import (
	"crypto"
	"crypto/elliptic"
	"testing"

	"warder/internal/signing"
	"warder/internal/testkit/ruletest"
)

func TestWhichDigestsOfAToolAreSigned(t *testing.T) {
	check := func(a signing.Algorithm, prefix string, size int) error {
		return ruletest.Err((&operation{}).digest(a, append([]byte(prefix), make([]byte, size)...)))
	}
	ec, pkcs1 := signing.Algorithm{Hash: crypto.SHA384, Curve: elliptic.P384()}, signing.Algorithm{Hash: crypto.SHA256, Bits: 2048}
	ruletest.Accepted(t, map[string]error{
		"SHA-256 for P-384": check(ec, "", 32),
		"SHA-512 for P-384": check(ec, "", 64),
		"RSA":               check(pkcs1, signing.SHA256DigestInfo, 32),
	})
	ruletest.Refused(t, map[string]error{
		"a shorter digest":         check(ec, "", 31),
		"a longer one":             check(ec, "", 65),
		"RSA without a DigestInfo": check(pkcs1, "", 32),
		"RSA with a longer digest": check(pkcs1, signing.SHA256DigestInfo, 33),
	})
}

func TestASearchForBytesNeedsTheSameBytes(t *testing.T) {
	key := object{1: []byte("a"), 2: true}
	ruletest.True(t, map[string]bool{"the same": key.matches(object{1: []byte("a"), 2: true})})
	ruletest.False(t, map[string]bool{
		"others":                     key.matches(object{1: []byte("b")}),
		"an attribute that it lacks": key.matches(object{3: []byte{}}),
	})
}
