package feature

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// OwnStep is something that a node does without a caller's request.
type OwnStep struct {
	Name     string        // the record's method is "automatic/" and this name
	ID       string        // the record's request ID; by default a random one
	Action   policy.Action // that an operator would need for the same step, if there is one
	Resource policy.Resource
	Facts    map[string]any // by the names that [access.AuditAttributeKinds] lists
}

// Record returns the audit record of a step, with the node as its principal.
func (s OwnStep) Record(node string, now time.Time) (audit.Record, error) {
	inputs, err := verify.Inputs(s.Facts)
	return audit.Record{
		Time: now, RequestID: cmp.Or(s.ID, rand.Text()), Principal: fmt.Sprintf("%s:%s/%s", identity.Node, policy.System, node), Authn: "none",
		Method: "automatic/" + s.Name, Action: string(s.Action), Decision: verify.Allow, Inputs: inputs,
		Resource: verify.Resource{Type: access.ResourceTypeName(s.Resource.Type), Namespace: s.Resource.Namespace.String(), Name: s.Resource.Name.String()},
	}, err
}

// AuditOwnStep writes the audit record of a step.
func (n *Node) AuditOwnStep(ctx context.Context, step OwnStep) error {
	record, err := step.Record(n.Self.Node, n.Clock())
	if err == nil {
		_, err = n.Audit.Append(ctx, record)
	}
	if err != nil {
		return fmt.Errorf("write the audit record of %s: %w", step.Name, err)
	}
	return nil
}
