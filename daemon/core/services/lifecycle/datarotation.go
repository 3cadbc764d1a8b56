package lifecycle

import (
	"context"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/lifecycle/erasure"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// judgeSkippedBackup counts skipping a backup as loosening, like switching the schedule off.
func judgeSkippedBackup(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if !change.Message.(*warderv1.RotateDataRequest).GetSkipBackup() {
		return nil
	}
	change.AddQuoting("", effect.Loosens("makes every moment between the last backup and the next one unrestorable"))
	return nil
}

func (s clusterService) RotateData(ctx context.Context, request *warderv1.RotateDataRequest) (*warderv1.RotateDataResponse, error) {
	if _, err := s.keeper.StartDataRotation(ctx, request.GetSkipBackup(), request.GetPinChangedFor()...); err != nil {
		return nil, err
	}
	status, err := s.rotationWithErasure(ctx)
	return &warderv1.RotateDataResponse{Rotation: status}, err
}

// rotationWithErasure returns the last rotation. After a data rotation, it asks the members what they have yet to erase.
func (s clusterService) rotationWithErasure(ctx context.Context) (*warderv1.RotationStatus, error) {
	status, err := s.rotationStatus(ctx)
	if status.GetKind() != warderv1.RotationKind_ROTATION_KIND_DATA || status.GetPhase() != warderv1.RotationPhase_ROTATION_PHASE_DONE {
		return status, err
	}
	pending, err := erasure.Pending(ctx, s.db, s.cluster)
	if err != nil {
		return nil, err
	}
	for _, remainder := range pending {
		status.Warnings = append(status.Warnings, remainder.Warning())
		if remainder.Node != "" && !slices.Contains(status.UnerasedNodes, remainder.Node) {
			status.UnerasedNodes = append(status.UnerasedNodes, remainder.Node)
		}
	}
	gap, err := kvread.View(ctx, s.db, backup.ErasureGap)
	if gap.Problem != "" {
		status.Warnings = append(status.Warnings, gap.Warning())
	}
	return status, err
}
