package lifecycle

import (
	"context"
	"strconv"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/services/authorization"
	"warder/keystore/kv"
)

func judgeRotateAuthority(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if change.Message.(*warderv1.RotateAuthorityRequest).GetConfirmKept() {
		change.AddQuoting("", effect.Loosens("trusts an authority that an intruder may have made").AsTyped())
	}
	return nil
}

func (s clusterService) RotateAuthority(
	ctx context.Context, request *warderv1.RotateAuthorityRequest,
) (*warderv1.RotateAuthorityResponse, error) {
	start := s.authority.StartRotation
	if request.GetConfirmKept() {
		start = s.authority.ConfirmKept
	}
	if err := start(ctx, s.identities); err != nil {
		return nil, err
	}
	status, err := s.authorityRotationStatus(ctx)
	return &warderv1.RotateAuthorityResponse{Rotation: status}, kv.WrapPostCommitReadError(err)
}

func (s clusterService) DropOldAuthority(ctx context.Context, _ *warderv1.DropOldAuthorityRequest) (*warderv1.DropOldAuthorityResponse, error) {
	if err := s.authority.DropOld(ctx, rpc.CallerOf(ctx).Certificate); err != nil {
		return nil, err
	}
	status, err := s.authorityRotationStatus(ctx)
	return &warderv1.DropOldAuthorityResponse{Rotation: status}, kv.WrapPostCommitReadError(err)
}

// authorityRotationStatus returns the last rotation of the CA. It names only identities that the caller may list.
func (s clusterService) authorityRotationStatus(ctx context.Context) (*warderv1.RotationStatus, error) {
	rotation, err := s.authority.RotationStatus(ctx, s.identities)
	if err != nil {
		return nil, err
	}
	status := &warderv1.RotationStatus{
		Id: strconv.FormatUint(rotation.Generation, 10), Kind: warderv1.RotationKind_ROTATION_KIND_AUTHORITY,
		StartedAt: rpc.Timestamp(rotation.Started), UpdatedAt: rpc.Timestamp(rotation.Updated), WaitingFor: rotation.Nodes,
		Done: uint64(rotation.Total - len(rotation.Nodes) - len(rotation.Callers)), Total: uint64(rotation.Total),
	}
	switch rotation.Phase {
	case pki.PhaseNodes:
		status.Phase, status.Detail = warderv1.RotationPhase_ROTATION_PHASE_CONFIRMING, "the nodes renew their certificates"
	case pki.PhaseCallers:
		status.Phase, status.Detail = warderv1.RotationPhase_ROTATION_PHASE_RENEWING, "the old authority stays trusted until "+rotation.DropAfter.Format(time.RFC3339)
	case pki.PhaseDrop:
		status.Phase, status.Detail = warderv1.RotationPhase_ROTATION_PHASE_DROPPING, "the nodes stop trusting the old authority"
	case pki.PhaseDone:
		status.Phase = warderv1.RotationPhase_ROTATION_PHASE_DONE
	}
	mayList := authorization.IdentityListFilter(rpc.PipelineOf(ctx), rpc.CallerOf(ctx))
	for _, caller := range rotation.Callers {
		if len(status.WaitingIdentities) < rpc.MaxNotices && mayList(caller.Namespace) {
			status.WaitingIdentities = append(status.WaitingIdentities, rpc.FromPrincipal(caller))
		} else {
			status.MoreWaitingIdentities++
		}
	}
	return status, nil
}
