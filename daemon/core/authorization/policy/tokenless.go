package policy

import (
	"fmt"

	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/base/problem"
)

// ErrTokenless means that a workload can never use its permit.
var ErrTokenless = problem.Public(problem.InvalidArgument, "a workload has a permit, but can get no token for it",
	problem.Hint("permit it token.issue too; warder policy grant --dry-run prints such a policy"))

// CheckTokens returns [ErrTokenless] if a policy of the set gives a workload, by its name, an action for which it gets no token.
func (s *Set) CheckTokens(doc Document, workload Subject) error {
	use := Request{Principal: workload.Principal, Groups: workload.Groups}
	for _, use.Action = range usesWithToken {
		for _, permit := range s.permitsOnAnyResource(use) {
			if permit.document != (documentKey{doc.Namespace, doc.ID}) || !permit.namesWorkloadAnd(use.Action) {
				continue
			}
			use.Resource = permit.onlyResource()
			if !permit.isOnlyForSecret && s.EstimateToken(use).Denies() { // the other kind comes with its own permit for tokens
				return fmt.Errorf("%w: %s, for %s", ErrTokenless, workload.Principal, use.Action)
			}
		}
	}
	return nil
}

func (s statement) namesWorkloadAnd(action Action) bool {
	isForOne := scopeEntity(s.tree().Principal).Type == "Workload"
	return isForOne && scopeNamesAction(s.policy, types.NewEntityUID("Action", types.String(action)))
}
