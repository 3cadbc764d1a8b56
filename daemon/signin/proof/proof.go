// Package proof verifies the single-use JWTs with which OAuth clients prove that they hold a private key: client assertions (RFC 7523) and
// DPoP proofs (RFC 9449).
//
// Verifying changes nothing. [Verifier.Consume] then stores the JWT's ID in the replicated state, so that no node accepts it again.
package proof

import (
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
)

// The errors of this package never contain a part of the JWT.
var (
	ErrAssertion = problem.Public(problem.Unauthenticated, "invalid client assertion")
	ErrDPoP      = problem.Public(problem.TokenNotBound, "invalid DPoP proof", problem.OAuthCode("invalid_dpop_proof"))
)

const (
	maxJWT = 4 << 10 // bytes
	// clientClockSkew is the tolerated difference between the clocks of a client and a node.
	clientClockSkew = time.Minute
)

// Algorithms returns the accepted signature algorithms. All of them are asymmetric (RFC 8725, section 3.1).
func Algorithms() []jose.SignatureAlgorithm {
	return []jose.SignatureAlgorithm{jose.ES256, jose.ES384, jose.EdDSA, jose.PS256, jose.RS256}
}

// Verifier verifies JWTs and remembers the used ones. Every field is required. It is safe for concurrent use.
type Verifier struct {
	DB *kv.DB
	// NodeURL is this node's configured address. The verifier never uses a request's Host header instead.
	// An attacker could set that header to replay a JWT that was meant for another server.
	NodeURL string
	Clock   func() time.Time
}

// parse parses a signed JWT without verifying it. It hides the library's errors, because they repeat their input.
func parse(text string) (*jwt.JSONWebToken, error) {
	if len(text) > maxJWT {
		return nil, errors.New("it is longer than 4 KiB")
	}
	parsed, err := jwt.ParseSigned(text, Algorithms())
	if err != nil {
		return nil, errors.New("it must be a JWT that is signed with ES256, ES384, EdDSA, PS256 or RS256")
	}
	return parsed, nil
}

// SameURL reports whether two https URLs are equal after normalization (RFC 3986, section 6.2.3). It ignores queries and fragments.
func SameURL(a, b string) bool {
	normal := normalizeURL(a)
	return normal != "" && normal == normalizeURL(b)
}

// normalizeURL returns the host and path of an https URL, or "" for any other text.
func normalizeURL(text string) string {
	parsed, err := url.Parse(text)
	if err != nil || parsed.Scheme != "https" || parsed.User != nil {
		return ""
	}
	return strings.TrimSuffix(strings.ToLower(parsed.Host), ":443") + "/" + strings.TrimPrefix(parsed.Path, "/")
}
