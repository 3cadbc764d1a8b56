package authorization

import (
	"context"
	"time"

	"warder/api/warder/v1/warderv1connect"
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
	service := policyService{n.Policies, n.Identities, reviewer, held}
	judges := service.lossJudges()
	judges[warderv1connect.GrantServicePutGrantProcedure] = judges[warderv1connect.PolicyServicePutPolicyProcedure]
	judges[warderv1connect.GrantServiceEndGrantProcedure] = judges[warderv1connect.PolicyServiceDeletePolicyProcedure]
	return feature.Parts{
		Name: "policies",
		Services: []*rpc.Service{
			NewPolicyService(n.Policies, n.Identities, reviewer, held), NewChangeService(),
			NewPlanService(n.Policies, n.Identities, reviewer, held), newGrantService(service, n),
		},
		Resources: feature.Resources{policy.Policy: policy.IDs},
		Judges:    judges,
		Jobs: []feature.Job{n.CleanUp(time.Hour, func(ctx context.Context, now time.Time) error {
			return deleteEndedGrants(ctx, n, now)
		})},
		Loops: []func(context.Context) error{n.Policies.Run},
	}
}

// endedGrantsKept is how long lists still show access that has ended by itself.
const endedGrantsKept = 7 * 24 * time.Hour

// deleteEndedGrants keeps them from filling a namespace's quota of policies.
func deleteEndedGrants(ctx context.Context, n *feature.Node, now time.Time) error {
	for _, ended := range n.Policies.Current().GrantsEndedBefore(now.Add(-endedGrantsKept)) {
		resource := policy.Resource{Type: policy.Policy, Namespace: ended.Namespace, Name: ended.ID}
		step := feature.OwnStep{Name: "DeleteEndedGrant", Action: policy.PolicyWrite, Resource: resource}
		if err := n.AuditOwnStep(ctx, step); err != nil {
			return err
		}
		if err := n.Policies.Delete(ctx, ended.Namespace, ended.ID, &ended.Revision); err != nil { // somebody may just have renewed it
			return err
		}
	}
	return nil
}
