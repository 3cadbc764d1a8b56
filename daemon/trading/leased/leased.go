// Package leased authenticates requests that are signed with a lease, and come over a connection with the client certificate of the
// lease's owner.
package leased

import (
	"context"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/lease"
)

const method = "lease"

// Evidence is a lease (a stand-in for a broker's API key) together with the client certificate of its connection.
type Evidence struct {
	Connection access.Evidence
	lease.Presented
}

// Method implements access.Evidence.
func (e *Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (e *Evidence) Verified() bool { return e.Connection != nil && e.Connection.Verified() }

// New returns an authenticator that verifies the client certificate, and then the lease. If only the certificate is valid, the
// authenticator returns the certificate's caller and an error of package lease.
func New(certificates access.Authenticator, leases *lease.Service) access.Authenticator {
	return access.NewAuthenticator(method, access.Registered, func(ctx context.Context, presented *Evidence) (access.Caller, error) {
		if presented.Connection == nil {
			return access.Caller{}, access.ErrUnauthenticated
		}
		caller, err := certificates.Authenticate(ctx, presented.Connection)
		if err != nil {
			return caller, err
		}
		claims, err := leases.Verify(caller.Principal, presented.Presented)
		if err != nil {
			return caller, err
		}
		caller.Method, caller.Scope = method, &Scope{claims, presented.Text, leases}
		return caller, nil
	})
}

// Scope limits a caller to what its lease is for: sending requests with one credential.
type Scope struct {
	claims *lease.Claims
	text   string
	leases *lease.Service
}

// Credential returns the credential that the lease is for.
func (s *Scope) Credential() (namespace, name identity.Name) {
	return s.claims.Namespace, s.claims.Name
}

// Verify checks that the request is signed with the lease, and that the lease allows the request's endpoint class.
func (s *Scope) Verify(call *broker.Call, profile *broker.Profile, now time.Time) (broker.LeasedCall, error) {
	secrets, err := s.leases.Secrets(s.text, profile)
	if err != nil {
		return broker.LeasedCall{}, err
	}
	verified, err := call.Verify(secrets, now)
	if err == nil && !s.claims.Allows(call.Class()) {
		err = lease.ErrClass
	}
	return verified, err
}

// StandIns returns the stand-ins that the lease's holder gets for a broker's tokens.
func (s *Scope) StandIns() (*lease.StandIns, error) { return s.leases.StandIns(s.text) }

// ID implements access.Scope.
func (s *Scope) ID() string { return s.claims.ID.String() }

// Covers implements access.Scope.
func (s *Scope) Covers(action policy.Action, resource policy.Resource) bool {
	return action == policy.CredentialUse && resource == policy.Resource{Type: policy.Credential, Namespace: s.claims.Namespace, Name: s.claims.Name}
}

// CountUse implements access.Scope. A lease can be used any number of times.
func (s *Scope) CountUse(context.Context) error { return nil }
