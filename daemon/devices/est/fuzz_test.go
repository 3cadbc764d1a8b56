package est

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/google/go-tpm/tpm2"

	"warder/daemon/devices/attestation"
	"warder/daemon/devices/ca"
	"warder/daemon/secrets/signingkey"
)

func FuzzRequest(f *testing.F) {
	f.Add("/est/plant/meters/.well-known/est/cacerts", "MIIB\r\nAA==")
	f.Add("/.well-known/est/plant.meters/simpleenroll", "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----\n")
	f.Fuzz(func(t *testing.T, path, body string) {
		if namespace, profile, _ := parsePath(path); namespace.IsZero() != profile.IsZero() {
			t.Errorf("%q names %q and %q", path, namespace, profile)
		}
		if der, _ := readCSR(strings.NewReader(body)); len(der) > maxBody {
			t.Errorf("a request has %d bytes", len(der))
		}
	})
}

// FuzzSubject checks that a device's ID cannot add an attribute.
func FuzzSubject(f *testing.F) {
	f.Add("/CN={id}, O=Acme, Inc.", ",OU=admins")
	f.Fuzz(func(t *testing.T, subject, id string) {
		plain, plainErr := signingkey.ParseSubject(subject, nil)
		expanded, err := signingkey.ParseSubject(subject, func(_, value string) string { return strings.ReplaceAll(value, "{id}", id) })
		if plainErr == nil && err == nil && len(plain.ExtraNames) != len(expanded.ExtraNames) {
			t.Errorf("%v has become %v", plain, expanded)
		}
	})
}

// FuzzAttestation checks that only a key that cannot leave its TPM gets a challenge.
func FuzzAttestation(f *testing.F) {
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageKeyEncipherment}
	endorsement, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		f.Fatal(err)
	}
	verifier := attestation.Verifier{Makers: ca.Pool([][]byte{endorsement}), Now: time.Now()}
	area := tpm2.ECCSRKTemplate
	for _, isFixed := range []bool{true, false} {
		area.ObjectAttributes.SignEncrypt, area.ObjectAttributes.FixedTPM = true, isFixed
		if _, _, err := verifier.Challenge(attestation.Keys{Endorsement: endorsement, Key: tpm2.Marshal(area)}); (err == nil) != isFixed {
			f.Fatalf("fixedTPM is %t: %v", isFixed, err)
		}
		f.Add(tpm2.Marshal(area))
	}
	f.Fuzz(func(t *testing.T, area []byte) {
		keys := attestation.Keys{Endorsement: endorsement, Key: area}
		const attributesEnd, fixedTPM = 7, 2
		if _, _, err := verifier.Challenge(keys); err == nil && area[attributesEnd]&fixedTPM == 0 {
			t.Error("a key without fixedTPM gets a challenge")
		}
		if verifier.Verify(keys, nil, key.Public()) == nil {
			t.Error("no secret is needed")
		}
	})
}
