package rpc

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/access"
	"warder/daemon/device"
	"warder/daemon/identity"
	"warder/daemon/policy"
	"warder/daemon/token"
)

// targetResolver finds the resource that a request acts on, for authorization: see [access.Operation].
type targetResolver = func(ctx context.Context, caller access.Caller, message any) (access.Target, error)

// These interfaces match the generated protobuf messages by the getters of their fields.
type messageWithNamespace interface{ GetNamespace() string }

type namedMessage interface {
	messageWithNamespace
	GetName() string
}

type messageWithGroups interface{ GetGroups() []string }

type messageWithPrincipal interface{ GetPrincipal() *warderv1.Principal }

func clusterTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Cluster, Namespace: systemNamespace()}}, nil
}

func auditLogTarget(context.Context, access.Caller, any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Audit, Namespace: systemNamespace()}}, nil
}

func namespaceTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	name, err := identity.ParseName(message.(messageWithNamespace).GetNamespace())
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: name}}, err
}

func ownNamespaceTarget(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: caller.Principal.Namespace}}, nil
}

func targetByName(kind policy.ResourceType) targetResolver {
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

// targetByCaller returns a resolver whose target has the given type and the caller's namespace and name.
func targetByCaller(kind policy.ResourceType) targetResolver {
	return func(_ context.Context, caller access.Caller, _ any) (access.Target, error) {
		return access.Target{Resource: policy.Resource{Type: kind, Namespace: caller.Principal.Namespace, Name: caller.Principal.Name}}, nil
	}
}

func identityTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	principal, err := toPrincipal(message.(messageWithPrincipal).GetPrincipal())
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
	groups, err := toNames(message.(messageWithGroups).GetGroups())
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

// enrolmentTarget resolves a request for a new device's enrolment token, which sets the device's groups.
func enrolmentTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := namedResource(policy.Device, message.(namedMessage))
	if err != nil {
		return access.Target{}, err
	}
	groups, err := toNames(message.(messageWithGroups).GetGroups())
	device := identity.Principal{Kind: identity.Device, Namespace: resource.Namespace, Name: resource.Name}
	return access.Target{Resource: resource, Control: &access.IdentityControl{Identity: device, Groups: groups, SetsGroups: true}}, err
}

// policyTestTarget resolves a policy test to the namespace of the tested resource. The tested principal must be in the caller's
// namespace, because the result reveals the principal's groups.
func policyTestTarget(_ context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.TestPolicyRequest)
	about, err := toPrincipal(request.GetPrincipal())
	if err != nil {
		return access.Target{}, err
	}
	if about.Namespace != caller.Principal.Namespace && caller.Principal.Namespace != systemNamespace() {
		return access.Target{}, access.ErrForeign
	}
	text := request.GetResource().GetNamespace()
	if text == "" {
		text = policy.System
	}
	name, err := identity.ParseName(text)
	return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: name}}, err
}

func issueTokenTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := targetByCaller(policy.Token)(ctx, caller, message)
	if caller.Scope != nil {
		found.MayKnowError = func(access.Caller) bool { return true }
		return found, errChained
	}
	request := message.(*warderv1.IssueTokenRequest)
	found.Context = map[string]any{"bound": true, "ttl": request.GetTtl().GetSeconds()}
	return found, err
}

// inspectTokenTarget resolves a request to inspect a token. The caller must own the token or be an operator of the token's namespace.
func (s *Server) inspectTokenTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	found, err := targetByCaller(policy.Token)(ctx, caller, message)
	claims, invalid := s.Tokens.Parse(message.(*warderv1.InspectTokenRequest).GetToken())
	if invalid == nil && !claims.ManagedBy(caller.Principal) {
		err = access.ErrDenied
	}
	found.Object = parsedToken{claims, invalid} // the handler returns any parse error, but only to an authorized caller
	return found, err
}

type parsedToken struct {
	claims  token.Claims
	invalid error
}

func createKeyTarget(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.CreateKeyRequest)
	resource, err := namedResource(policy.Key, request)
	if err != nil {
		return access.Target{}, err
	}
	owner, err := toPrincipal(request.GetOwner())
	if err != nil {
		return access.Target{}, err
	}
	spec, err := toKeySpec(request, owner)
	return access.Target{Resource: resource, Object: spec, Context: keyPolicyContext(spec)}, err
}

func keyPolicyContext(spec device.Spec) map[string]any {
	return map[string]any{"purpose": string(spec.Purpose), "custody": string(spec.Custody), "algorithm": string(spec.Algorithm)}
}

// storedKeyTarget returns the authorization target of an existing key. It loads the key, because policies can test its purpose, custody and algorithm.
func (s *Server) storedKeyTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	resource, err := namedResource(policy.Key, message.(namedMessage))
	if err != nil {
		return access.Target{}, err
	}
	key, err := s.Keys.Get(ctx, resource.Namespace, resource.Name)
	if err != nil {
		return access.Target{Resource: resource}, fmt.Errorf("key %s/%s: %w", resource.Namespace, resource.Name, err)
	}
	return access.Target{Resource: resource, Object: key, Context: keyPolicyContext(key.Spec)}, nil
}
