package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/internal/protection"
)

// neededActions are the actions without which a running program stops. The value says whether it is one of bots.
var neededActions = map[Action]bool{
	CredentialUse: true, CredentialSign: true, CredentialReveal: false, KeySign: false, KeyDecrypt: false, "database.connect": false,
	"token.federate": false, "ssh.sign": false, "certificate.issue": false,
}

// exempts reports whether the statement has an exemption of "warder policy protect" for one of a workload's scopes.
func (s statement) exempts(scopes []scopeKey) bool {
	return slices.ContainsFunc(scopes, func(scope scopeKey) bool {
		return !scope.entity.IsZero() && protection.Exempts(s.tree(), scope.entity)
	})
}

// Standing is a workload with the policies that decide about it at one moment. The zero value is a workload that cannot send requests.
type Standing struct {
	Policies *Set
	Workload Subject
}

// Loss says that a workload may be unable to send a request that it could send before.
type Loss struct {
	// Policy had the permit that the workload loses, or has its new forbid.
	Policy Resource
	// StopsBot is true for requests to an exchange, and false for secrets and keys.
	StopsBot bool
	// IsPermittedBySystem means that only [System] had the permit.
	IsPermittedBySystem bool
	// IsSingledOut means that a plain forbid shows the loss to be meant: see [Set.SinglesOut].
	IsSingledOut bool
}

// rule is a statement for one action of one workload. Two rules are equal only if they decide the workload's requests alike.
type rule struct {
	action   Action
	isPermit bool
	resource cedar.EntityUID // only if the scope names exactly one
	text     string          // the requirements, the resource's scope and the conditions

	isPlainForbid, hasConditions bool
}

// overlaps reports whether two rules can apply to the same request.
func (r rule) overlaps(other rule) bool {
	if r.action != other.action {
		return false
	}
	return r.resource.IsZero() || other.resource.IsZero() || r.resource == other.resource
}

// LossFinder finds what changes take from workloads. It compares conditions, and never evaluates them. So it errs towards a loss: a workload
// must keep each permit as it is, and get no further forbid. The zero value is ready to use.
type LossFinder struct{ rules map[*cedar.Policy][]rule }

// Find returns what a workload loses in the step from before to after. Only the permits count that it had in original, before all steps.
// A loss can appear several times.
func (f *LossFinder) Find(original, before, after Standing) (losses []Loss) {
	needed, was, is := f.rulesOf(original), f.rulesOf(before), f.rulesOf(after)
	newForbids := slices.DeleteFunc(slices.Collect(maps.Keys(is)), func(r rule) bool { return r.isPermit || was[r] != nil || needed[r] != nil })
	check := func(permit rule, stopsBot bool) {
		isOwn := slices.ContainsFunc(needed[permit], func(in documentKey) bool { return in.namespace != systemNamespace })
		isEnded := slices.ContainsFunc(newForbids, func(r rule) bool { return r.isPlainForbid && !r.hasConditions && r.overlaps(permit) })
		add := func(in documentKey, isPlain bool) {
			losses = append(losses, Loss{Resource{Type: Policy, Namespace: in.namespace, Name: in.name}, stopsBot, !isOwn, isPlain || isEnded})
		}
		if is[permit] == nil {
			for _, document := range was[permit] {
				add(document, false)
			}
		}
		for _, forbid := range newForbids {
			if forbid.overlaps(permit) {
				add(is[forbid][0], forbid.isPlainForbid)
			}
		}
	}
	tokensFor := map[Action]bool{} // these actions also need a token
	for permit := range needed {
		if permit.isPermit && permit.action != TokenIssue {
			check(permit, neededActions[permit.action])
			tokensFor[permit.action] = true
		}
	}
	needsTokens := tokensFor[CredentialSign] || tokensFor[CredentialReveal] || tokensFor["database.connect"]
	for permit := range needed {
		if needsTokens && permit.isPermit && permit.action == TokenIssue {
			check(permit, tokensFor[CredentialSign])
		}
	}
	return losses
}

// rulesOf returns the rules that can apply to a workload, each with the policies that have it.
func (f *LossFinder) rulesOf(s Standing) map[rule][]documentKey {
	found := map[rule][]documentKey{}
	if s.Policies == nil {
		return found
	}
	entities, scopes := s.Workload.entities(), s.Workload.scopes()
	for _, p := range s.Policies.partitionsBinding(s.Workload) {
		for _, scope := range scopes {
			for _, one := range p.index[scope] {
				if !one.coversPrincipal(s.Workload) {
					continue
				}
				var memberships strings.Builder // a condition can depend on them
				for _, entity := range one.mentions.entities {
					fmt.Fprint(&memberships, slices.Contains(entities, entity))
				}
				for _, r := range f.rulesIn(one) {
					if !r.isPermit && r.action.Reveals() && one.exempts(scopes) {
						continue
					}
					r.text += memberships.String()
					found[r] = append(found[r], one.document)
				}
			}
		}
	}
	return found
}

// calculates reports whether a statement has arithmetic. An overflow denies the request, even if another statement permits it.
func (s statement) calculates() bool {
	for term := range terms(s.tree().Conditions) {
		switch term.(type) {
		case ast.NodeTypeAdd, ast.NodeTypeSub, ast.NodeTypeMult:
			return true
		}
	}
	return false
}

// rulesIn returns a statement's rule for each of the needed actions that it covers. A permit that calculates also counts as a forbid.
func (f *LossFinder) rulesIn(s statement) []rule {
	rules, isKnown := f.rules[s.policy]
	if isKnown {
		return rules
	}
	tree := s.tree()
	rest := &ast.Policy{Principal: ast.ScopeTypeAll{}, Action: ast.ScopeTypeAll{}, Resource: tree.Resource, Conditions: tree.Conditions}
	rest.Annotations = slices.DeleteFunc(slices.Clone(tree.Annotations), func(a ast.AnnotationType) bool { return a.Key == "id" })
	r := rule{isPermit: s.policy.Effect() == cedar.Permit, text: string((*publicast.Policy)(rest).MarshalCedar())}
	r.isPlainForbid, r.hasConditions = s.isPlainForbid(), len(tree.Conditions) > 0
	only := scopeType(tree.Resource)
	if entity := scopeEntity(tree.Resource); ResourceType(entity.Type) == only {
		r.resource = entity
	}
	for _, action := range append(slices.Collect(maps.Keys(neededActions)), TokenIssue) {
		isNeutral := neededActions[action] || action == TokenIssue || !action.MayLoosen() && !action.Reveals() // if a workload asks
		if !r.isPermit && isNeutral && slices.ContainsFunc(tree.Conditions, protection.IsCondition) {
			continue
		}
		if s.coversAction(cedar.NewEntityUID("Action", cedar.String(action))) && (only == "" || slices.Contains(actionSpecs()[action].Resources, only)) {
			r.action = action
			rules = append(rules, r)
			if r.isPermit && s.calculates() {
				rules = append(rules, rule{action: action, resource: r.resource, text: r.text})
			}
		}
	}
	if f.rules == nil {
		f.rules = map[*cedar.Policy][]rule{}
	}
	f.rules[s.policy] = rules
	return rules
}
