// Package person authenticates people who have no certificate: by a security key, an authenticator app, or an invitation.
package person

import (
	"context"

	"warder/api/challenge"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/factor"
	"warder/internal/pkcs10"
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

// New returns an authenticator that verifies an [Invitation] or a [SignIn].
func New(factors *factor.Store) access.Authenticator {
	return access.NewAuthenticator(method, access.Admitted, func(ctx context.Context, evidence access.Evidence) (caller access.Caller, err error) {
		caller.Method = method
		switch presented := evidence.(type) {
		case Invitation:
			caller.Principal, err = factors.Invited(ctx, string(presented))
			return caller, err
		case SignIn:
			if len(presented.CSR) > maxCSR {
				return caller, factor.ErrRefused
			}
			request, err := pkcs10.Parse(presented.CSR)
			if err != nil {
				return caller, factor.ErrRefused
			}
			proved, err := factors.Prove(ctx, presented.Proof, challenge.SignIn(request.RawSubjectPublicKeyInfo))
			caller.Principal, caller.Epoch = proved.Operator, proved.Epoch
			caller.SignIn = identity.SignIn{Method: string(proved.Kind), Subject: proved.Name.String(), Factors: []string{string(proved.Kind)}}
			return caller, err
		}
		return caller, access.ErrUnauthenticated
	})
}
