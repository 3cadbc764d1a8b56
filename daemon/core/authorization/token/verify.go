package token

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/keystore/keyring"
)

// signatureLength is the length of a signature in base64url, without padding.
const signatureLength = (ed25519.SignatureSize*8 + 5) / 6

// Verify checks everything about a token except its number of uses, and returns its claims. Call CountUse when the token is used.
// certificate is the SHA-256 of the caller's certificate in DER. The error is one of this package's, or [keyring.ErrSealed].
func (s *Service) Verify(ctx context.Context, raw string, certificate [32]byte) (Claims, error) {
	claims, err := s.Parse(ctx, raw)
	if err != nil {
		return Claims{}, err
	}
	digest, err := claims.Binding.Digest()
	if err != nil || subtle.ConstantTimeCompare(digest[:], certificate[:]) != 1 {
		return Claims{}, ErrNotBound
	}
	if err := s.CheckValid(claims); err != nil {
		return Claims{}, err
	}
	return claims, nil
}

// Parse verifies a token's signature and returns its claims (RFC 7515, section 5.2). It does not check whether the token is
// expired, revoked or bound to another certificate.
//
// The tokens of a dropped key get [ErrExpired], because clients take [ErrInvalid] for a revocation. An unknown key may also be new, so
// the node first catches up.
func (s *Service) Parse(ctx context.Context, raw string) (Claims, error) {
	claims, err := s.parse(raw)
	if !errors.Is(err, ErrExpired) {
		return claims, err
	}
	if err := s.catchUp.await(ctx, s.cfg.DB.Barrier); err != nil {
		return Claims{}, err
	}
	if err := s.ReloadIfChanged(ctx); err != nil {
		return Claims{}, err
	}
	return s.parse(raw)
}

// lacksKeyOf reports whether a token has the form of this issuer's tokens, but names an unknown key.
func (v *view) lacksKeyOf(raw, issuer string) bool {
	header, payload, _ := strings.Cut(raw, ".")
	text, _ := base64.RawURLEncoding.DecodeString(header)
	var id string
	_, _ = fmt.Sscanf(string(text), headerFormat, &id) // the comparison below finds each difference
	if len(id) != 16 || strings.Trim(id, "0123456789abcdef") != "" || header != headerOf(id) {
		return false
	}
	text, _ = base64.RawURLEncoding.DecodeString(payload) // it decodes what is before the signature
	return strings.HasPrefix(string(text), `{"iss":"`+issuer+`"`) && !slices.ContainsFunc(v.signers, func(k signer) bool { return k.id == id })
}

func (s *Service) parse(raw string) (Claims, error) {
	at := s.Current()
	if len(at.signers) == 0 {
		return Claims{}, keyring.ErrSealed
	}
	if len(raw) > maxToken {
		return Claims{}, ErrInvalid
	}
	digest := hashToken(raw)
	return at.verified.FindOrCompute(digest[:], func() (Claims, error) {
		claims, ok := at.verify(raw)
		if !ok && at.lacksKeyOf(raw, s.cfg.Issuer) {
			return Claims{}, ErrExpired
		}
		if !ok || claims.Issuer != s.cfg.Issuer || claims.Audience != s.cfg.Issuer || !claims.hasValidTimesAndBinding() {
			return Claims{}, ErrInvalid
		}
		return claims, nil
	})
}

// hashToken returns the SHA-256 of a token of at most maxToken bytes. It copies the token to the stack, because []byte(raw) would
// allocate memory for each request.
func hashToken(raw string) [sha256.Size]byte {
	var buffer [maxToken]byte
	return sha256.Sum256(buffer[:copy(buffer[:], raw)])
}

// verify returns the claims of a token with a valid signature. It finds the key by the token's header. So the key, and not the
// token, determines the algorithm (RFC 8725, section 3.1). verify decodes the payload only after it has verified the signature.
func (v *view) verify(raw string) (Claims, bool) {
	header, rest, _ := strings.Cut(raw, ".")
	payload, signature, _ := strings.Cut(rest, ".")
	key := slices.IndexFunc(v.signers, func(k signer) bool { return k.header == header })
	signed := raw[:max(len(raw)-1-len(signature), 0)]
	if key < 0 || !v.signers[key].verifies(signed, signature) {
		return Claims{}, false
	}
	decoded, err := base64.RawURLEncoding.Strict().DecodeString(payload)
	if err != nil {
		return Claims{}, false
	}
	return decodePayload(decoded)
}

// verifies reports whether the signature, in base64url, is this key's signature of the text.
func (k signer) verifies(text, signature string) bool {
	if len(signature) != signatureLength {
		return false
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(signature)
	return err == nil && ed25519.Verify(k.public, []byte(text), raw)
}

// hasValidTimesAndBinding reports whether Issue could have returned these claims: their times are in order, and the lifetime is allowed.
func (c *Claims) hasValidTimesAndBinding() bool {
	lifetime := c.Expires - c.IssuedAt
	return c.Binding.isValid() && lifetime > 0 && lifetime <= int64(MaxTTL/time.Second)+1 && c.NotBefore >= c.IssuedAt && c.NotBefore < c.Expires
}

// CheckValid returns an error if a token with these claims is expired or revoked, or if its identity was revoked or disabled. It
// does not check the token's signature (see Parse) or its number of uses (see CountUse and CheckActive).
func (s *Service) CheckValid(claims Claims) error {
	now, leeway := s.cfg.Clock(), s.cfg.Leeway
	if !now.Before(time.Unix(claims.Expires, 0).Add(leeway)) || now.Add(leeway).Before(time.Unix(claims.NotBefore, 0)) {
		return ErrExpired
	}
	known, ok := s.cfg.Identities.Lookup(claims.Subject)
	if !ok || known.State != registry.Enabled || known.Epoch != claims.Epoch {
		return ErrRevoked
	}
	for _, id := range claims.Ancestors {
		if err := s.CheckRevoked(claims.Subject, id); err != nil {
			return err
		}
	}
	return s.CheckRevoked(claims.Subject, claims.ID)
}

// CheckActive returns an error unless the token's holder could use it now. It does not count a use.
func (s *Service) CheckActive(ctx context.Context, claims Claims) error {
	if err := s.CheckValid(claims); err != nil {
		return err
	}
	if claims.Origin != (Origin{}) {
		if err := s.cfg.CheckOrigin(ctx, claims.Origin); err != nil {
			return err
		}
	}
	return s.checkUsesLeft(ctx, claims)
}
