package authorization

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
)

// callTestTarget also demands credential.read, because a refusal can show whether a secret exists.
func callTestTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.NamespaceTarget(ctx, caller, message)
	target.Also = &access.Permission{Action: policy.CredentialRead, Resource: target.Resource}
	return target, err
}

func (s policyService) TestCall(ctx context.Context, request *warderv1.TestCallRequest) (*warderv1.TestCallResponse, error) {
	name, err := identity.ParseName(request.GetName())
	if err != nil {
		return nil, err
	}
	who := identity.Principal{Kind: identity.Workload, Namespace: rpc.AuthorizedResource(ctx).Namespace, Name: name}
	known, isRegistered := s.identities.Lookup(who)
	if !isRegistered || known.State != registry.Enabled {
		return &warderv1.TestCallResponse{Reason: problem.Unauthenticated, Message: who.String() + " is disabled or not registered"}, nil
	}
	facts := request.GetSignIn()
	signIn := identity.SignIn{
		Method: facts.GetMethod(), Issuer: facts.GetIssuer(), Subject: facts.GetSubject(), Endpoint: rpc.CallerOf(ctx).Principal,
	}
	return rpc.DryRunAs(ctx, access.Caller{Identity: known, SignIn: signIn}, request.GetMethod(), request.GetRequest())
}
