package devices

import (
	"context"

	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

// This file keeps one right to devices from having the effect of another.

// judgeTokenProfile demands device.import for an enrolment token that chooses the device's profile, as only an import may.
func judgeTokenProfile(_ context.Context, tx *kv.Tx, change *access.Change) error {
	token := change.Target.Object.(invitation).token
	chooses, err := fleet.ChoosesProfile(tx, &token)
	if chooses {
		change.Needs = append(change.Needs, access.Permission{Action: deviceImport, Resource: policy.Resource{Type: policy.Namespace, Namespace: token.Device.Namespace}})
	}
	return err
}

// identityJudges make the RPCs of identities need all that resuming needs, where they would end a device's suspension.
func identityJudges() map[string]access.Judge {
	judge := func(_ context.Context, tx *kv.Tx, change *access.Change) error {
		p := change.Target.Object.(identity.Principal)
		if p.Kind != identity.Device {
			return nil
		}
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		standing, _ := fleet.StandingIn(tx, p.Namespace, p.Name) // a device can be revoked before it has an identity
		change.Replaces(standing)
		isSuspended, err := fleet.IsSuspended(tx, p)
		if isSuspended {
			change.Needs = append(change.Needs, permissionToResume(policy.Resource{Type: policy.Device, Namespace: p.Namespace, Name: p.Name}))
		}
		return err
	}
	return map[string]access.Judge{
		warderv1connect.IdentityServiceCreateIdentityProcedure: judge, warderv1connect.IdentityServiceEnableIdentityProcedure: judge,
		warderv1connect.IdentityServiceIssueCertificateProcedure: func(_ context.Context, tx *kv.Tx, change *access.Change) error {
			if p, _ := change.Target.Object.(identity.Principal); p.Kind != identity.Device {
				return nil
			}
			return product.Require(tx, product.Devices)
		},
	}
}

func permissionToResume(device policy.Resource) access.Permission {
	return access.Permission{Action: deviceSetState, Resource: device, Context: map[string]any{"state": string(fleet.Active)}}
}

// needResume makes a request that ends a device's suspension need all that resuming it does. The target's Object says whether it does.
func (s fleetService) needResume(ctx context.Context, target *access.Target) {
	device := fleet.Principal(target.Resource.Namespace, target.Resource.Name)
	if found, _ := s.devices.Get(ctx, device); found.State == fleet.Suspended { // the change reads the device again
		target.Object, target.Also, target.Control = true, new(permissionToResume(target.Resource)), &access.IdentityControl{Identity: device}
	}
}

func needsResume(ctx context.Context) bool {
	needs, _ := rpc.GrantOf(ctx).Object().(bool)
	return needs
}

// mayResume reports whether a request may end the device's suspension. A revocation must not wait, so it does that only if its caller
// could resume the device without any further step.
func mayResume(ctx context.Context, state fleet.State) bool {
	if state != fleet.Revoked {
		return needsResume(ctx)
	}
	caller, resume := rpc.CallerOf(ctx), permissionToResume(rpc.AuthorizedResource(ctx))
	asked := caller.PolicyRequest(resume.Action, resume.Resource, resume.Context)
	return rpc.PipelineOf(ctx).Policies.Current().Decide(asked).AllowsWith(asked.SignIn)
}
