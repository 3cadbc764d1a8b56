package access

import (
	"context"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// This file has the rules for an endpoint: a workload that signs other workloads in, and makes the requests of their sessions.

// Errors of the requests that an endpoint makes.
var (
	// ErrSessionOfEndpoint has a reason of its own, so that the endpoint can tell it from the end of its own session or certificate.
	ErrSessionOfEndpoint = problem.Public(problem.TokenRevoked, "the session in the header Warder-Session has ended")
	ErrNoEndpoint        = problem.Public(problem.PermissionDenied, "only a workload with a client certificate can be an endpoint")
)

// CanBeEndpoint reports whether the caller may sign others in, and use their sessions.
func (c *Caller) CanBeEndpoint() bool {
	if c.Principal.Kind != identity.Workload || c.SignIn.IsThroughEndpoint() {
		return false
	}
	return c.Certificate != nil && c.Scope == nil
}

// authenticateThroughEndpoint verifies the certificate of the connection, and then the proof in the message. The attempts count for the
// endpoint and not for its address, because all its clients share that.
func (p *Pipeline) authenticateThroughEndpoint(ctx context.Context, g *Grant) error {
	sender := &Grant{pipeline: p, operation: &Operation{Callers: Registered}, request: g.request}
	g.evidenceChecked = true
	if err := p.authenticate(ctx, sender); err != nil {
		return err
	}
	endpoint := sender.caller
	if !endpoint.CanBeEndpoint() {
		g.caller = endpoint
		return ErrNoEndpoint
	}
	if err := p.Limiter.Allow(endpoint.Principal, g.operation.Limit); err != nil {
		return err
	}
	if err := p.identifyCaller(ctx, g, g.operation.EvidenceInMessage(g.request.Message)); err != nil {
		return err // it is only counted, so that an endpoint's strangers cannot fill the audit log
	}
	g.caller.SignIn.Endpoint, g.caller.SignIn.EndpointEpoch = endpoint.Principal, endpoint.Epoch
	return nil
}
