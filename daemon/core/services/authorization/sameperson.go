package authorization

import (
	"context"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/rpc"
)

var errSamePersonRemains = problem.Public(problem.IllegalState, "the person still has access under another name",
	problem.Hint("you may not change that identity, so ask an administrator to run the same command"))

// followSamePerson ends the access of a person's further identities, after the request has ended that of the one that it names.
// It returns them. The caller needs the request's action for each of them.
func followSamePerson(
	ctx context.Context, end func(context.Context, identity.Principal) (registry.Identity, error),
) (ended []*warderv1.Principal, _ error) {
	grant := rpc.GrantOf(ctx)
	if grant.Change() == nil {
		return nil, nil
	}
	for _, other := range grant.Change().SamePerson {
		if !grant.CoversOther(policy.Resource{Type: policy.Identity, Namespace: other.Namespace, Name: other.Name}) {
			return nil, errSamePersonRemains // without the name: an administrator needs only the same command
		}
		if _, err := end(ctx, other); err != nil {
			return nil, fmt.Errorf("the person still has access as %s: %w", other, err)
		}
		ended = append(ended, rpc.FromPrincipal(other))
	}
	return ended, nil
}
