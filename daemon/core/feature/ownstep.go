package feature

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	"warder/api/verify"
	"warder/daemon/core/access"
	"warder/daemon/core/audit"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
)

// OwnStep is something that a node does without a caller's request.
type OwnStep struct {
	Name     string        // the record's method is "automatic/" and this name
	ID       string        // the record's request ID; by default a random one
	Action   policy.Action // that an operator would need for the same step, if there is one
	Resource policy.Resource
	Facts    map[string]any // by the names that [access.AuditAttributeKinds] lists
}

// AuditOwnStep writes the audit record of a step, with the node as its principal.
func (n *Node) AuditOwnStep(ctx context.Context, step OwnStep) error {
	inputs, err := verify.Inputs(step.Facts)
	if err == nil {
		_, err = n.Audit.Append(ctx, audit.Record{
			Time: n.Clock(), RequestID: cmp.Or(step.ID, rand.Text()), Principal: fmt.Sprintf("%s:%s/%s", identity.Node, policy.System, n.Self.Node), Authn: "none",
			Method: "automatic/" + step.Name, Action: string(step.Action), Decision: verify.Allow, Inputs: inputs,
			Resource: verify.Resource{Type: access.ResourceTypeName(step.Resource.Type), Namespace: step.Resource.Namespace.String(), Name: step.Resource.Name.String()},
		})
	}
	if err != nil {
		return fmt.Errorf("write the audit record of %s: %w", step.Name, err)
	}
	return nil
}
