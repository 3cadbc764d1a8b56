package attestation_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"github.com/google/go-tpm/tpm2"

	"warder/daemon/devices/attestation"
	"warder/internal/testkit/ruletest"
)

func TestWhatATPMMustProve(t *testing.T) {
	now, maker := time.Unix(1_800_000_000, 0), ed25519.NewKeyFromSeed(make([]byte, 32))
	root := &x509.Certificate{
		Subject: pkix.Name{CommonName: "maker"}, IsCA: true, BasicConstraintsValid: true, NotAfter: now.Add(time.Hour),
	}
	root = ruletest.Must(x509.ParseCertificate(ruletest.Must(x509.CreateCertificate(rand.Reader, root, root, maker.Public(), maker))))
	verifier := attestation.Verifier{Makers: x509.NewCertPool(), Seed: []byte("seed"), Now: now}
	verifier.Makers.AddCert(root)
	modulus := func(bits int) *big.Int { return new(big.Int).SetBit(big.NewInt(1), bits-1, 1) }
	type tpm struct {
		bits        int
		certificate x509.Certificate
		key         tpm2.TPMTPublic
	}
	challenge := func(change func(*tpm)) error {
		usual := tpm{
			2048, x509.Certificate{KeyUsage: x509.KeyUsageKeyEncipherment, BasicConstraintsValid: true, NotAfter: now}, tpm2.ECCSRKTemplate,
		}
		usual.key.ObjectAttributes.SignEncrypt = true
		device := ruletest.With(usual, change)
		public := &rsa.PublicKey{N: modulus(device.bits), E: 65537}
		endorsement := ruletest.Must(x509.CreateCertificate(rand.Reader, &device.certificate, root, public, maker))
		_, _, err := verifier.Challenge(attestation.Keys{Endorsement: endorsement, Key: tpm2.Marshal(device.key)})
		return err
	}
	ruletest.Accepted(t, map[string]error{"a genuine TPM": challenge(nil)})
	ruletest.RefusedAs(t, attestation.ErrRefused, map[string]error{
		"an expired endorsement":       challenge(func(d *tpm) { d.certificate.NotAfter = now.Add(-time.Second) }),
		"another size":                 challenge(func(d *tpm) { d.bits = 3072 }),
		"the certificate of a CA":      challenge(func(d *tpm) { d.certificate.IsCA = true }),
		"a certificate for signatures": challenge(func(d *tpm) { d.certificate.KeyUsage = x509.KeyUsageDigitalSignature }),
		"a name with SHA-1":            challenge(func(d *tpm) { d.key.NameAlg = tpm2.TPMAlgSHA1 }),
		"the key can leave the TPM":    challenge(func(d *tpm) { d.key.ObjectAttributes.FixedTPM = false }),
		"the key can leave its parent": challenge(func(d *tpm) { d.key.ObjectAttributes.FixedParent = false }),
		"the key was imported":         challenge(func(d *tpm) { d.key.ObjectAttributes.SensitiveDataOrigin = false }),
		"the key cannot sign":          challenge(func(d *tpm) { d.key.ObjectAttributes.SignEncrypt = false }),
	})
}
