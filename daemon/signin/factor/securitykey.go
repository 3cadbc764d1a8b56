package factor

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"

	"warder/api/challenge"
	"warder/daemon/core/base/identity"
)

const (
	maxAssertion  = 16 << 10 // bytes
	maxUsedNonces = 16
)

// Settings of the WebAuthn library. A key must check its PIN or a fingerprint, because a stolen key would otherwise be enough to sign in.
const (
	allowCrossOrigin    = false
	requireVerification = true
	requirePresence     = true
)

type keyState struct {
	PublicKey []byte `json:"public_key"` // COSE_Key
	Counter   uint32 `json:"counter"`
	// UsedNonces are the times of issue of the latest used nonces, sorted. If the list is full, all earlier nonces count as used.
	UsedNonces []int64 `json:"used_nonces,omitempty"`
}

// AddKey redeems an invitation for a security key (WebAuthn Level 3, section 7.1). registration is a RegistrationResponseJSON.
func (s *Store) AddKey(ctx context.Context, invitation string, name identity.Name, registration []byte) (Info, error) {
	parsed, err := protocol.ParseCredentialCreationResponseBytes(registration)
	if err != nil {
		return Info{}, fmt.Errorf("%w: the security key's response is malformed", ErrInvalid)
	}
	attestation := &parsed.Response.AttestationObject
	attestation.Format, attestation.AttStatement = "none", nil // keys of all makers are accepted, so their certificates are not parsed
	_, err = parsed.Verify(ctx,
		base64.RawURLEncoding.EncodeToString(challenge.Enrolment(invitation)), challenge.RelyingParty, allowedOrigins(parsed.Response.CollectedClientData),
		nil, nil, protocol.TopOriginExplicitVerificationMode, allowCrossOrigin, requireVerification, requirePresence,
		nil, algorithms(), protocol.AttestationPolicy{}, protocol.SignaturePolicy{})
	if err != nil {
		return Info{}, fmt.Errorf("%w: the security key must check a PIN or fingerprint, and answer this invitation on localhost", ErrInvalid)
	}
	data := attestation.AuthData
	return s.redeem(ctx, invitation, storedFactor{
		Name: name, Kind: SecurityKey, Hash: hashCredentialID(data.AttData.CredentialID),
		Key: &keyState{PublicKey: data.AttData.CredentialPublicKey, Counter: data.Counter},
	})
}

// proveKey verifies an assertion (WebAuthn Level 3, section 7.2). Failures are not counted, because nobody can guess a signature.
func (s *Store) proveKey(ctx context.Context, proof Proof, purpose challenge.Purpose) (Proved, error) {
	issued, err := s.verifyNonce(proof.Nonce)
	if err != nil {
		return Proved{}, err
	}
	if len(proof.Assertion) > maxAssertion {
		return Proved{}, ErrRefused
	}
	parsed, err := protocol.ParseCredentialRequestResponseBytes(proof.Assertion)
	if err != nil {
		return Proved{}, ErrRefused
	}
	proved, err := s.useFactor(ctx, hashCredentialID(parsed.RawID), func(f *storedFactor) error {
		err := parsed.Verify(
			base64.RawURLEncoding.EncodeToString(purpose.Challenge(proof.Nonce)), challenge.RelyingParty, "", allowedOrigins(parsed.Response.CollectedClientData),
			nil, nil, protocol.TopOriginExplicitVerificationMode, allowCrossOrigin, requireVerification, requirePresence, f.Key.PublicKey, protocol.SignaturePolicy{})
		if err != nil {
			return ErrRefused
		}
		return f.Key.recordUse(issued, parsed.Response.AuthenticatorData.Counter)
	})
	if err != nil {
		return Proved{}, err // anybody can send a credential ID, so the audit log must not blame the key's owner
	}
	return proved, nil
}

// recordUse refuses a used nonce. It also refuses a signature counter that has not grown, which suggests a cloned key.
// Keys without a counter always send 0.
func (k *keyState) recordUse(nonceIssued int64, counter uint32) error {
	at, used := slices.BinarySearch(k.UsedNonces, nonceIssued)
	tooOld := at == 0 && len(k.UsedNonces) == maxUsedNonces
	if used || tooOld || k.Counter > 0 && counter <= k.Counter {
		return ErrRefused
	}
	k.Counter, k.UsedNonces = counter, slices.Insert(k.UsedNonces, at, nonceIssued)
	k.UsedNonces = k.UsedNonces[max(0, len(k.UsedNonces)-maxUsedNonces):]
	return nil
}

// allowedOrigins returns localhost with the port of the client's page. The client chooses a free port each time.
func allowedOrigins(client protocol.CollectedClientData) []string {
	const prefix = "http://" + challenge.RelyingParty + ":"
	port, _ := strconv.ParseUint(strings.TrimPrefix(client.Origin, prefix), 10, 16) // a foreign origin never equals the result, so verification fails
	return []string{prefix + strconv.FormatUint(port, 10)}
}

func algorithms() []protocol.CredentialParameter {
	return []protocol.CredentialParameter{
		{Type: protocol.PublicKeyCredentialType, Algorithm: webauthncose.AlgES256},
		{Type: protocol.PublicKeyCredentialType, Algorithm: webauthncose.AlgEdDSA},
		{Type: protocol.PublicKeyCredentialType, Algorithm: webauthncose.AlgRS256},
	}
}
