package rpc

import (
	"context"

	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
)

// The functions in this file describe the request that a handler serves. They panic if ctx is not a handler's context.

// AuthorizedResource returns the name of the resource that the request may use.
func AuthorizedResource(ctx context.Context) policy.Resource {
	return callFromContext(ctx).grant.Resource()
}

// AuthorizedObject returns the value, such as a key or principal, that was parsed or loaded to authorize the request.
func AuthorizedObject[T any](ctx context.Context) T { return callFromContext(ctx).grant.Object().(T) }

// CallerOf returns who sent the request.
func CallerOf(ctx context.Context) access.Caller { return callFromContext(ctx).grant.Caller() }

// callerAsTokenCreator returns the caller as the creator of a single-use token.
func callerAsTokenCreator(ctx context.Context) identity.Creator {
	caller := CallerOf(ctx)
	return identity.Creator{Principal: caller.Principal, Epoch: caller.Epoch}
}

// ApprovalOf returns the hash under which others have approved the request, or "".
func ApprovalOf(ctx context.Context) string { return callFromContext(ctx).grant.Approval() }

// Release frees the request's concurrency slot. Call it before waiting for something slow, such as another host.
func Release(ctx context.Context) { callFromContext(ctx).grant.Release() }

// Permits reports whether the caller may also do something else. Use it to decide what a response shows. It writes no audit record.
func Permits(ctx context.Context, action policy.Action, resource policy.Resource) bool {
	return pipelineOf(ctx).Permits(CallerOf(ctx), action, resource)
}

func pipelineOf(ctx context.Context) *access.Pipeline { return callFromContext(ctx).pipeline }
