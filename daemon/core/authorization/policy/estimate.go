package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
)

// Question is a request of which some parts are unknown. A zero Resource stands for any resource.
type Question struct {
	Request
	// Unknown names attributes of the context, [LoosensAttribute] or [SignInAttribute].
	Unknown []string
	// OnlyScope asks what [Set.CouldPermit] asks.
	OnlyScope bool
	// MayGrantMore means that a token may have grants that no permit with @only covers.
	MayGrantMore bool

	tokenFor *Request      // see [TokenQuestion]
	within   identity.Name // the namespace of any resource; by default that of the principal
}

// Estimate is the answer to a [Question].
type Estimate struct {
	// IsSure means that the unknown parts do not matter. Only then is Decision valid.
	IsSure   bool
	Decision Decision
	// Permits are the ids of the permits that can match. SurePermits match whatever the unknown parts are.
	Permits, SurePermits []string

	matching []statement // all statements that can match
}

// Denies reports whether the request is denied whatever its unknown parts are.
func (e Estimate) Denies() bool { return e.IsSure && e.Decision.Denied() }

// Allows reports whether the request is permitted, perhaps with requirements, whatever its unknown parts are.
func (e Estimate) Allows() bool { return e.IsSure && !e.Decision.Denied() }

// HasSameStatements reports whether two sets decide one question by the same statements, and so in the same way.
func (e Estimate) HasSameStatements(other Estimate) bool {
	isSame := func(a, b statement) bool { return a.policy == b.policy } // sets share the policies that have not changed
	if slices.EqualFunc(e.matching, other.matching, isSame) {
		return e.IsSure == other.IsSure
	}
	texts := func(of Estimate) map[string]bool {
		all := map[string]bool{}
		for _, s := range of.matching {
			all[s.document.namespace.String()+"/"+s.document.name.String()+" "+string(s.policy.MarshalCedar())] = true
		}
		return all
	}
	return e.IsSure == other.IsSure && maps.Equal(texts(e), texts(other))
}

// Estimate decides a request as far as its known parts allow. It leaves the cache of decisions to real requests.
func (s *Set) Estimate(asked Question) (e Estimate) {
	r, spec := asked.Request, asked.Action.Spec()
	r.Context = spec.placeholderContext()
	maps.Copy(r.Context, asked.Context)
	if r.Resource == (Resource{}) && len(spec.Resources) > 0 {
		r.Resource = placeholderResource(spec.Resources[len(spec.Resources)-1], cmp.Or(asked.within, r.Principal.Namespace))
	}
	if r.Action == DeviceRenew && (r.Principal.Kind != identity.Device || s.renewalIsOpen(r)) {
		return Estimate{IsSure: true, Decision: Decision{Allow: true}}
	}
	q, err := s.newQuery(r)
	if err != nil {
		return Estimate{IsSure: true, Decision: deny(err.Error())}
	}
	isForbidden := slices.ContainsFunc(q.partitions, func(p *partition) bool { return p.broken != nil })
	mayBeForbidden := false
	for _, one := range q.statementsForAction() {
		if s.isForOtherToken(one, &asked) {
			continue
		}
		can, must := asked.matches(q, one, false), asked.matches(q, one, true)
		if asked.MayGrantMore && one.isOnlyForSecret && r.Action == TokenIssue {
			must = false
		}
		mayFail := evaluationMayFail(one.tree().Conditions) && asked.hidesConditionOf(one) // a failure denies the request
		if can || mayFail {
			e.matching = append(e.matching, one)
		}
		mayBeForbidden = mayBeForbidden || mayFail
		switch {
		case one.policy.Effect() == cedar.Forbid:
			if must && one.requirements.IsZero() {
				isForbidden = true
			}
			mayBeForbidden = mayBeForbidden || can && !must
		case must:
			e.Permits, e.SurePermits = append(e.Permits, string(one.id)), append(e.SurePermits, string(one.id))
		case can:
			e.Permits = append(e.Permits, string(one.id))
		}
	}
	switch {
	case asked.OnlyScope:
		e.IsSure, e.Decision.Allow = len(e.Permits) == 0 || len(e.SurePermits) > 0, len(e.SurePermits) > 0
	case isForbidden || len(e.Permits) == 0:
		e.IsSure = true
	case len(e.SurePermits) > 0 && !mayBeForbidden:
		e.IsSure, e.Decision = true, s.evaluate(r)
	}
	return e
}

func placeholderResource(t ResourceType, namespace identity.Name) Resource {
	switch t {
	case Cluster, Audit:
		return Resource{Type: t, Namespace: systemNamespace}
	case Namespace:
		return Resource{Type: t, Namespace: namespace}
	}
	return Resource{Type: t, Namespace: namespace, Name: identity.MustName("any")}
}

// statementsForAction returns the statements that count for the query's principal and action.
func (q *cedarQuery) statementsForAction() (all []statement) {
	for _, p := range q.partitions {
		for _, scope := range q.scopes {
			for _, s := range p.index[scope] {
				if q.counted(s) != nil && (q.source.Action == ApprovalBreakGlass || s.coversAction(q.request.Action)) { // see coversAction
					all = append(all, s)
				}
			}
		}
	}
	return all
}

