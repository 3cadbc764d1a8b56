// Package endpointlogin authenticates the workloads whose proofs an endpoint passes on.
package endpointlogin

import (
	"context"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/issuer"
)

const loginMethod = "endpoint"

// Login is what a workload has given to an endpoint: a secret ID with its RoleID, or else a token of the Issuer.
type Login struct {
	Namespace, Proof     string
	RoleID, Issuer, Role string
	CSR                  []byte
}

// Method implements access.Evidence.
func (Login) Method() string { return loginMethod }

// Verified implements access.Evidence.
func (Login) Verified() bool { return false }

// New returns an authenticator that verifies a [Login] without using it up. The caller's Proof is an [*issuer.Login].
func New(issuers *issuer.Store) access.Authenticator {
	return access.NewAuthenticator(loginMethod, access.Admitted, func(ctx context.Context, presented Login) (access.Caller, error) {
		login, err := presented.verify(ctx, issuers)
		if err != nil {
			return access.Caller{Method: loginMethod}, err
		}
		return access.Caller{Identity: login.Identity, Method: loginMethod, SignIn: login.SignIn, Proof: login}, nil
	})
}

func (l Login) verify(ctx context.Context, issuers *issuer.Store) (*issuer.Login, error) {
	namespace, err := identity.ParseName(l.Namespace)
	if err != nil {
		return nil, issuer.ErrRefused
	}
	if l.RoleID != "" {
		return issuers.VerifySecretID(ctx, namespace, l.RoleID, l.Proof)
	}
	name, err := identity.ParseName(l.Issuer)
	if err != nil {
		return nil, issuer.ErrRefused
	}
	return issuers.VerifyWorkloadToken(ctx, issuer.ID{Namespace: namespace, Name: name}, l.Proof, l.Role, l.CSR)
}
