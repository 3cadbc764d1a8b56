package rpc

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// TargetResolver finds the resource that a request acts on, for authorization: see [access.Operation].
type TargetResolver = func(ctx context.Context, caller access.Caller, message any) (access.Target, error)

// ClusterTarget resolves a request to the whole cluster.
func ClusterTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: ClusterResource()}, nil
}

// ClusterResource returns the resource that stands for the whole cluster.
func ClusterResource() policy.Resource {
	return policy.Resource{Type: policy.Cluster, Namespace: policy.SystemNamespace()}
}

// NamespaceTarget resolves a request to the namespace in its field namespace.
func NamespaceTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	name, err := identity.ParseName(message.(interface{ GetNamespace() string }).GetNamespace())
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: name}}, err
}

// OwnNamespaceTarget resolves a request to the caller's namespace.
func OwnNamespaceTarget(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: caller.Principal.Namespace}}, nil
}

// OperatorTarget is [OwnNamespaceTarget] for an open method that only operators may call.
func OperatorTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	if caller.Principal.Kind != identity.Operator {
		return access.Target{}, access.ErrDenied
	}
	return OwnNamespaceTarget(ctx, caller, message)
}

// TargetByName returns a resolver whose target has the given type, and the request's fields namespace and name.
func TargetByName(kind policy.ResourceType) TargetResolver {
	return func(_ context.Context, _ access.Caller, message any) (access.Target, error) {
		resource, err := NamedResource(kind, message)
		return access.Target{Resource: resource}, err
	}
}

// namedRequest is a request with the fields namespace and name.
type namedRequest interface {
	GetNamespace() string
	GetName() string
}

// NamedResource returns the resource with the given type, and a request's fields namespace and name.
func NamedResource(kind policy.ResourceType, request any) (policy.Resource, error) {
	message := request.(namedRequest)
	namespace, err := identity.ParseName(message.GetNamespace())
	if err != nil {
		return policy.Resource{}, err
	}
	name, err := identity.ParseName(message.GetName())
	return policy.Resource{Type: kind, Namespace: namespace, Name: name}, err
}

// TargetByCaller returns a resolver whose target has the given type and the caller's namespace and name.
func TargetByCaller(kind policy.ResourceType) TargetResolver {
	return func(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
		return access.Target{Resource: caller.OwnResource(kind)}, nil
	}
}

// IdentityTarget resolves a request to the identity in its field principal. The object is that principal.
func IdentityTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	principal, err := ToPrincipal(message.(interface{ GetPrincipal() *warderv1.Principal }).GetPrincipal())
	resource := policy.Resource{Type: policy.Identity, Namespace: principal.Namespace, Name: principal.Name}
	return access.Target{Resource: resource, Object: principal}, err
}

// IdentityTargetWithKind is [IdentityTarget], and lets policies test the kind of the identity.
func IdentityTargetWithKind(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := IdentityTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	found.Context = map[string]any{"kind": found.Object.(identity.Principal).Kind.String()}
	return found, nil
}

// ExistingIdentityTarget resolves a request that acts on a registered identity without changing its groups.
func ExistingIdentityTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := IdentityTargetWithKind(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	found.Control = &access.IdentityControl{Identity: found.Object.(identity.Principal)}
	return found, nil
}