// matches reports whether a statement matches for all values of the unknown parts if always is set, and otherwise whether it may match for some.
func (asked *Question) matches(q *cedarQuery, s statement, always bool) bool {
	policy := s.policy
	if isAnyResource := asked.Resource == (Resource{}); isAnyResource || asked.OnlyScope || asked.hidesConditionOf(s) {
		tree := *s.tree()
		tree.Conditions = boundConditions(tree.Conditions, always, asked.hides)
		if asked.OnlyScope {
			tree.Conditions = nil
		}
		only, within := scopeType(tree.Resource), scopeEntity(tree.Resource)
		switch {
		case !isAnyResource:
		case only != "" && !slices.Contains(asked.Action.Spec().Resources, only):
			return false
		case !always:
			tree.Resource = ast.ScopeTypeAll{}
		case only != "" || within != (types.EntityUID{}) && asked.Principal.Namespace == systemNamespace:
			return false
		}
		policy = cedar.NewPolicyFromAST((*publicast.Policy)(&tree))
	}
	result := q.evaluate(statements(func(yield func(types.PolicyID, *cedar.Policy) bool) { yield(s.id, policy) }))
	return len(result.Policies) > 0 || len(result.Errors) > 0 && (!always || policy == s.policy) // a statement that fails decides too
}

func (asked *Question) hidesConditionOf(s statement) bool {
	return slices.ContainsFunc(s.tree().Conditions, func(c ast.ConditionType) bool { return asked.hides(c.Body) })
}

// hides reports whether an expression reads an unknown part.
func (asked *Question) hides(n ast.IsNode) bool {
	for term := range terms([]ast.ConditionType{{Body: n}}) {
		variable, _ := term.(ast.NodeTypeVariable)
		if slices.Contains(asked.Unknown, mentionedAttribute(term)) || variable.Name == "resource" && asked.Resource == (Resource{}) {
			return true
		}
	}
	return len(asked.Unknown) > 0 && readsWholeContext(n)
}

// readsWholeContext reports whether an expression uses the context other than by the name of an attribute.
func readsWholeContext(n ast.IsNode) bool {
	return readsContext(n, func(n ast.IsNode) bool { return mentionedAttribute(n) != "" })
}

// ReadAttributes returns the names of all attributes on which a decision of one of the sets can depend.
func ReadAttributes(sets ...*Set) map[string]bool {
	names := map[string]bool{"kind": true, "class": true, "effect": true} // built-in rules read these
	readsAll := false
	for _, s := range sets {
		for _, p := range s.namespaces {
			for _, one := range p.all {
				conditions := one.tree().Conditions
				readsAll = readsAll || slices.ContainsFunc(conditions, func(c ast.ConditionType) bool { return readsWholeContext(c.Body) })
				names["second_factor_age"] = names["second_factor_age"] || one.requirements.SecondFactorWithin != 0
				for term := range terms(conditions) {
					names[mentionedAttribute(term)] = true
				}
			}
		}
	}
	for spec := range Actions() {
		for _, a := range spec.Context {
			names[a.Name] = names[a.Name] || readsAll
		}
	}
	return names
}

// HasSameRequirements reports whether the same statements of two sets demand the same second factors and approvals.
func (s *Set) HasSameRequirements(other *Set) bool {
	return maps.EqualFunc(s.requirements, other.requirements, func(a, b Requirements) bool { return a.Includes(b) && b.Includes(a) })
}

// Propose is [Set.After] for writes that nobody has checked. Its errors are [InvalidError] and [ErrNotFound].
func (s *Set) Propose(writes ...Write) (*Set, error) {
	for _, w := range writes {
		if !w.Deletes {
			if _, err := compileDocument(w.Document); err != nil {
				return nil, err
			}
		} else if !slices.ContainsFunc(s.stored, func(one Stored) bool { return one.Namespace == w.Namespace && one.ID == w.ID }) {
			return nil, fmt.Errorf("%w: %s", ErrNotFound, w.fullName())
		}
	}
	return s.After(writes...), nil
}

// Permit describes a permit statement.
type Permit struct {
	ID         string
	Policy     Resource
	Stored     time.Time
	Actions    []Action // that fit its scope
	NamesGroup bool
}

// PermitsOf returns the permits in the valid policies of a namespace.
func (s *Set) PermitsOf(namespace identity.Name) (all []Permit) {
	for _, stored := range s.stored {
		document := s.documents[documentKey{stored.Namespace, stored.ID}]
		if document == nil || stored.Namespace != namespace {
			continue
		}
		for _, one := range document.statements {
			if one.policy.Effect() == cedar.Permit {
				isGroup := func(uid types.EntityUID) bool { return uid.Type == "Group" }
				namesGroup := isGroup(one.scope.entity) || slices.ContainsFunc(one.mentions.entities, isGroup)
				all = append(all, Permit{string(one.id), Resource{Policy, namespace, stored.ID}, stored.Updated, one.fittingActions(), namesGroup})
			}
		}
	}
	return all
}

func (s statement) fittingActions() (all []Action) {
	isNamed := func(kind identity.Kind) bool { return scopeNamesKind(s.policy, cedar.EntityType(entityTypes[kind])) }
	only := scopeType(s.tree().Resource)
	for spec := range Actions() {
		fitsPrincipal := slices.ContainsFunc(spec.Principals, isNamed) || !slices.ContainsFunc(allKinds(), isNamed)
		fitsResource := only == "" || slices.Contains(spec.Resources, only)
		if fitsPrincipal && fitsResource && s.coversAction(cedar.NewEntityUID("Action", cedar.String(spec.Name))) {
			all = append(all, spec.Name)
		}
	}
	return all
}
