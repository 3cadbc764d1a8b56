package daemon

import (
	"context"
	"crypto/rand"
	"fmt"

	"warder/api/verify"
	"warder/daemon/access"
	"warder/daemon/audit"
	"warder/daemon/identity"
	"warder/daemon/pki"
	"warder/daemon/policy"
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
	_, err := m.audit.Append(ctx, audit.Record{
		Time: m.program.Clock(), RequestID: rand.Text(), Principal: fmt.Sprintf("%s:%s/%s", identity.Node, policy.System, m.cfg.Node), Authn: "none",
		Method: "automatic/" + method, Action: string(action), Decision: verify.Allow,
		Resource: verify.Resource{Type: access.ResourceTypeName(policy.Cluster), Namespace: policy.System},
	})
	if err != nil {
		return fmt.Errorf("write the audit record of %s: %w", method, err)
	}
	return nil
}
