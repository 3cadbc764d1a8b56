// Package person authenticates people who have no certificate: by a security key, an authenticator app, or an invitation.
package person

import (
	"context"
	"crypto/x509"

	"warder/api/challenge"
	"warder/daemon/access"
	"warder/daemon/factor"
	"warder/daemon/identity"
)

const (
	method = "factor"
	maxCSR = 8 << 10 // bytes; requests are validated only after their authentication
)

// Invitation is the token of an invitation. Authentication leaves it valid.
type Invitation string

// Method implements access.Evidence.
func (Invitation) Method() string { return method }

// Verified implements access.Evidence.
func (Invitation) Verified() bool { return false }

// SignIn is the proof of a factor for one certificate request. Authentication marks a right proof as used, and counts a wrong code.
type SignIn struct {
	Proof factor.Proof
	CSR   []byte
}

// Method implements access.Evidence.
func (SignIn) Method() string { return method }

// Verified implements access.Evidence.
func (SignIn) Verified() bool { return false }

// Authenticator verifies an [Invitation] or a [SignIn].
type Authenticator struct{ factors *factor.Store }

// New returns an authenticator.
func New(factors *factor.Store) *Authenticator { return &Authenticator{factors} }

// Method implements access.Authenticator.
func (a *Authenticator) Method() string { return method }

// Proves implements access.Authenticator.
func (a *Authenticator) Proves() access.CallerKind { return access.Admitted }

// Authenticate implements access.Authenticator.
func (a *Authenticator) Authenticate(ctx context.Context, evidence access.Evidence) (caller access.Caller, err error) {
	caller.Method = method
	switch presented := evidence.(type) {
	case Invitation:
		caller.Principal, err = a.factors.Invited(ctx, string(presented))
		return caller, err
	case SignIn:
		if len(presented.CSR) > maxCSR {
			return caller, factor.ErrRefused
		}
		request, err := x509.ParseCertificateRequest(presented.CSR)
		if err != nil {
			return caller, factor.ErrRefused
		}
		proved, err := a.factors.Prove(ctx, presented.Proof, challenge.SignIn(request.RawSubjectPublicKeyInfo))
		caller.Principal, caller.Epoch = proved.Operator, proved.Epoch
		caller.SignIn = identity.SignIn{Method: string(proved.Kind), Subject: proved.Name.String(), Factors: []string{string(proved.Kind)}}
		return caller, err
	}
	return caller, access.ErrUnauthenticated
}
