package daemon

import (
	"context"
	"crypto/rand"
	"fmt"

	"warder/api/verify"
	"warder/daemon/core/access"
	"warder/daemon/core/audit"
	"warder/daemon/core/identity"
	"warder/daemon/core/pki"
	"warder/daemon/core/policy"
)

// auditAuthorityPhase records the phases of a rotation that change which CAs the cluster trusts.
func (m *member) auditAuthorityPhase(ctx context.Context, phase pki.Phase) error {
	switch phase {
	case pki.PhaseNodes:
		return m.auditAutomaticStep(ctx, "RotateAuthority", policy.ClusterRotateAuthority)
	case pki.PhaseDrop:
		return m.auditAutomaticStep(ctx, "DropOldAuthority", policy.ClusterRotateAuthority)
	case pki.PhaseCallers, pki.PhaseDone:
	}
	return nil
}

func (m *member) auditDataKeyRotation(ctx context.Context) error {
	return m.auditAutomaticStep(ctx, "RotateData", policy.ClusterRotateData)
}

// auditAutomaticStep records a step that this node is about to take by itself. method is what an operator would call for the same step.
func (m *member) auditAutomaticStep(ctx context.Context, method string, action policy.Action) error {
	if _, err := m.audit.Append(ctx, m.automaticStepRecord(method, action)); err != nil {
		return fmt.Errorf("write the audit record of %s: %w", method, err)
	}
	return nil
}

func (e *environment) automaticStepRecord(method string, action policy.Action) audit.Record {
	return audit.Record{
		Time: e.program.Clock(), RequestID: rand.Text(), Principal: fmt.Sprintf("%s:%s/%s", identity.Node, policy.System, e.cfg.Node), Authn: "none",
		Method: "automatic/" + method, Action: string(action), Decision: verify.Allow,
		Resource: verify.Resource{Type: access.ResourceTypeName(policy.Cluster), Namespace: policy.System},
	}
}
