// Package bearer authenticates callers that present one of the cluster's access tokens together with the client certificate that
// the token is bound to (RFC 8705, section 3).
package bearer

import (
	"context"
	"fmt"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
)

const method = access.TokenMethod

// Evidence is a bearer token together with the client certificate of its connection.
type Evidence struct {
	connection    access.Evidence
	authorization []string // the values of the Authorization header
}

// NewEvidence returns a request's proof of identity: the client certificate, plus the Authorization header if there is one.
func NewEvidence(connection access.Evidence, authorization []string) access.Evidence {
	if len(authorization) == 0 || connection == nil {
		return connection
	}
	return &Evidence{connection, authorization}
}

// Method implements access.Evidence.
func (e *Evidence) Method() string { return method }

// Verified implements access.Evidence.
func (e *Evidence) Verified() bool { return e.connection.Verified() }

// New returns an authenticator that verifies the client certificate, and then the token. If only the certificate is valid, the
// authenticator returns the certificate's caller and an error of package token.
func New(certificates access.Authenticator, tokens *token.Service) access.Authenticator {
	return access.NewAuthenticator(method, access.Registered, func(ctx context.Context, presented *Evidence) (access.Caller, error) {
		caller, err := certificates.Authenticate(ctx, presented.connection)
		if err != nil {
			return caller, err
		}
		// An Authorization header that is not exactly one bearer token is refused and not ignored: a caller that sends a token wants to be
		// limited by it. The scheme's case does not matter (RFC 6750, section 2.1; RFC 9110, section 11.1).
		scheme, text, _ := strings.Cut(presented.authorization[0], " ")
		if len(presented.authorization) > 1 || !strings.EqualFold(scheme, "Bearer") {
			return caller, fmt.Errorf("%w: send one Authorization header with the scheme Bearer", token.ErrInvalid)
		}
		claims, err := tokens.Verify(ctx, text, caller.CertificateHash)
		if err != nil {
			return caller, err
		}
		if claims.Subject != caller.Principal {
			return caller, fmt.Errorf("%w: the token belongs to another caller", token.ErrNotBound)
		}
		caller.Method, caller.Scope = method, NewScope(claims, tokens)
		return caller, nil
	})
}

// NewScope returns the scope of a verified token.
func NewScope(claims token.Claims, tokens *token.Service) access.Scope {
	return &tokenScope{claims, tokens}
}

// tokenScope limits a caller to the grants of its token.
type tokenScope struct {
	claims token.Claims
	tokens *token.Service
}

func (s *tokenScope) ID() string { return s.claims.ID }

func (s *tokenScope) Covers(action policy.Action, resource policy.Resource) bool {
	named := token.Resource{Type: access.ResourceTypeName(resource.Type), Namespace: resource.Namespace.String(), Name: resource.Name.String()}
	// A token that has deleted a credential can still store and show a new one of that name, but cannot use it.
	isAboutName := action == policy.CredentialWrite || action == policy.CredentialRead
	return s.claims.Allows(string(action), named) && (isAboutName || !s.tokens.IsDeletedAfter(named, s.claims.LastDeletion))
}

func (s *tokenScope) CountUse(ctx context.Context) error { return s.tokens.CountUse(ctx, s.claims) }
