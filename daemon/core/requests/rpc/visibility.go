package rpc

import (
	"context"
	"slices"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// Sees is [access.Caller.Sees] for the caller of a request. ctx is a handler's context.
func Sees(ctx context.Context, namespace identity.Name) bool {
	return new(CallerOf(ctx)).Sees(namespace)
}

// SeesAll reports whether a response may tell its caller about every namespace.
func SeesAll(ctx context.Context) bool { return Sees(ctx, policy.SystemNamespace()) }

// OtherNamespaces returns the namespaces besides the request's in which the caller may perform an action, sorted. candidates returns those
// that have objects, in any order and with repetitions.
func OtherNamespaces(ctx context.Context, action policy.Action, candidates func(context.Context) ([]string, error)) ([]string, error) {
	if !SeesAll(ctx) {
		return nil, nil
	}
	names, err := candidates(ctx)
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		other := policy.Resource{Type: policy.Namespace, Namespace: identity.MustName(name)}
		return other.Namespace == AuthorizedResource(ctx).Namespace || !Permits(ctx, action, other)
	}), err
}

// ListsKeys reports whether a request that lists a namespace's credentials may show the keys of exchanges among them.
func ListsKeys(ctx context.Context) bool {
	caller := CallerOf(ctx)
	asked := caller.PolicyRequest(policy.CredentialRead, AuthorizedResource(ctx), nil)
	asked.IsAboutKey = true
	return !PipelineOf(ctx).Policies.Current().Decide(asked).Denied()
}
