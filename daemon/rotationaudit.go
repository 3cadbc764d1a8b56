package daemon

import (
	"context"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// auditAuthorityPhase records the phases of a rotation that change which CAs the cluster trusts.
func (m *member) auditAuthorityPhase(ctx context.Context, phase pki.Phase) error {
	switch phase {
	case pki.PhaseNodes:
		return m.shared.AuditOwnStep(ctx, clusterStep("RotateAuthority", policy.ClusterRotateAuthority))
	case pki.PhaseDrop:
		return m.shared.AuditOwnStep(ctx, clusterStep("DropOldAuthority", policy.ClusterRotateAuthority))
	case pki.PhaseCallers, pki.PhaseDone:
	}
	return nil
}

func (m *member) auditDataKeyRotation(ctx context.Context) error {
	return m.shared.AuditOwnStep(ctx, clusterStep("RotateData", policy.ClusterRotateData))
}

// clusterStep describes a step that a node is about to take by itself. method is what an operator would call for the same step.
func clusterStep(method string, action policy.Action) feature.OwnStep {
	return feature.OwnStep{Name: method, Action: action, Resource: rpc.ClusterResource()}
}
