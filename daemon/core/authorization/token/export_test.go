package token

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"

	"warder/keystore/kv"
)

// VerifySignature verifies a token's signature like Parse, but never takes the claims from the cache.
func (s *Service) VerifySignature(raw string) (Claims, bool) { return s.Current().verify(raw) }

// SignPayload signs any payload with the newest key. Tests use it for payloads that Issue never creates.
func (s *Service) SignPayload(payload string) string {
	signers := s.Current().signers
	return s.SignParts(signers[len(signers)-1].header, base64.RawURLEncoding.EncodeToString([]byte(payload)))
}

// SignParts signs a header and a payload, both in base64url, with the newest key.
func (s *Service) SignParts(header, payload string) string {
	signers := s.Current().signers
	text := header + "." + payload
	return text + "." + base64.RawURLEncoding.EncodeToString(ed25519.Sign(signers[len(signers)-1].private, []byte(text)))
}

// EncodePayload returns the payload of a token with these claims.
func EncodePayload(c Claims) ([]byte, error) { return c.encode() }

// DecodePayload parses a token's payload.
func DecodePayload(payload []byte) (Claims, bool) { return decodePayload(payload) }

// MaxKeys is the maximum number of keys.
const MaxKeys = maxKeys

// Verifies reports whether the signature, in base64url, is valid for the text under a public key.
func Verifies(public ed25519.PublicKey, text, signature string) bool {
	return signer{public: public}.verifies(text, signature)
}

// Rotate creates a new signing key now, although the newest one is not old yet.
func (s *Service) Rotate(ctx context.Context) error {
	if err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return AddKey(tx, s.cfg.Clock()) }); err != nil {
		return err
	}
	return s.Reload(ctx)
}
