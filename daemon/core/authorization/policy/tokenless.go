package policy

import (
	"fmt"
	"iter"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/internal/policynote"
)

// ErrTokenless means that nobody can use a permit, because all whom it names need a token, and get none.
var ErrTokenless = problem.Public(problem.InvalidArgument, "a workload has a permit, but can get no token for it")

const tokenAction = `Action::"token.issue"` //nolint:gosec // the name of an action

// CheckTokens returns [ErrTokenless] for a policy of the set with such a permit. It accepts a permit that the set before had too, and one
// that covers nobody yet.
func (s *Set) CheckTokens(doc Document, before *Set, identities iter.Seq[Subject]) error {
	compiled := s.documents[documentKey{doc.Namespace, doc.ID}]
	if compiled == nil || policynote.Has(doc.Text, tokenAction) {
		return nil
	}
	for _, one := range compiled.statements {
		if one.policy.Effect() != cedar.Permit || before.isStored(one) {
			continue
		}
		if who, action, isUseless := s.findTokenless(one, identities); isUseless {
			line := fmt.Sprintf("permit (principal == %s, action == %s, resource);", who.entities()[0], tokenAction)
			return fmt.Errorf("%w: %s, for %s; add the line `%s`, or if a later policy gives the token, `%s`",
				ErrTokenless, who.Principal, action, line, policynote.MayBeMissing(tokenAction))
		}
	}
	return nil
}

// findTokenless returns an action that a permit names, and for which none of its identities gets a token, with one of them.
func (s *Set) findTokenless(permit statement, identities iter.Seq[Subject]) (_ Subject, _ Action, isFound bool) {
	for _, action := range usesWithToken {
		if !scopeNamesAction(permit.policy, types.NewEntityUID("Action", types.String(action))) {
			continue
		}
		if who, lacksToken := s.firstIfAllLackToken(permit, action, identities); lacksToken {
			return who, action, true
		}
	}
	return Subject{}, "", false
}

func (s *Set) firstIfAllLackToken(permit statement, action Action, identities iter.Seq[Subject]) (first Subject, allLack bool) {
	for who := range identities {
		if !permit.coversNamespace(who.Principal.Namespace) || !permit.coversPrincipal(who) {
			continue
		}
		use := Request{Principal: who.Principal, Groups: who.Groups, Action: action, Resource: permit.someResource()}
		if who.Principal.Kind != identity.Workload || !s.EstimateToken(use).Denies() {
			return Subject{}, false
		}
		if !allLack {
			first, allLack = who, true
		}
	}
	return first, allLack
}
