// Package attestation checks that a device's key is in a genuine TPM 2.0, by credential activation (TPM 2.0 Library, part 1, section 24).
//
// The node encrypts a secret to the TPM's endorsement key, together with the name of the device's key. The TPM reveals the secret only if it
// has loaded both keys. A name covers its key's attributes, which say that the key was generated in the TPM and cannot leave it.
package attestation

import (
	"crypto"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/google/go-tpm/tpm2"

	"warder/daemon/core/base/problem"
)

// ErrRefused means that the device has not proved that its key is in a TPM.
var ErrRefused = problem.Public(problem.PermissionDenied, "the TPM's attestation is refused",
	problem.Hint("enrol with warder device enrol --tpm, on a TPM whose maker the profile names"))

// Keys is what a device says about its TPM.
type Keys struct {
	Endorsement []byte // the certificate of the RSA-2048 endorsement key, in DER
	Key         []byte // the device's key, as a TPMT_PUBLIC
}

// Verifier checks the TPM of one enrolment.
type Verifier struct {
	Makers *x509.CertPool
	// Seed is secret, and differs for each enrolment. So every node derives the same secret, and it is useless for another enrolment.
	Seed []byte
	Now  time.Time
}

// Challenge returns the arguments of TPM2_ActivateCredential.
func (v Verifier) Challenge(keys Keys) (credential, encryptedSecret []byte, err error) {
	endorsement, key, err := v.parse(keys)
	if err != nil {
		return nil, nil, err
	}
	template := tpm2.RSAEKTemplate
	template.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgRSA, &tpm2.TPM2BPublicKeyRSA{Buffer: endorsement.N.Bytes()})
	recipient, err := tpm2.ImportEncapsulationKey(&template)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	name, err := tpm2.ObjectName(key)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return tpm2.CreateCredential(rand.Reader, recipient, name.Buffer, v.secret(keys))
}

// Verify checks the result of TPM2_ActivateCredential, and that requested is the key in the TPM.
func (v Verifier) Verify(keys Keys, secret []byte, requested crypto.PublicKey) error {
	_, key, err := v.parse(keys)
	if err != nil {
		return err
	}
	if public, err := tpm2.Pub(*key); err != nil || !requested.(interface{ Equal(crypto.PublicKey) bool }).Equal(public) {
		return fmt.Errorf("%w: the certificate request is not for the key in the TPM", ErrRefused)
	}
	if !hmac.Equal(secret, v.secret(keys)) {
		return fmt.Errorf("%w: the secret is not that of this token's challenge", ErrRefused)
	}
	return nil
}

func (v Verifier) secret(keys Keys) []byte {
	mac := hmac.New(sha256.New, v.Seed)
	mac.Write(keys.Endorsement) // DER shows where it ends
	mac.Write(keys.Key)
	return mac.Sum(nil)
}

func (v Verifier) parse(keys Keys) (*rsa.PublicKey, *tpm2.TPMTPublic, error) {
	certificate, err := x509.ParseCertificate(keys.Endorsement)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the device's profile demands a TPM, and the request has no endorsement certificate in DER", ErrRefused)
	}
	certificate.UnhandledCriticalExtensions = nil // the TPM's model is a critical alternative name that Go does not read
	if _, err := certificate.Verify(x509.VerifyOptions{Roots: v.Makers, CurrentTime: v.Now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}); err != nil {
		return nil, nil, fmt.Errorf("%w: the endorsement certificate from %q: %w", ErrRefused, certificate.Issuer, err)
	}
	endorsement, ok := certificate.PublicKey.(*rsa.PublicKey)
	if !ok || endorsement.N.BitLen() != 2048 || certificate.IsCA || certificate.KeyUsage&x509.KeyUsageKeyEncipherment == 0 {
		return nil, nil, fmt.Errorf("%w: the certificate is not for an RSA-2048 endorsement key", ErrRefused)
	}
	key, err := tpm2.Unmarshal[tpm2.TPMTPublic](keys.Key)
	if err != nil || key.NameAlg != tpm2.TPMAlgSHA256 {
		return nil, nil, fmt.Errorf("%w: the key is not a TPMT_PUBLIC with the name algorithm SHA-256", ErrRefused)
	}
	if has := key.ObjectAttributes; !has.FixedTPM || !has.FixedParent || !has.SensitiveDataOrigin || !has.SignEncrypt {
		return nil, nil, fmt.Errorf("%w: the key needs the attributes fixedTPM, fixedParent, sensitiveDataOrigin and sign", ErrRefused)
	}
	return endorsement, key, nil
}
