package access

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
)

// Evidence is what a caller presents to prove who it is, such as a certificate or a token. Each authentication method has its own
// type of evidence.
type Evidence interface {
	// Method is the name of the authentication method that verifies this evidence.
	Method() string
	// Verified reports whether an earlier request has verified the evidence, so that verifying it again costs little.
	Verified() bool
}

// Authenticator is an authentication method.
type Authenticator interface {
	// Method is the authentication method's name in the audit log.
	Method() string
	// Proves returns the kind of caller that the method authenticates.
	Proves() CallerKind
	// Authenticate verifies what the caller presented. It may return a Caller with an error, for the audit log: a caller with
	// a valid certificate and an expired token is known, and refused.
	Authenticate(ctx context.Context, evidence Evidence) (Caller, error)
}

// NewAuthenticator returns an authentication method whose evidence has the type E. It refuses other evidence with [ErrUnauthenticated].
func NewAuthenticator[E Evidence](method string, proves CallerKind, authenticate func(context.Context, E) (Caller, error)) Authenticator {
	return authenticator[E]{method, proves, authenticate}
}

type authenticator[E Evidence] struct {
	method       string
	proves       CallerKind
	authenticate func(context.Context, E) (Caller, error)
}

func (a authenticator[E]) Method() string     { return a.method }
func (a authenticator[E]) Proves() CallerKind { return a.proves }

func (a authenticator[E]) Authenticate(ctx context.Context, evidence Evidence) (Caller, error) {
	presented, ok := evidence.(E)
	if !ok {
		return Caller{}, ErrUnauthenticated
	}
	return a.authenticate(ctx, presented)
}

// Caller describes the sender of a request.
type Caller struct {
	// Identity is the caller's entry in the registry. For a caller that is not registered, only Principal is set.
	registry.Identity
	// Method is the name of the authentication method. If the certificate is valid but the token is not, Method names the
	// certificate's method.
	Method string
	// Certificate is the caller's client certificate, or nil. It must not be modified.
	Certificate     *x509.Certificate
	CertificateHash [sha256.Size]byte // of the certificate's DER encoding
	// TokenExpires is set for a caller that has a token and no certificate.
	TokenExpires time.Time
	// Scope is nil if the caller may do everything that the policies permit.
	Scope Scope
	// Proof is what else the authenticator has verified, for the handler. It may be nil.
	Proof any
	// SignIn says how and when the caller proved its identity. Its Factors must not be modified.
	SignIn identity.SignIn
	// EndpointSignIn says how the endpoint has signed in that forwards the caller's session. It has no MaxAge.
	EndpointSignIn identity.SignInSource

	kind          CallerKind
	operation     *Operation // set only in the copies that [Grant.Caller] returns
	authenticated time.Time  // when the request was authenticated, to compute the ages of SignIn; zero if SignIn has no times
}

// Local reports whether the caller uses the node's Unix socket.
func (c *Caller) Local() bool { return c.kind == Local }

// NotAfter returns when the caller's certificate or sign-in ends, or zero if that is unknown.
func (c *Caller) NotAfter() time.Time {
	if c.Certificate != nil {
		return c.Certificate.NotAfter
	}
	return c.TokenExpires
}

// OwnResource returns the resource of a type that has the caller's own namespace and name.
func (c *Caller) OwnResource(kind policy.ResourceType) policy.Resource {
	return policy.Resource{Type: kind, Namespace: c.Principal.Namespace, Name: c.Principal.Name}
}

// InScope reports whether the caller's token, if it has one, covers an action on a resource.
func (c *Caller) InScope(action policy.Action, resource policy.Resource) bool {
	return c.Scope == nil || c.Scope.Covers(action, resource)
}

// PolicyRequest builds the policy query that asks whether the caller may perform an action.
func (c *Caller) PolicyRequest(action policy.Action, resource policy.Resource, context map[string]any) policy.Request {
	c.operation.noteAsk(action)
	return policy.Request{Principal: c.Principal, Groups: c.Groups, Action: action, Resource: resource, Context: context, SignIn: c.signInFacts()}
}

// Scope limits a caller to a part of what the policies permit, as a token does.
type Scope interface {
	// ID identifies the token in the audit log.
	ID() string
	Covers(action policy.Action, resource policy.Resource) bool
	// CountUse counts one use of the token, and returns an error if no use is left.
	CountUse(ctx context.Context) error
}
