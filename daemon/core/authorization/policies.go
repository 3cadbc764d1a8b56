package authorization

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/rpc"
)

// PolicyParts stores policies, explains changes, and rehearses plans. features returns the features of all products, once the node runs.
func PolicyParts(n *feature.Node, newReviewer ReviewerFunc, features func() []feature.Parts) feature.Parts {
	reviewer := func(ctx context.Context) (*policy.Reviewer, error) {
		r, err := newReviewer(ctx)
		r.Others = n.Resources(ctx)
		return r, err
	}
	held := heldSecretsOf(features)
	return feature.Parts{
		Name: "policies",
		Services: []*rpc.Service{
			NewPolicyService(n.Policies, n.Identities, reviewer, held), NewChangeService(),
			NewPlanService(n.Policies, n.Identities, reviewer, held),
		},
		Resources: feature.Resources{policy.Policy: policy.IDs},
		Judges:    policyService{n.Policies, n.Identities, reviewer, held}.lossJudges(),
		Loops:     []func(context.Context) error{n.Policies.Run},
	}
}
