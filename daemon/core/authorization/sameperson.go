package authorization

import (
	"context"
	"fmt"

	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/authorization/identity/registry"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/problem"
	"warder/daemon/core/requests/rpc"
)

var errSamePersonRemains = problem.Public(problem.IllegalState, "the person still has access under another name",
	problem.Hint("you may not change that identity, so ask an administrator to run the same command"))

// followSamePerson ends the access of a person's further identities, after the request has ended that of the one that it names.
// It returns a sentence for each. The caller needs the request's action for each of them.
func followSamePerson(
	ctx context.Context, verb string, end func(context.Context, identity.Principal) (registry.Identity, error),
) (done []string, _ error) {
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
		done = append(done, fmt.Sprintf("%s has the same account, and is %sd too", other, verb))
	}
	return done, nil
}
