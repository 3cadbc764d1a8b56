package workload

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// deviceKey is a signing key of the simulated device, a meter.
type deviceKey struct {
	name      string
	algorithm warderv1.KeyAlgorithm
}

// createDeviceKeys creates one key that is stored encrypted (custody "sealed") and, if the HSMs support it, one with custody "hsm".
func createDeviceKeys(t testing.TB, node *nodeClient) []deviceKey {
	t.Helper()
	keys := []deviceKey{{"meter-sealed", warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519}}
	mustCall(t, node.Keys.CreateKey, newCreateKeyRequest(keys[0], warderv1.KeyCustody_KEY_CUSTODY_SEALED))
	inHSM := deviceKey{"meter-hsm", warderv1.KeyAlgorithm_KEY_ALGORITHM_ECDSA_P256_SHA256}
	_, err := node.Keys.CreateKey(t.Context(), newCreateKeyRequest(inHSM, warderv1.KeyCustody_KEY_CUSTODY_HSM))
	switch {
	case errors.Is(err, client.ReasonError(warderv1.Reason_REASON_CUSTODY_UNSUPPORTED)):
		return keys
	case err != nil:
		t.Fatalf("%v: %v", errSetup, err)
	}
	return append(keys, inHSM)
}

func newCreateKeyRequest(key deviceKey, custody warderv1.KeyCustody) *warderv1.CreateKeyRequest {
	return &warderv1.CreateKeyRequest{
		Namespace: namespace, Name: key.name, Algorithm: key.algorithm, Custody: custody,
		Purpose: warderv1.KeyPurpose_KEY_PURPOSE_TELEMETRY, Owner: principal(warderv1.PrincipalKind_PRINCIPAL_KIND_DEVICE, "meter"),
	}
}

// startDevices starts clients that request and verify signatures of meter readings, at every node with every key.
func (w *Workload) startDevices(ctx context.Context) {
	for _, n := range w.nodes {
		for _, key := range w.meterKeys {
			signer := &deviceSigner{workload: w, key: key, node: n, publicKeys: map[uint32][]byte{}}
			w.repeat(ctx, 2*signInterval, signer.sign)
		}
	}
}

// deviceSigner requests signatures with one key from one node.
type deviceSigner struct {
	workload   *Workload
	key        deviceKey
	node       *testcluster.Node
	client     *nodeClient       // uses a token that was issued at issuedAt
	issuedAt   time.Duration     // since the start of the history
	publicKeys map[uint32][]byte // key version -> public key, in DER
}

// tokenLifetime is how long a deviceSigner uses a token.
const tokenLifetime = 10 * time.Second

// sign requests a signature and verifies it with the public key of the version that the response names.
func (s *deviceSigner) sign(count int) {
	if !s.ensureToken() {
		return
	}
	reading := fmt.Appendf(nil, "reading number %d", count)
	response, op := call(s.client, history.Op{Kind: "sign", Key: s.key.name, Linearizable: count%4 == 0}, s.client.Keys.SignWithKey, s.request(reading))
	if op.Outcome != history.Done {
		return
	}
	if s.publicKeys[response.GetVersion()] == nil {
		s.fetchPublicKeys()
	}
	if public := s.publicKeys[response.GetVersion()]; public != nil && !verifySignature(public, reading, response.GetSignature()) {
		s.workload.reportViolation(fmt.Errorf("%s: %w", op, errWrongSignature))
	}
}

// ensureToken gets a new token if the current one is old, and reports whether the signer now has a fresh token.
func (s *deviceSigner) ensureToken() bool {
	w := s.workload
	if s.client != nil && w.history.Elapsed() < s.issuedAt+tokenLifetime {
		return true
	}
	issuer, err := w.dialNode(s.node, w.meter, "")
	if err != nil {
		w.reportViolation(err)
		return false
	}
	defer issuer.Close()
	token, op := call(issuer, history.Op{Kind: "issue", Key: s.key.name}, issuer.Tokens.IssueToken,
		tokenRequest(0, grant("key.sign", "key", s.key.name), grant("key.read", "key", s.key.name)))
	if op.Outcome != history.Done {
		return false
	}
	withToken, err := w.dialNode(s.node, w.meter, token.GetToken())
	if err != nil {
		w.reportViolation(err)
		return false
	}
	if s.client != nil {
		s.client.Close()
	}
	s.client, s.issuedAt = withToken, w.history.Elapsed()
	return true
}

func (s *deviceSigner) fetchPublicKeys() {
	op := history.Op{Kind: "get key", Key: s.key.name, Linearizable: true}
	response, op := call(s.client, op, s.client.Keys.GetKey, &warderv1.GetKeyRequest{Namespace: namespace, Name: s.key.name})
	if op.Outcome != history.Done {
		return
	}
	for _, version := range response.GetKey().GetVersions() {
		s.publicKeys[version.GetNumber()] = version.GetPublicKey()
	}
}

func (s *deviceSigner) request(reading []byte) *warderv1.SignWithKeyRequest {
	request := &warderv1.SignWithKeyRequest{Namespace: namespace, Name: s.key.name, Algorithm: s.key.algorithm}
	if s.key.algorithm == warderv1.KeyAlgorithm_KEY_ALGORITHM_ED25519 {
		request.Input = &warderv1.SignWithKeyRequest_Message{Message: reading}
		return request
	}
	digest := sha256.Sum256(reading)
	request.Input = &warderv1.SignWithKeyRequest_Digest{Digest: digest[:]}
	return request
}

// verifySignature verifies a signature with a public key in DER.
func verifySignature(public, message, signature []byte) bool {
	parsed, err := x509.ParsePKIXPublicKey(public)
	if err != nil {
		return false
	}
	switch key := parsed.(type) {
	case ed25519.PublicKey:
		return ed25519.Verify(key, message, signature)
	case *ecdsa.PublicKey:
		digest := sha256.Sum256(message)
		return ecdsa.VerifyASN1(key, digest[:], signature)
	}
	return false
}
