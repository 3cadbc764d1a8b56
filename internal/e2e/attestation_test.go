//go:build e2e

package e2e_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/cli/devicekey"
)

// checkReplayedAttestation changes each part of a genuine attestation. The profile plant/attested trusts the TPM GENUINE.
func checkReplayedAttestation(t *testing.T, s deviceShell) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	keyIn := func(variable string) *devicekey.TPMKey {
		path := strings.TrimPrefix(s.env[slices.IndexFunc(s.env, func(v string) bool { return strings.HasPrefix(v, variable) })], variable)
		text, err := devicekey.NewTPMKey(path)
		key, parseErr := devicekey.ParseTPMKey(path, text)
		must(errors.Join(err, parseErr))
		return key
	}
	genuine, foreign, devices := keyIn("GENUINE="), keyIn("FOREIGN="), s.Client.Devices
	token := func(name string) string {
		return strings.TrimSpace(s.Run(t, "device", "token", "plant/"+name, "--profile", "attested"))
	}
	first, second := token("first"), token("second")
	endorsement, err := genuine.EndorsementCertificate()
	must(err)
	activate := func(key *devicekey.TPMKey) (*warderv1.TPMKeys, []byte, error) {
		keys := &warderv1.TPMKeys{EndorsementCertificate: endorsement, Key: key.PublicArea()}
		challenge, err := devices.ChallengeTPM(t.Context(), &warderv1.ChallengeTPMRequest{Token: first, Tpm: keys})
		must(err)
		secret, err := key.Activate(challenge.GetCredentialBlob(), challenge.GetEncryptedSecret())
		return keys, secret, err
	}
	foreignKeys, _, err := activate(foreign)
	if err == nil {
		t.Error("a TPM has activated the credential for another TPM's endorsement certificate")
	}
	keys, secret, err := activate(genuine)
	must(err)
	software, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(err)
	for _, c := range []struct {
		token string
		keys  *warderv1.TPMKeys
		key   crypto.Signer
		want  string
	}{
		{second, keys, genuine, "not that of this token's challenge"}, {first, foreignKeys, foreign, "not that of this token's challenge"},
		{first, keys, software, "not for the key in the TPM"}, {first, keys, genuine, ""},
	} {
		csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, c.key)
		must(err)
		_, err = devices.EnrolDevice(t.Context(), &warderv1.EnrolDeviceRequest{Token: c.token, Csr: csr, Tpm: c.keys, TpmSecret: secret})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
