package authorization

import (
	"context"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// TokenParts issues tokens, and deletes those that have expired.
func TokenParts(n *feature.Node, unreached UnreachedFunc) feature.Parts {
	return feature.Parts{
		Name:     "tokens",
		Services: []*rpc.Service{NewTokenService(n.Tokens, n.Identities, unreached)},
		Loops:    []func(context.Context) error{n.Tokens.Run},
		Jobs: []feature.Job{
			{Every: token.SweepInterval, When: n.Current, Run: func(ctx context.Context) error { n.Tokens.Sweep(ctx); return nil }},
		},
		Attention: attention.Sources{clockJumpSource(n)},
	}
}
