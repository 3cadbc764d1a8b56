package mtls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/session"
)

// Errors of authentication. Their texts are safe to return to callers. ErrDisabled is returned only to a caller that holds a key
// of the disabled identity. Everybody else gets ErrUnknownIdentity, as for an identity that does not exist.
var (
	ErrNoCertificate    = problem.Private(problem.Unauthenticated, "no client certificate was presented")
	ErrExpired          = problem.Private(problem.CertificateExpired, "the client certificate has expired")
	ErrNotYetValid      = problem.Private(problem.CertificateNotYetValid, "the client certificate is not valid yet")
	ErrUnknownAuthority = problem.Private(problem.CertificateUnknown, "the client certificate was not issued by this cluster")
	ErrMalformed        = problem.Private(problem.CertificateUnknown, "the client certificate names no principal")
	ErrUnknownIdentity  = problem.Private(problem.CertificateUnknown, "the client certificate names an unknown identity")
	ErrDisabled         = problem.Private(problem.IdentityDisabled, "the identity in the client certificate is disabled")
	ErrWrongKey         = problem.Private(problem.CertificateWrongKey, "the key of the client certificate is not registered for its identity")
)

// Registry finds registered identities in memory.
type Registry interface {
	Lookup(p identity.Principal) (registry.Identity, bool)
}

// Config configures an Authenticator. Sessions and Devices are optional.
type Config struct {
	TrustDomain string
	// Roots returns the certificates of the cluster's current authorities. It is called for each request, and must return the same
	// pool until they change: after a change, every chain is verified again. If it returns nil, every caller is refused.
	Roots    func() *x509.CertPool
	Registry Registry
	Clock    func() time.Time
	// Sessions has the sessions and second factors. If it is nil, the certificates of sessions are refused.
	Sessions *session.Store
	// Devices knows the device CAs. If it is nil, their certificates are refused.
	Devices DeviceIssuer
}

// Authenticator verifies client certificates. It is safe for concurrent use.
type Authenticator struct {
	cfg       Config
	forwarded forwardedCache
}

// DeviceIssuer knows the certificates of the device CAs. It becomes the [access.Caller.Proof] of their holders.
type DeviceIssuer interface {
	// Recognize reports whether a device CA has issued the certificate to the device, and whether that certificate was revoked.
	Recognize(ctx context.Context, device identity.Principal, leaf *x509.Certificate) (issued, revoked bool, err error)
	// NoteContact is called for each request of any device.
	NoteContact(device identity.Principal)
}

// New returns an authenticator.
func New(cfg Config) *Authenticator { return &Authenticator{cfg: cfg} }

const method = "mtls"

// Method implements access.Authenticator.
func (a *Authenticator) Method() string { return method }

// Proves implements access.Authenticator.
func (a *Authenticator) Proves() access.CallerKind { return access.Registered }

// Connection is a caller's proof of identity: the client certificate from the TLS handshake.
type Connection struct {
	state    func() tls.ConnectionState
	verified atomic.Pointer[verifiedCertificate]
}

// NewConnection returns a Connection that reads the client certificate by calling state after the handshake.
func NewConnection(state func() tls.ConnectionState) *Connection { return &Connection{state: state} }

// Method implements access.Evidence.
func (c *Connection) Method() string { return method }

// Verified implements access.Evidence.
func (c *Connection) Verified() bool { return c.verified.Load() != nil }

type connectionContextKey struct{}

// ConnContext makes a TLS connection's client certificate available in the context of its requests. Use it as [http.Server.ConnContext].
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	if secure, ok := conn.(*tls.Conn); ok {
		return context.WithValue(ctx, connectionContextKey{}, NewConnection(secure.ConnectionState))
	}
	return ctx
}

// FromRequest returns the [Connection] that ConnContext added to a request's context, or nil.
func FromRequest(r *http.Request) access.Evidence {
	if connection, ok := r.Context().Value(connectionContextKey{}).(*Connection); ok {
		return connection
	}
	return nil
}

// Authenticate implements access.Authenticator. It refuses a certificate with one of this package's errors, or with [session.ErrEnded].
func (a *Authenticator) Authenticate(ctx context.Context, evidence access.Evidence) (access.Caller, error) {
	switch presented := evidence.(type) {
	case forwarded:
		return a.authenticateForwarded(ctx, presented)
	case *Connection:
		caller, err := a.authenticate(ctx, presented, a.cfg.Clock())
		if caller.SignIn.IsThroughEndpoint() {
			return access.Caller{}, session.ErrEnded
		}
		return caller, err
	}
	return access.Caller{}, ErrNoCertificate
}

// authenticate demands a certificate that is valid at the time now.
func (a *Authenticator) authenticate(ctx context.Context, connection *Connection, now time.Time) (access.Caller, error) {
	found := connection.verified.Load()
	if found == nil {
		var err error
		if found, err = a.verify(ctx, connection.state(), now); err != nil {
			return access.Caller{}, err
		}
		connection.verified.Store(found)
	}
	if err := found.checkValidityPeriod(now); err != nil {
		return access.Caller{}, err
	}
	if roots := a.cfg.Roots(); roots != found.roots.Load() && found.deviceIssuer == nil {
		// The caller may have a renewed certificate for its next connection. Clients take ErrUnknownAuthority for a revocation.
		if found.checkChain(roots, now) != nil {
			return access.Caller{}, fmt.Errorf("%w: its authority was dropped", ErrExpired)
		}
	}
	if found.session != nil {
		return a.authenticateSession(ctx, found)
	}
	known, _ := a.cfg.Registry.Lookup(found.principal)
	registered := known.HasKey(found.key)
	switch {
	case known.State == registry.Disabled && registered:
		return access.Caller{}, ErrDisabled
	case known.State != registry.Enabled: // also true for an unknown identity, which has no state
		return access.Caller{}, ErrUnknownIdentity
	case !registered:
		return access.Caller{}, ErrWrongKey
	}
	if found.principal.Kind == identity.Device && a.cfg.Devices != nil {
		a.cfg.Devices.NoteContact(found.principal)
	}
	signIn := identity.SignIn{Method: identity.MethodCertificate}
	if found.principal.Kind == identity.Operator && a.cfg.Sessions != nil { // only people have second factors
		var err error
		if signIn, err = a.cfg.Sessions.FindForRegisteredKey(ctx, &found.cache, found.principal, found.key, known.Epoch); err != nil {
			return access.Caller{}, err
		}
	}
	return access.Caller{Identity: known, Method: method, Certificate: found.leaf, CertificateHash: found.hash, SignIn: signIn, Proof: found.deviceIssuer}, nil
}
