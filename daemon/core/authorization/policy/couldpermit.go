package policy

import (
	"slices"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
)

// CouldPermit reports whether a policy could allow the request in some context. It checks only the principal,
// action and resource of "permit" statements. It
// ignores their conditions, all "forbid" statements and r.Context.
func (s *Set) CouldPermit(r Request) bool {
	r.Context = actionSpecs()[r.Action].placeholderContext()
	return s.anyPermitMatches(r, func([]ast.ConditionType) []ast.ConditionType { return nil })
}

// MayPermitIn returns a quick test for the credentials in the namespace of a request's resource. It is false only if no permit's scope
// gives one of the actions on that credential to the request's principal.
func (s *Set) MayPermitIn(r Request, actions ...Action) func(name identity.Name) bool {
	namespace, named := r.Resource.Namespace, map[string]bool{}
	r.Resource, r.IsAboutKey, r.IsLookedUp = placeholderResource(Credential, namespace), false, true
	for _, r.Action = range actions {
		r.Context = r.Action.Spec().placeholderContext()
		q, err := s.newQuery(r)
		if err != nil { // so it is for each credential
			continue
		}
		for _, one := range q.statementsForAction() {
			only := scopeEntity(one.tree().Resource)
			switch {
			case one.policy.Effect() != cedar.Permit:
			case ResourceType(only.Type) == Credential:
				named[string(only.ID)] = true
			case only.IsZero(), only == namespaceEntity(namespace):
				return func(identity.Name) bool { return true }
			}
		}
	}
	return func(name identity.Name) bool { return len(named) > 0 && named[namespace.String()+"/"+name.String()] }
}

// MayForbidIn reports whether anything but a missing permit can refuse a request's action on a credential in the namespace of its
// resource: a forbid, or a policy that is invalid or fails.
func (s *Set) MayForbidIn(r Request) bool {
	r.Resource, r.IsAboutKey, r.IsLookedUp = placeholderResource(Credential, r.Resource.Namespace), false, true
	r.Context = r.Action.Spec().placeholderContext()
	q, err := s.newQuery(r)
	if err != nil || s.broken != nil {
		return true
	}
	mayForbid := func(one statement) bool {
		if !one.coversAction(q.request.Action) {
			return false
		}
		return one.policy.Effect() == cedar.Forbid || evaluationMayFail(one.tree().Conditions)
	}
	for _, p := range q.partitions {
		if p.broken != nil {
			return true
		}
		for _, scope := range q.scopes {
			if slices.ContainsFunc(p.index[scope], mayForbid) {
				return true
			}
		}
	}
	return false
}

// PossibleActions returns the names of the actions that a permit may give a subject on some resource, sorted. It ignores all forbids.
func (s *Set) PossibleActions(of Subject) (names []string) {
	namespaces := []identity.Name{of.Principal.Namespace}
	for _, group := range of.SignIn.Groups {
		namespaces = slicesx.AppendNew(namespaces, group.Namespace)
	}
	for spec := range Actions() {
		asked := Question{Principal: of.Principal, Groups: of.Groups, SignIn: of.SignIn, Action: spec.Name, OnlyScope: true}
		isPossibleIn := func(namespace identity.Name) bool {
			asked.within = namespace
			return len(s.Estimate(asked).Permits) > 0
		}
		if slices.ContainsFunc(namespaces, isPossibleIn) {
			names = append(names, string(spec.Name))
		}
	}
	slices.Sort(names)
	return names
}

// placeholderContext returns a request context in which every required attribute has its zero value.
func (s ActionSpec) placeholderContext() map[string]any {
	context := map[string]any{}
	for _, a := range s.Context {
		if !a.Optional {
			context[a.Name] = map[ContextType]any{TypeString: "", TypeLong: int64(0), TypeBool: false}[a.Type]
		}
	}
	return context
}

// CouldPermitClass reports whether a policy could allow a broker request of a class, such as "withdraw". r.Action is [CredentialUse] or
// [CredentialSign]. It ignores all "forbid" statements, and assumes that conditions on other attributes than broker and class can be met.
func (s *Set) CouldPermitClass(r Request, broker, class string) bool {
	r.Context = actionSpecs()[r.Action].placeholderContext()
	r.Context["broker"], r.Context["class"] = broker, class
	return s.anyPermitMatches(r, func(conditions []ast.ConditionType) []ast.ConditionType { return strictConditions(conditions, false) })
}

// CouldPermitRealMoney is [Set.CouldPermitClass] for a trade in a real account at a broker for binary options.
func (s *Set) CouldPermitRealMoney(r Request, broker string) bool {
	r.Context = actionSpecs()[r.Action].placeholderContext()
	r.Context["broker"], r.Context["class"], r.Context["account"] = broker, "trade", "real"
	return s.anyPermitMatches(r, func(conditions []ast.ConditionType) []ast.ConditionType {
		return strictConditions(conditions, false, "account")
	})
}

// anyPermitMatches evaluates only the permit statements, after relax has replaced their conditions.
func (s *Set) anyPermitMatches(r Request, relax func([]ast.ConditionType) []ast.ConditionType) bool {
	q, err := s.newQuery(r)
	if err != nil || s.broken != nil {
		return false
	}
	return q.evaluate(q.candidates(func(one statement) *cedar.Policy {
		if one.policy.Effect() != cedar.Permit || r.breaksWorkloadRules(one) {
			return nil
		}
		tree := *one.tree()
		tree.Conditions = relax(tree.Conditions)
		return cedar.NewPolicyFromAST((*publicast.Policy)(&tree))
	})).Allow
}
