// Package dpop authenticates callers without a client certificate. They present one of the cluster's access tokens, and prove for each request
// that they hold the key that the token is bound to (RFC 9449, section 7).
package dpop

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/authn/bearer"
	"warder/daemon/signin/proof"
)

const method = "dpop"

// Evidence is an access token together with a DPoP proof.
type Evidence struct {
	token string
	proof proof.DPoP

	// One request can be authenticated many times, for example for each message of a stream. Its proof is verified and consumed only once.
	verifyOnce, consumeOnce sync.Once
	verifyErr, consumeErr   error
	use                     proof.Use
}

// NewEvidence returns a request's token and proof. It returns nil unless the request has one Authorization header with the scheme DPoP.
func NewEvidence(r *http.Request) access.Evidence {
	authorization := r.Header["Authorization"]
	if len(authorization) != 1 {
		return nil
	}
	scheme, text, _ := strings.Cut(authorization[0], " ")
	if !strings.EqualFold(scheme, "DPoP") {
		return nil
	}
	return &Evidence{token: text, proof: proof.DPoPOf(r)}
}

// Method implements access.Evidence.
func (e *Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (e *Evidence) Verified() bool { return false }

// Authenticator verifies tokens with their proofs. Every field is required. It is safe for concurrent use.
type Authenticator struct {
	Tokens     *token.Service
	Proofs     *proof.Verifier
	Identities token.Identities
}

var _ access.SingleUseAuthenticator = (*Authenticator)(nil)

// Method implements access.Authenticator.
func (a *Authenticator) Method() string { return method }

// Proves implements access.Authenticator.
func (a *Authenticator) Proves() access.CallerKind { return access.Registered }

// Authenticate implements access.Authenticator.
// On failure, it returns an empty caller, because a DPoP key identifies nobody without a valid token.
func (a *Authenticator) Authenticate(ctx context.Context, evidence access.Evidence) (access.Caller, error) {
	presented, ok := evidence.(*Evidence)
	if !ok {
		return access.Caller{}, access.ErrUnauthenticated
	}
	claims, err := a.Tokens.Parse(ctx, presented.token)
	if err != nil {
		return access.Caller{}, err
	}
	presented.verifyOnce.Do(func() { presented.use, presented.verifyErr = a.verifyProof(ctx, presented, claims) })
	if presented.verifyErr != nil {
		return access.Caller{}, presented.verifyErr
	}
	if err := a.Tokens.CheckActive(ctx, claims); err != nil {
		return access.Caller{}, err
	}
	known, ok := a.Identities.Lookup(claims.Subject)
	if !ok || known.Epoch != claims.Epoch { // the identity has changed since CheckActive
		return access.Caller{}, token.ErrRevoked
	}
	return access.Caller{
		Identity: known, Method: method, Scope: bearer.NewScope(claims, a.Tokens), SignIn: claims.Origin.SignIn(),
		TokenExpires: time.Unix(claims.Expires, 0),
	}, nil
}

func (a *Authenticator) verifyProof(ctx context.Context, presented *Evidence, claims token.Claims) (proof.Use, error) {
	thumbprint, use, err := a.Proofs.VerifyDPoP(ctx, presented.proof, presented.token)
	if err == nil && thumbprint != claims.Binding.Key {
		return proof.Use{}, token.ErrNotBound
	}
	return use, err
}

// Consume implements access.SingleUseAuthenticator.
func (a *Authenticator) Consume(ctx context.Context, evidence access.Evidence) error {
	presented := evidence.(*Evidence)
	presented.consumeOnce.Do(func() { presented.consumeErr = a.Proofs.Consume(ctx, presented.use) })
	return presented.consumeErr
}

// Challenge returns the WWW-Authenticate header for an error of authentication (RFC 9449, section 7.1).
func (*Evidence) Challenge(err error) string {
	if errors.Is(err, proof.ErrDPoP) {
		return `DPoP error="invalid_dpop_proof"`
	}
	return `DPoP error="invalid_token"`
}
