package rpc

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// The functions in this file describe the request that a handler serves. They panic if ctx is not a handler's context.

// AuthorizedResource returns the name of the resource that the request may use.
func AuthorizedResource(ctx context.Context) policy.Resource { return GrantOf(ctx).Resource() }

// AuthorizedObject returns the value, such as a key or principal, that was parsed or loaded to authorize the request.
func AuthorizedObject[T any](ctx context.Context) T { return GrantOf(ctx).Object().(T) }

// CallerOf returns who sent the request.
func CallerOf(ctx context.Context) access.Caller { return GrantOf(ctx).Caller() }

// CallerAsTokenCreator returns the caller as the creator of a single-use token.
func CallerAsTokenCreator(ctx context.Context) identity.Creator {
	caller := CallerOf(ctx)
	return identity.Creator{Principal: caller.Principal, Epoch: caller.Epoch}
}

// Release frees the request's concurrency slot. Call it before waiting for something slow, such as another host.
func Release(ctx context.Context) { GrantOf(ctx).Release() }

// Permits reports whether the caller may also do something else. Use it to decide what a response shows. It writes no audit record.
func Permits(ctx context.Context, action policy.Action, resource policy.Resource) bool {
	return PipelineOf(ctx).Permits(CallerOf(ctx), action, resource)
}

// GrantOf returns the request's permission.
func GrantOf(ctx context.Context) *access.Grant { return callFromContext(ctx).grant }

// RequestOf returns the request with its caller's address and proof of identity.
func RequestOf(ctx context.Context) *access.Request { return &callFromContext(ctx).request }

// HeaderOf returns the value of one of the request's headers, or "".
func HeaderOf(ctx context.Context, name string) string { return callFromContext(ctx).header.Get(name) }

// SetResponseHeader sets a header of the response. Call it before the handler returns.
func SetResponseHeader(ctx context.Context, name, value string) {
	callFromContext(ctx).responseHeader.Set(name, value)
}

// PipelineOf returns the pipeline that has authorized the request.
func PipelineOf(ctx context.Context) *access.Pipeline { return callFromContext(ctx).server.Access }

// IsLocalCall reports whether ctx belongs to an authorized request on the node's local socket. It accepts any context.
func IsLocalCall(ctx context.Context) bool {
	call, isCall := ctx.Value(callContextKey{}).(*callState)
	return isCall && call.grant != nil && new(call.grant.Caller()).Local()
}
