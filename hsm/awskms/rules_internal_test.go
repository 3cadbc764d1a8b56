package awskms

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"math/big"
	"testing"

	"warder/hsm"
	"warder/internal/testkit/ruletest"
)

func TestWhichPublicKeyFitsAKind(t *testing.T) {
	modulus := func(bits uint) *rsa.PublicKey { return &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1)} }
	p256 := &ecdsa.PublicKey{Curve: elliptic.P256()}
	ruletest.True(t, map[string]bool{"a root key": rootKind.fits(modulus(hsm.RSABits)), "a node key": nodeKind.fits(p256)})
	ruletest.False(t, map[string]bool{
		"a small root key":  rootKind.fits(modulus(2048)),
		"RSA as a node key": nodeKind.fits(modulus(hsm.RSABits)),
		"EC as a root key":  rootKind.fits(p256),
		"another curve":     nodeKind.fits(&ecdsa.PublicKey{Curve: elliptic.P384()}),
	})
}

func TestWhichSettingsAreValid(t *testing.T) {
	check := func(change func(*Config)) error {
		return ruletest.With(Config{TrustDomain: "example.com", Node: "n1", Region: "eu-west-1"}, change).validate()
	}
	ruletest.Accepted(t, map[string]error{"the usual ones": check(nil)})
	ruletest.RefusedAs(t, hsm.ErrBadInput, map[string]error{
		"no region":                  check(func(c *Config) { c.Region = "" }),
		"no trust domain":            check(func(c *Config) { c.TrustDomain = "" }),
		"no node":                    check(func(c *Config) { c.Node = "" }),
		"an endpoint that is no URL": check(func(c *Config) { c.Endpoint = "kms" }),
	})
}
