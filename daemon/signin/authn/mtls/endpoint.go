package mtls

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/cache"
	"warder/daemon/signin/session"
)

// SessionHeader has the certificate of a session in base64. The request then runs in that session, if the connection belongs to the
// endpoint through which the session began. So thousands of sessions share one connection, and none has a bearer token.
const SessionHeader = "Warder-Session"

// maxForwarded is how many verified certificates one generation of the cache has.
const maxForwarded = 4096

// forwarded is the evidence of a request that an endpoint makes for a session.
type forwarded struct {
	*Connection
	header []string
}

// FromRPC is [FromRequest] for a request that may have the [SessionHeader].
func FromRPC(r *http.Request) access.Evidence {
	evidence := FromRequest(r)
	if connection, ok := evidence.(*Connection); ok && r.Header[SessionHeader] != nil {
		return forwarded{connection, r.Header[SessionHeader]}
	}
	return evidence
}

// forwardedCache keeps a session's certificate as a connection keeps its own, so that it is verified once.
type forwardedCache struct {
	mu       sync.Mutex
	byHeader cache.Generations[string, *Connection]
}

func (c *forwardedCache) get(header string) (*Connection, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byHeader.Get(header)
}

func (c *forwardedCache) put(header string, session *Connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byHeader.Put(header, session, maxForwarded)
}

// parseSessionHeader returns a connection without a certificate if the header has none.
func parseSessionHeader(header string) *Connection {
	var state tls.ConnectionState
	if der, err := base64.StdEncoding.DecodeString(header); err == nil {
		state.PeerCertificates, _ = x509.ParseCertificates(der) // nil after an error
	}
	return NewConnection(func() tls.ConnectionState { return state })
}

// timeOfCheck returns the time at which a forwarded certificate must be valid. Renewals extend its session beyond its own expiry, so
// only the session's record decides whether it has expired. Its authority must still be trusted.
func timeOfCheck(session *Connection, now time.Time) time.Time {
	if chain := session.state().PeerCertificates; len(chain) > 0 && now.After(chain[0].NotAfter) {
		return chain[0].NotAfter
	}
	return now
}

func (a *Authenticator) authenticateForwarded(ctx context.Context, presented forwarded) (access.Caller, error) {
	endpoint, err := a.Authenticate(ctx, presented.Connection)
	if err != nil {
		return access.Caller{}, err
	}
	if len(presented.header) != 1 {
		return access.Caller{}, access.ErrSessionOfEndpoint
	}
	header := presented.header[0]
	session, isCached := a.forwarded.get(header)
	if !isCached {
		session = parseSessionHeader(header)
	}
	caller, err := a.authenticate(ctx, session, timeOfCheck(session, a.cfg.Clock()))
	if !isCached && session.Verified() {
		a.forwarded.put(header, session)
	}
	switch {
	case err != nil && !isRefusal(err):
		return access.Caller{}, err
	case err != nil, caller.SignIn.Endpoint != endpoint.Principal, caller.SignIn.EndpointEpoch != endpoint.Epoch:
		return access.Caller{}, access.ErrSessionOfEndpoint
	}
	caller.EndpointSignIn = endpoint.SignIn.Source(endpoint.SignIn.Time)
	return caller, nil
}

// isRefusal reports whether an error is about the certificate, and not about the node.
func isRefusal(err error) bool {
	refusals := []error{
		ErrNoCertificate, ErrExpired, ErrUnknownAuthority, ErrMalformed, ErrUnknownIdentity, ErrDisabled, ErrWrongKey, session.ErrEnded,
	}
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}
