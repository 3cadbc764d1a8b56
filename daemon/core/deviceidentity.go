package core

import (
	"context"

	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
)

// likeResume returns a resolver for a request that ends the suspension of a device, if its identity is one. What the policies demand or forbid
// for "warder device resume" then applies too. The request needs no permit for that, because identities are older than the inventory.
func likeResume(resolve rpc.TargetResolver) rpc.TargetResolver {
	return func(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
		target, err := resolve(ctx, caller, message)
		if err != nil || target.Object.(identity.Principal).Kind != identity.Device {
			return target, err
		}
		resume := access.Permission{Action: "device.set-state", Resource: target.Resource, Context: map[string]any{"state": "active"}}
		resume.Resource.Type = policy.Device
		if decision := rpc.PipelineOf(ctx).Policies.Current().Decide(caller.PolicyRequest(resume.Action, resume.Resource, resume.Context)); len(decision.Policies) > 0 {
			target.Also = &resume
		}
		return target, nil
	}
}
