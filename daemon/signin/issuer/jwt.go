package issuer

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"

	"warder/daemon/core/base/identity"
)

// maxTokenLife is the longest remaining lifetime of an accepted token. A long-lived token is as risky as a stored password.
// Azure's tokens last about a day.
const maxTokenLife = 48 * time.Hour

// signatureAlgorithms returns the accepted algorithms. None of them is symmetric, because issuers' keys are public (RFC 8725, section 2.1).
func signatureAlgorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA}
}

// verifyJWT checks a token's signature, origin, audience and times. It ignores the headers jku, jwk, x5u and x5c.
// At an endpoint, the audience depends on the token's link, so the caller checks it.
func (s *Store) verifyJWT(ctx context.Context, issuer *Issuer, presented attempt) (found claims, hash string, err error) {
	signed, err := jose.ParseSignedCompact(presented.proof, signatureAlgorithms())
	if err != nil {
		return nil, "", refusef("the proof is not a JWT with an RSA, ECDSA or Ed25519 signature")
	}
	header := signed.Signatures[0].Protected
	if strings.HasPrefix(header.KeyID, identity.FederatedKeyPrefix) { // otherwise a bearer token would become a certificate
		return nil, "", refusef("the token comes from warder token federate, and is only for other systems")
	}
	var payload []byte
	err = s.keys.verifyWith(ctx, issuer, func(keys []jose.JSONWebKey) (err error) {
		for _, key := range keys {
			if header.KeyID != "" && key.KeyID != "" && header.KeyID != key.KeyID { // a key that was given in PEM has no ID
				continue
			}
			if key.Algorithm != "" && key.Algorithm != header.Algorithm {
				continue
			}
			if payload, err = signed.Verify(key.Key); err == nil {
				hash, err = hashToken(key, payload)
				return err
			}
		}
		return refusef(unknownKey)
	})
	if err != nil {
		return nil, "", err
	}
	// A provider signs access tokens and logout tokens with the same key (RFC 8725, section 3.11).
	if kind, _ := header.ExtraHeaders[jose.HeaderType].(string); issuer.Preset == OIDC && kind != "" && !strings.EqualFold(kind, "JWT") {
		return nil, "", refusef("the token has the type %q, so it is not an ID token", kind)
	}
	decoder := json.NewDecoder(bytes.NewReader(payload)) // unlike encoding/json, it refuses duplicate names
	decoder.SetNumberType(json.UnmarshalJSONNumber)
	if err := decoder.Decode(&found); err != nil {
		return nil, "", refusef("the token's claims are not a JSON object with unique names")
	}
	if err := found.checkOrigin(issuer); err != nil {
		return found, hash, err
	}
	if presented.isAtEndpoint {
		return found, hash, found.checkTimes(found.endAtEndpoint(), s.cfg.Clock(), s.cfg.Leeway)
	}
	if err := found.checkAudience(issuer); err != nil {
		return found, hash, err
	}
	return found, hash, found.checkTimes(found.time("exp"), s.cfg.Clock(), s.cfg.Leeway)
}

// hashToken returns the hash under which a used token is recorded. The hash is the same for all registered issuers that accept the token.
// It leaves out the signature, because anybody can turn an ECDSA signature into a second valid one.
// It includes the key, so that one issuer cannot use up another's tokens.
func hashToken(key jose.JSONWebKey, payload []byte) (string, error) {
	thumbprint, err := key.Thumbprint(crypto.SHA256)
	hash := sha256.Sum256(slices.Concat(thumbprint, payload))
	return hex.EncodeToString(hash[:]), err
}

func (c claims) checkOrigin(issuer *Issuer) error {
	if issuer.Preset == SPIFFEJWT { // a JWT-SVID needs no claim "iss"
		return checkSPIFFEID(c.text("sub"), issuer)
	}
	if c.text("iss") != issuer.URL {
		return refusef("the token's issuer is %q; want %q", c.text("iss"), issuer.URL)
	}
	return nil
}

// checkAudience checks that Warder is the token's only audience. Any other audience also receives the token, and could sign in with it.
// An ID token may have further audiences if it was issued to Warder's client (OpenID Connect Core, section 3.1.3.7).
func (c claims) checkAudience(issuer *Issuer) error {
	audiences := c.values("aud")
	if client := c.text("azp"); issuer.Preset == OIDC && client != "" {
		if client != issuer.Audience {
			return refusef("the token was issued to the client %q; want %q", client, issuer.Audience)
		}
		if slices.Contains(audiences, issuer.Audience) {
			return nil
		}
	}
	if !slices.Equal(audiences, []string{issuer.Audience}) {
		return refusef("the token's audience is %q; want only %q", audiences, issuer.Audience)
	}
	return nil
}

// issued returns when a proof was issued. A token that does not say so counts as having the longest lifetime.
func (c claims) issued() time.Time {
	for _, name := range []string{"iat", "nbf"} {
		if at := c.time(name); !at.IsZero() {
			return at
		}
	}
	return c.time("exp").Add(-maxTokenLife)
}

// endAtEndpoint returns when an endpoint stops accepting a token. Kubernetes extends a pod's default token to a year, and puts the
// expiry that the kubelet has asked for into the claim warnafter. The kubelet replaces the token before that time.
func (c claims) endAtEndpoint() time.Time {
	pod, _ := c["kubernetes.io"].(map[string]any)
	expires, warnAfter := c.time("exp"), claims(pod).time("warnafter")
	if !warnAfter.IsZero() && warnAfter.Before(expires) {
		return warnAfter
	}
	return expires
}

func (c claims) checkTimes(expires, now time.Time, leeway time.Duration) error {
	switch {
	case expires.IsZero() || expires.Sub(now) > maxTokenLife:
		return refusef("the token does not expire within %s", maxTokenLife)
	case !now.Before(expires.Add(leeway)):
		return refusef("the token expired at %s", expires.Format(time.RFC3339))
	}
	for _, name := range []string{"nbf", "iat", "auth_time"} {
		if at := c.time(name); c[name] != nil && (at.IsZero() || at.After(now.Add(leeway))) {
			return refusef("the claim %s is malformed or in the future", name)
		}
	}
	return nil
}
