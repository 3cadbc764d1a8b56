package rpc

import (
	"context"

	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
)

// Sees is [access.Caller.Sees] for the caller of a request. ctx is a handler's context.
func Sees(ctx context.Context, namespace identity.Name) bool {
	return new(CallerOf(ctx)).Sees(namespace)
}

// SeesAll reports whether a response may tell its caller about every namespace.
func SeesAll(ctx context.Context) bool { return Sees(ctx, policy.SystemNamespace()) }
