package proof

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Smaller RSA keys are weak, and larger ones take too long to verify.
const minRSABits, maxRSABits = 2048, 4096

// DPoP is an unverified DPoP proof with the request that it must describe.
type DPoP struct {
	headers      []string
	method, path string
}

// DPoPOf returns the DPoP proof of a request.
func DPoPOf(r *http.Request) DPoP { return DPoP{r.Header.Values("DPoP"), r.Method, r.URL.Path} }

// dpopClaims are the claims of RFC 9449, section 4.2.
type dpopClaims struct {
	ID        string          `json:"jti"`
	Method    string          `json:"htm"`
	URL       string          `json:"htu"`
	IssuedAt  jwt.NumericDate `json:"iat"`
	TokenHash string          `json:"ath"`
}

// VerifyDPoP checks a proof as RFC 9449, section 4.3 demands, and returns the thumbprint of its key (RFC 7638). accessToken is empty at
// the token endpoint. The error for an invalid proof wraps ErrDPoP.
func (v *Verifier) VerifyDPoP(ctx context.Context, presented DPoP, accessToken string) (thumbprint string, use Use, err error) {
	claims, thumbprint, err := presented.verifySignature()
	if err == nil {
		err = v.checkDPoPClaims(claims, presented, accessToken)
	}
	if err != nil {
		return "", Use{}, fmt.Errorf("%w: %w", ErrDPoP, err)
	}
	use = Use{usedKey(thumbprint, claims.ID), claims.IssuedAt.Time().Add(clientClockSkew), ErrDPoP}
	if err := v.DB.View(ctx, use.checkUnused); err != nil { // refuse a replay before it counts against the client's rate limit
		return "", Use{}, err
	}
	return thumbprint, use, nil
}

// verifySignature verifies the proof with the key in its own header.
func (d DPoP) verifySignature() (claims dpopClaims, thumbprint string, err error) {
	if len(d.headers) != 1 {
		return dpopClaims{}, "", errors.New("send exactly one DPoP header, or use a client certificate; Warder has no unbound tokens")
	}
	parsed, err := parse(d.headers[0])
	if err != nil {
		return dpopClaims{}, "", err
	}
	header := parsed.Headers[0]
	key := header.JSONWebKey
	if header.ExtraHeaders[jose.HeaderType] != "dpop+jwt" || key == nil || !key.IsPublic() {
		return dpopClaims{}, "", errors.New("its header needs the typ dpop+jwt, and a public key in jwk")
	}
	if public, ok := key.Key.(*rsa.PublicKey); ok && (public.N.BitLen() < minRSABits || public.N.BitLen() > maxRSABits) {
		return dpopClaims{}, "", fmt.Errorf("an RSA key must have %d to %d bits", minRSABits, maxRSABits)
	}
	digest, err := key.Thumbprint(crypto.SHA256)
	if err != nil || parsed.Claims(key.Key, &claims) != nil {
		return dpopClaims{}, "", errors.New("the key in jwk did not sign it, or its claims are malformed")
	}
	return claims, base64.RawURLEncoding.EncodeToString(digest), nil
}

func (v *Verifier) checkDPoPClaims(claims dpopClaims, presented DPoP, accessToken string) error {
	tokenHash := sha256.Sum256([]byte(accessToken))
	switch {
	case claims.ID == "":
		return errors.New("jti is missing")
	case claims.Method != presented.method:
		return errors.New("htm must be the request's method")
	case !SameURL(claims.URL, v.NodeURL+presented.path):
		return fmt.Errorf("htu must be %s with the request's path", v.NodeURL)
	case v.Clock().Sub(claims.IssuedAt.Time()).Abs() > clientClockSkew:
		return errors.New("iat differs from the node's time by more than a minute; check the client's clock")
	case accessToken != "" && claims.TokenHash != base64.RawURLEncoding.EncodeToString(tokenHash[:]):
		return errors.New("ath must be the SHA-256 of the access token")
	}
	return nil
}
