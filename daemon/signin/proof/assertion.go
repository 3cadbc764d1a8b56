package proof

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"
)

// maxAssertionTTL bounds how long the cluster must remember a used assertion.
const maxAssertionTTL = 5 * time.Minute

// Assertion is an unverified client assertion.
type Assertion struct {
	parsed *jwt.JSONWebToken
	client string
}

// ParseAssertion parses a client assertion. Its error wraps ErrAssertion.
func ParseAssertion(text string) (Assertion, error) {
	parsed, err := parse(text)
	if err != nil {
		return Assertion{}, fmt.Errorf("%w: %w", ErrAssertion, err)
	}
	var claims jwt.Claims
	if parsed.UnsafeClaimsWithoutVerification(&claims) != nil {
		return Assertion{}, fmt.Errorf("%w: its claims are malformed", ErrAssertion)
	}
	return Assertion{parsed, claims.Subject}, nil
}

// ClaimedClient returns the ID of the client whose keys must verify the assertion.
func (a Assertion) ClaimedClient() string { return a.client }

// VerifyAssertion checks an assertion as RFC 7523, section 3 demands, and returns the index of the key that signed it. It ignores keys
// and addresses in the assertion's header. The error for an invalid assertion wraps ErrAssertion.
func (v *Verifier) VerifyAssertion(ctx context.Context, a Assertion, keys []crypto.PublicKey, audiences []string) (signer int, use Use, err error) {
	var claims jwt.Claims
	signer = slices.IndexFunc(keys, func(key crypto.PublicKey) bool { return a.parsed.Claims(key, &claims) == nil })
	if signer < 0 {
		return 0, Use{}, fmt.Errorf("%w: the claim sub must name an active identity, and the JWT's signing key must match a valid certificate of that identity", ErrAssertion)
	}
	if err := v.checkAssertionClaims(claims, audiences); err != nil {
		return 0, Use{}, fmt.Errorf("%w: %w", ErrAssertion, err)
	}
	use = Use{usedKey(claims.Subject, claims.ID), claims.Expiry.Time(), ErrAssertion}
	if err := v.DB.View(ctx, use.checkUnused); err != nil { // refuse a replay before it counts against the client's rate limit
		return 0, Use{}, err
	}
	return signer, use, nil
}

func (v *Verifier) checkAssertionClaims(claims jwt.Claims, audiences []string) error {
	now := v.Clock()
	latest := now.Add(clientClockSkew)
	switch {
	case claims.Issuer != claims.Subject:
		return errors.New("iss and sub must both be the client's ID")
	case claims.ID == "":
		return errors.New("jti is missing")
	// Warder must be the only audience. Otherwise another server in aud could forward the assertion to Warder and pose as the client.
	case len(claims.Audience) != 1 || !slices.ContainsFunc(audiences, func(own string) bool { return SameURL(own, claims.Audience[0]) }):
		return fmt.Errorf("aud must be %s, and nothing else", v.NodeURL)
	case !now.Before(claims.Expiry.Time()) || claims.Expiry.Time().After(latest.Add(maxAssertionTTL)):
		return errors.New("exp must be within the next five minutes; check the client's clock")
	case claims.NotBefore.Time().After(latest) || claims.IssuedAt.Time().After(latest):
		return errors.New("nbf or iat is in the future; check the client's clock")
	}
	return nil
}
