package mtls

import (
	"context"
	"errors"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/signin/session"
)

// authenticateSession authenticates the certificate of a session. Another node may have issued it a moment ago. So this node catches up
// with the cluster before it refuses the certificate, but only once for each connection.
func (a *Authenticator) authenticateSession(ctx context.Context, found *verifiedCertificate) (access.Caller, error) {
	if a.cfg.Sessions == nil {
		return access.Caller{}, session.ErrEnded
	}
	caughtUp := found.caughtUp.Load() // read first, because a parallel request may catch up during the lookup
	caller, err := a.findSession(ctx, found)
	if !caughtUp && errors.Is(err, session.ErrEnded) {
		if a.cfg.Sessions.CatchUp(ctx) != nil {
			return access.Caller{}, access.ErrStale // without details, because the caller is not authenticated
		}
		found.caughtUp.Store(true)
		caller, err = a.findSession(ctx, found)
	}
	// An agent takes an ended session for an outage while it cannot sign in, so it would keep its values.
	if errors.Is(err, session.ErrEnded) && found.principal.Kind != identity.Operator {
		if known, _ := a.cfg.Registry.Lookup(found.principal); known.State == registry.Disabled {
			return access.Caller{}, ErrDisabled
		}
	}
	return caller, err
}

func (a *Authenticator) findSession(ctx context.Context, found *verifiedCertificate) (access.Caller, error) {
	stored, err := a.cfg.Sessions.Find(ctx, &found.cache, found.principal, found.key, found.session.ID)
	if err != nil {
		return access.Caller{}, err
	}
	known, _ := a.cfg.Registry.Lookup(found.principal)
	if known.State != registry.Enabled || known.Epoch != stored.Epoch {
		return access.Caller{}, session.ErrEnded
	}
	caller := access.Caller{Identity: known, Method: method, Certificate: found.leaf, CertificateHash: found.hash, SignIn: stored.SignIn}
	if stored.SignIn.IsThroughEndpoint() {
		if a.cfg.Clock().After(stored.Ends) {
			return access.Caller{}, session.ErrEnded
		}
		// Tokens and other things that a caller gets end with its certificate, so the caller's copy has the end that renewals have set.
		caller.Certificate = new(*found.leaf)
		caller.Certificate.NotAfter = stored.Ends
	}
	return caller, nil
}
