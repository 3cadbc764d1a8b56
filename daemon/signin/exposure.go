package signin

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/review"
	"warder/daemon/signin/issuer"
)

// otherIdentities adds to an identity's exposure the others of its account: a created person, and the operator that was linked later.
func otherIdentities(issuers *issuer.Store) review.Source {
	return review.Source{Exposure: func(ctx context.Context, trail review.Trail) (all []review.Exposure, _ error) {
		people, err := issuers.OtherIdentities(ctx, trail.Identity)
		for _, p := range people {
			all = append(all, review.Exposure{State: warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN,
				Kind: "other identity", Resource: policy.Resource{Type: policy.Identity, Namespace: p.Namespace, Name: p.Name},
				Next: "it has the same account, so also run warder identity exposure " + p.String(),
			})
		}
		return all, err
	}}
}
