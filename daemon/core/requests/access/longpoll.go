package access

import "context"

// Reauthenticate verifies the caller of a long poll again, with all changes that this node has applied.
func (g *Grant) Reauthenticate(ctx context.Context) error {
	if p := g.pipeline; p.cachesOutdated() {
		if err := p.reload(ctx); err != nil {
			return err
		}
	}
	return g.Reauthorize(ctx)
}

// WouldGrant reports whether the node would grant the caller a further request, without approvals. It writes no audit record.
func (g *Grant) WouldGrant(ctx context.Context, asked Permission) bool {
	other := Grant{
		pipeline: g.pipeline, operation: &Operation{Action: asked.Action}, request: g.request, caller: g.caller, running: true,
		target: Target{Resource: asked.Resource, Context: asked.Context},
	}
	return g.pipeline.authorize(ctx, &other) == nil
}
