package rpc

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/admission"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
)

// TargetResolver finds the resource that a request acts on, for authorization: see [access.Operation].
type TargetResolver = func(ctx context.Context, caller access.Caller, message any) (access.Target, error)

// These interfaces match the generated protobuf messages by the getters of their fields.
type messageWithNamespace interface{ GetNamespace() string }

type namedMessage interface {
	messageWithNamespace
	GetName() string
}

type messageWithGroups interface{ GetGroups() []string }

type messageWithPrincipal interface{ GetPrincipal() *warderv1.Principal }

// ClusterTarget resolves a request to the whole cluster.
func ClusterTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: clusterResource()}, nil
}

func clusterResource() policy.Resource {
	return policy.Resource{Type: policy.Cluster, Namespace: systemNamespace()}
}

func auditLogTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Audit, Namespace: systemNamespace()}}, nil
}

// NamespaceTarget resolves a request to the namespace in its field namespace.
func NamespaceTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	name, err := identity.ParseName(message.(messageWithNamespace).GetNamespace())
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: name}}, err
}

func ownNamespaceTarget(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: caller.Principal.Namespace}}, nil
}

// TargetByName returns a resolver whose target has the given type, and the request's fields namespace and name.
func TargetByName(kind policy.ResourceType) TargetResolver {
	return func(_ context.Context, _ access.Caller, message any) (access.Target, error) {
		resource, err := namedResource(kind, message.(namedMessage))
		return access.Target{Resource: resource}, err
	}
}

func namedResource(kind policy.ResourceType, message namedMessage) (policy.Resource, error) {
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
		return access.Target{Resource: policy.Resource{Type: kind, Namespace: caller.Principal.Namespace, Name: caller.Principal.Name}}, nil
	}
}

func identityTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	principal, err := ToPrincipal(message.(messageWithPrincipal).GetPrincipal())
	resource := policy.Resource{Type: policy.Identity, Namespace: principal.Namespace, Name: principal.Name}
	return access.Target{Resource: resource, Object: principal}, err
}

func identityTargetWithKind(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := identityTarget(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	found.Context = map[string]any{"kind": found.Object.(identity.Principal).Kind.String()}
	return found, nil
}

// identityTargetWithGroups resolves a request that sets an identity's groups.
func identityTargetWithGroups(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := identityTargetWithKind(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	groups, err := ToNames(message.(messageWithGroups).GetGroups())
	found.Control = &access.IdentityControl{Identity: found.Object.(identity.Principal), Groups: groups, SetsGroups: true}
	return found, err
}

// existingIdentityTarget resolves a request that acts on a registered identity without changing its groups.
func existingIdentityTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := identityTargetWithKind(ctx, caller, message)
	if err != nil {
		return access.Target{}, err
	}
	found.Control = &access.IdentityControl{Identity: found.Object.(identity.Principal)}
	return found, nil
}

// singleUseTokenReader returns a function that reads the single-use token of a device or node from a request.
func singleUseTokenReader(kind identity.Kind) func(message any) access.Evidence {
	return func(message any) access.Evidence {
		return admission.Evidence{Token: message.(interface{ GetToken() string }).GetToken(), Kind: kind}
	}
}

// systemNamespace is the namespace of everything that belongs to the whole cluster.
func systemNamespace() identity.Name { return identity.MustName(policy.System) }
