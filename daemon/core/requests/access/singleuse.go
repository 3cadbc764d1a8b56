package access

import (
	"context"

	"warder/daemon/core/requests/ratelimit"
)

// SingleUseAuthenticator is an authentication method whose evidence is valid for only one request.
type SingleUseAuthenticator interface {
	Authenticator
	// Consume uses up evidence that Authenticate has accepted. It returns an error if another request in the cluster has used it.
	Consume(ctx context.Context, evidence Evidence) error
}

// singleUseMethod returns the authentication method of single-use evidence, and nil for any other evidence.
func (p *Pipeline) singleUseMethod(evidence Evidence) SingleUseAuthenticator {
	if evidence == nil {
		return nil
	}
	method, _ := p.methods[evidence.Method()].(SingleUseAuthenticator)
	return method
}

// consumeEvidence uses up single-use evidence. It runs before validation and authorization, so a refused request uses up its evidence too.
// Otherwise an attacker could replay that evidence with another message.
func (p *Pipeline) consumeEvidence(ctx context.Context, g *Grant) error {
	method := p.singleUseMethod(g.request.Evidence)
	if method == nil || g.caller.kind != Registered {
		return nil
	}
	if g.operation.Limit == ratelimit.Read { // consuming is a write
		if err := p.Limiter.Allow(g.caller.Principal, ratelimit.Write); err != nil {
			return err
		}
	}
	return method.Consume(ctx, g.request.Evidence)
}
