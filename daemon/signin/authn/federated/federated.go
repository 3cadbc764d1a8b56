// Package federated authenticates callers that have no certificate yet, by a proof from a registered issuer.
package federated

import (
	"context"

	"warder/daemon/core/requests/access"
	"warder/daemon/signin/issuer"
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

// New returns an authenticator that verifies proofs without using them up. The caller's Proof is an [*issuer.Verified].
func New(issuers *issuer.Store) access.Authenticator {
	return access.NewAuthenticator(method, access.Admitted, func(ctx context.Context, presented Evidence) (access.Caller, error) {
		id, err := issuer.ParseID(presented.Issuer)
		if err != nil {
			return access.Caller{Method: method}, issuer.ErrRefused
		}
		verified, err := issuers.Verify(ctx, id, presented.Proof, presented.CSR)
		if err != nil {
			return access.Caller{Method: method}, err
		}
		return access.Caller{Identity: verified.Identity, Method: method, SignIn: verified.SignIn, Proof: verified}, nil
	})
}
