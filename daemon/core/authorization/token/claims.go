package token

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// The errors of this package never contain a token.
var (
	ErrInvalid    = problem.Private(problem.TokenInvalid, "the token is malformed, or this cluster did not sign it")
	ErrExpired    = problem.Private(problem.TokenExpired, "the token is expired or not valid yet")
	ErrNotBound   = problem.Private(problem.TokenNotBound, "the token is bound to another certificate or key")
	ErrRevoked    = problem.Private(problem.TokenRevoked, "the token was revoked")
	ErrUsedUp     = problem.Private(problem.TokenUsedUp, "the token has no uses left")
	ErrWider      = problem.Public(problem.TokenScope, "the requested scope is wider than that of the subject token", problem.OAuthCode("invalid_scope"))
	ErrBadRequest = problem.Public(problem.InvalidArgument, "invalid token request")
)

// Limits of a token.
const (
	MaxTTL     = time.Hour
	MinTTL     = 5 * time.Second
	DefaultTTL = 5 * time.Minute // used if the request has no TTL
	maxToken   = 4 << 10         // bytes
	MaxGrants  = 16
	maxActions = 64 // the most actions of one grant
	maxLeeway  = 30 * time.Second
)

// detailType is the type of Warder's authorization details (RFC 9396, section 2).
const detailType = "warder"

// Resource is the object of a grant. Name is empty for objects that exist only once in a namespace or cluster.
type Resource struct {
	Type      string `json:"type"`
	Namespace string `json:"namespace"`
	Name      string `json:"name,omitempty"`
}

// Grant permits some actions on one resource. There are no wildcards.
type Grant struct {
	Type     string   `json:"type"`
	Actions  []string `json:"actions"`
	Resource Resource `json:"resource"`
}

// Claims are the contents of a token. Callers must not modify the Claims of a verified token, because they are shared.
type Claims struct {
	Issuer    string             `json:"iss"`
	Subject   identity.Principal `json:"sub"`
	Audience  string             `json:"aud"`
	IssuedAt  int64              `json:"iat"` // seconds since 1970 (RFC 7519, section 2)
	NotBefore int64              `json:"nbf"`
	Expires   int64              `json:"exp"`
	ID        string             `json:"jti"`
	Binding   Binding            `json:"cnf"`
	Epoch     uint64             `json:"epoch"`
	Grants    []Grant            `json:"authorization_details"`
	MaxUses   uint32             `json:"max_uses,omitempty"`
	// Ancestors are the IDs of the tokens from which this one was derived, the oldest first.
	Ancestors []string `json:"ancestors,omitempty"`
	Origin    Origin   `json:"origin,omitzero"`
	// LastDeletion is [Service.LastDeletion] when the token, or its oldest ancestor, was issued.
	LastDeletion uint64 `json:"last_deletion,omitempty"`
}

// Origin describes the token of a registered issuer that was exchanged for this token.
type Origin struct {
	Issuer       string `json:"issuer"`       // the issuer's name in Warder
	Registration string `json:"registration"` // distinguishes the issuer from a later one with the same name
	Subject      string `json:"sub"`          // the only text in a payload that can have spaces and escapes
	Time         int64  `json:"auth_time"`    // of the exchange, in seconds since 1970
}

// SignIn returns how the holder of a DPoP token with this origin proved its identity. Without an origin, it signed a client assertion.
// That sign-in has no time, because the client can sign a new assertion whenever it wants.
func (o Origin) SignIn() identity.SignIn {
	if o == (Origin{}) {
		return identity.SignIn{Method: identity.MethodOAuth}
	}
	return identity.SignIn{Method: identity.MethodJWT, Issuer: o.Issuer, Subject: o.Subject, Time: time.Unix(o.Time, 0).UTC()}
}

// Binding names what the token is bound to, by a SHA-256 digest in base64url. Exactly one field is set.
type Binding struct {
	Certificate string `json:"x5t#S256,omitempty"` // of the certificate's DER (RFC 8705, section 3.1)
	Key         string `json:"jkt,omitempty"`      // the thumbprint of a DPoP key (RFC 9449, section 6.1)
}

// ExpiresAt returns the token's expiry time.
func (c Claims) ExpiresAt() time.Time { return time.Unix(c.Expires, 0).UTC() }

// Allows reports whether a grant permits the action on exactly this resource.
func (c Claims) Allows(action string, resource Resource) bool {
	return slices.ContainsFunc(c.Grants, func(g Grant) bool {
		return g.Type == detailType && g.Resource == resource && slices.Contains(g.Actions, action)
	})
}

// ManagedBy reports whether a principal may inspect and revoke the token: its subject, or an operator of its namespace or of system.
func (c Claims) ManagedBy(p identity.Principal) bool {
	scopes := revocationScopesFor(c.Subject)
	return slices.Contains(scopes[:], revocationScope(p))
}

// isValid reports whether the binding names exactly one certificate or key.
func (b Binding) isValid() bool {
	if b.Key != "" {
		return b.Certificate == "" && len(b.Key) == base64.RawURLEncoding.EncodedLen(sha256.Size)
	}
	_, err := b.Digest()
	return err == nil
}

// Digest returns the SHA-256 of the certificate. It allocates no memory, because it runs for each request.
func (b Binding) Digest() (digest [32]byte, err error) {
	if len(b.Certificate) != base64.RawURLEncoding.EncodedLen(len(digest)) {
		return digest, ErrInvalid
	}
	if n, err := base64.RawURLEncoding.Strict().Decode(digest[:], []byte(b.Certificate)); err != nil || n != len(digest) {
		return [32]byte{}, ErrInvalid
	}
	return digest, nil
}
