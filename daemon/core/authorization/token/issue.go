package token

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/keystore/keyring"
)

// Request describes a token to issue.
type Request struct {
	Subject     registry.Identity
	Certificate [32]byte  // SHA-256 of the DER of the certificate that the token is bound to
	Key         string    // if set, the token is bound to the DPoP key with this thumbprint instead
	NotAfter    time.Time // the expiry time of the certificate or token that authenticates the subject
	Grants      []Grant
	TTL         time.Duration // 0 means DefaultTTL
	MaxUses     uint32        // 0 means no limit
	Origin      Origin        // zero unless a registered issuer's token authenticates the subject

	// Derive sets these fields.
	ancestors    []string
	lastDeletion uint64
}

// Issue signs a token. The token expires no later than request.NotAfter. Issue returns an error that wraps
// ErrBadRequest, or [keyring.ErrSealed] on a sealed node.
func (s *Service) Issue(request Request) (string, Claims, error) {
	now := s.cfg.Clock()
	claims, err := s.newClaims(request, now)
	if err != nil {
		return "", Claims{}, err
	}
	key, err := s.Current().signerAt(now)
	if err != nil {
		return "", Claims{}, err
	}
	text, err := key.sign(&claims)
	if err != nil {
		return "", Claims{}, err
	}
	return text, claims, nil
}

// newClaims builds and validates the claims of the requested token.
func (s *Service) newClaims(request Request, now time.Time) (Claims, error) {
	expires, err := request.expiry(now)
	if err != nil {
		return Claims{}, err
	}
	id := NewID(Access, request.Subject.Principal)
	claims := Claims{
		Issuer: s.cfg.Issuer, Subject: request.Subject.Principal, Audience: s.cfg.Issuer,
		IssuedAt: now.Unix(), NotBefore: now.Unix(), Expires: expires.Unix(), ID: hex.EncodeToString(id[:]),
		Binding: request.binding(), Epoch: request.Subject.Epoch, Grants: slices.Clone(request.Grants), MaxUses: request.MaxUses,
		Ancestors: request.ancestors, Origin: request.Origin, LastDeletion: request.lastDeletion,
	}
	if len(request.ancestors) == 0 {
		claims.LastDeletion = s.LastDeletion()
	}
	for i := range claims.Grants {
		claims.Grants[i].Type = detailType
	}
	return claims, claims.validate()
}

// expiry returns the expiry time of the requested token.
func (r *Request) expiry(now time.Time) (time.Time, error) {
	ttl := cmp.Or(r.TTL, DefaultTTL)
	if ttl < MinTTL || ttl > MaxTTL {
		return time.Time{}, fmt.Errorf("%w: ttl must be between %s and %s", ErrBadRequest, MinTTL, MaxTTL)
	}
	if r.Subject.State != registry.Enabled {
		return time.Time{}, fmt.Errorf("%w: the identity is disabled", ErrBadRequest)
	}
	expires := now.Add(ttl)
	if expires.After(r.NotAfter) {
		expires = r.NotAfter
	}
	if expires.Unix() <= now.Unix() {
		return time.Time{}, fmt.Errorf("%w: the caller's certificate has expired, or the subject token has", ErrBadRequest)
	}
	return expires, nil
}

func (r *Request) binding() Binding {
	if r.Key != "" {
		return Binding{Key: r.Key}
	}
	return Binding{Certificate: base64.RawURLEncoding.EncodeToString(r.Certificate[:])}
}

// signerAt returns the newest signing key whose start time is not after now.
func (v *view) signerAt(now time.Time) (signer, error) {
	for _, key := range slices.Backward(v.signers) {
		if !key.from.After(now) {
			return key, nil
		}
	}
	if len(v.signers) > 0 { // this node's clock is behind that of the node that created the first key
		return v.signers[0], nil
	}
	return signer{}, keyring.ErrSealed
}

// sign returns a token in the compact serialization (RFC 7515, section 3.1).
func (k signer) sign(claims *Claims) (string, error) {
	payload, err := claims.encode()
	if err != nil {
		return "", err
	}
	size := len(k.header) + 1 + base64.RawURLEncoding.EncodedLen(len(payload)) + 1 + signatureLength
	if size > maxToken {
		return "", fmt.Errorf("%w: the token would have %d bytes, and at most %d are allowed; request fewer grants", ErrBadRequest, size, maxToken)
	}
	text := make([]byte, 0, size)
	text = append(append(text, k.header...), '.')
	text = base64.RawURLEncoding.AppendEncode(text, payload)
	signature := ed25519.Sign(k.private, text)
	text = base64.RawURLEncoding.AppendEncode(append(text, '.'), signature)
	return string(text), nil
}
