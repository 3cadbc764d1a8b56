// Package federated authenticates callers that have no certificate yet, by a proof from a registered issuer.
package federated

import (
	"context"

	"warder/daemon/access"
	"warder/daemon/issuer"
)

const method = "federated"

// Evidence is an issuer's token or SVID, together with the caller's certificate request.
type Evidence struct {
	Issuer string // namespace/name
	Proof  string
	CSR    []byte
}

// Method implements access.Evidence.
func (Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (Evidence) Verified() bool { return false }

// Authenticator verifies proofs without using them up.
type Authenticator struct{ issuers *issuer.Store }

// New returns an authenticator.
func New(issuers *issuer.Store) *Authenticator { return &Authenticator{issuers} }

// Method implements access.Authenticator.
func (a *Authenticator) Method() string { return method }

// Proves implements access.Authenticator.
func (a *Authenticator) Proves() access.CallerKind { return access.Admitted }

// Authenticate implements access.Authenticator. The caller's Proof is an [*issuer.Verified].
func (a *Authenticator) Authenticate(ctx context.Context, evidence access.Evidence) (access.Caller, error) {
	presented, ok := evidence.(Evidence)
	if !ok {
		return access.Caller{}, access.ErrUnauthenticated
	}
	id, err := issuer.ParseID(presented.Issuer)
	if err != nil {
		return access.Caller{Method: method}, issuer.ErrRefused
	}
	verified, err := a.issuers.Verify(ctx, id, presented.Proof, presented.CSR)
	if err != nil {
		return access.Caller{Method: method}, err
	}
	return access.Caller{Identity: verified.Identity, Method: method, SignIn: verified.SignIn, Proof: verified}, nil
}
