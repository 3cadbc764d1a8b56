package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
)

const (
	maxNear     = 5    // maximum number of nearly matching permits that Explain returns
	maxExamined = 2000 // maximum number of statements that Explain compares with the request
)

// Finding is one policy statement and whether it matches a request.
type Finding struct {
	Policy  string // the statement's id, as in [Decision]
	Forbid  bool
	Applies bool
	// Requires means that the statement is a forbid with requirements.
	Requires bool
	// Parts are the source texts of the statement's scope and conditions. If the statement does not apply, they are only
	// those that the request does not satisfy.
	Parts []string
}

// WithStoredPath adds the path of a request's secret to its context, if policies see one for the action and the context has none.
func (s *Set) WithStoredPath(r Request) Request {
	isPath := func(attribute ContextAttribute) bool { return attribute.Name == VaultPathAttribute }
	if !r.Action.Exists() || !slices.ContainsFunc(r.Action.Spec().Context, isPath) {
		return r
	}
	given := r.Context
	r.Context = map[string]any{VaultPathAttribute: s.VaultPath(r.Resource)}
	maps.Copy(r.Context, given)
	return r
}

// Explain decides a request and returns the statements that led to the decision. If no permit matches, it also returns the permits that
// come closest to matching, with the parts that the request does not satisfy. It returns [ErrRequest] if the request is invalid, for
// example because an attribute is missing.
func (s *Set) Explain(r Request) (Decision, []Finding, error) {
	decision := s.Decide(r)
	if s.broken != nil {
		return decision, nil, nil //nolint:nilerr // the decision itself says why everything is denied
	}
	q, err := s.newQuery(r)
	if err != nil {
		return Decision{}, nil, fmt.Errorf("%w: %w", ErrRequest, err)
	}
	if !s.Reaches(r) {
		decision = deny("the principal and the resource are in different namespaces, and no permit with @share joins them; " + shareHint)
	}
	if rule := s.DenyingRule(r); decision.Denied() && rule != "" {
		decision.Errors = append(slices.Clip(decision.Errors), string(rule)+"; to allow it, "+rule.Remedy(r))
	}
	var deciding, near []Finding
	examined, permitted := 0, false
	for _, p := range q.partitions {
		for _, statement := range p.all {
			isDeciding := slices.Contains(decision.Policies, string(statement.id))
			isPermit := statement.policy.Effect() == cedar.Permit
			if !isDeciding && (!isPermit || examined == maxExamined || !statement.coversAction(q.request.Action) || q.counted(statement) == nil) {
				continue
			}
			examined++
			all, unmet := statement.evaluateParts(q)
			found := Finding{Policy: string(statement.id), Forbid: !isPermit, Applies: len(unmet) == 0, Requires: !statement.requirements.IsZero(), Parts: all}
			if !found.Applies {
				found.Parts = unmet
			}
			permitted = permitted || isPermit && found.Applies
			if isDeciding {
				deciding = append(deciding, found)
			} else if !found.Applies {
				near = append(near, found)
			}
		}
	}
	if permitted {
		return decision, deciding, nil
	}
	slices.SortStableFunc(near, func(a, b Finding) int { return len(a.Parts) - len(b.Parts) })
	return decision, append(deciding, near[:min(len(near), maxNear)]...), nil
}

// coversAction reports whether the action is in the statement's scope.
func (s statement) coversAction(action types.EntityUID) bool {
	if _, everyAction := s.tree().Action.(ast.ScopeTypeAll); everyAction {
		spec := Action(action.ID).Spec()
		return spec.Name != ApprovalBreakGlass && (!spec.MustBeNamed || spec.ExceptForAdmins || decidesBreakGlass(s.policy))
	}
	return scopeNamesAction(s.policy, action)
}

// evaluateParts evaluates each part of the statement separately: its principal, action, resource and conditions. It returns the source text of
// every part, and of those that the request does not satisfy.
func (s statement) evaluateParts(q *cedarQuery) (all, unmet []string) {
	tree := s.tree()
	evaluate := func(restrict func(*ast.Policy)) {
		permit := ast.Permit() // permits everything, until restrict adds one part of the statement
		restrict(permit)
		policy := cedar.NewPolicyFromAST((*publicast.Policy)(permit))
		text := restrictionText(string(policy.MarshalCedar()))
		if text == "" { // an unrestricted principal, action or resource
			return
		}
		all = append(all, text)
		set := cedar.NewPolicySet()
		set.Add("", policy)
		if result, _ := cedar.Authorize(set, q, q.request); result != cedar.Allow {
			unmet = append(unmet, text)
		}
	}
	evaluate(func(p *ast.Policy) { p.Principal = tree.Principal })
	evaluate(func(p *ast.Policy) { p.Action = tree.Action })
	evaluate(func(p *ast.Policy) { p.Resource = tree.Resource })
	for _, condition := range tree.Conditions {
		evaluate(func(p *ast.Policy) { p.Conditions = []ast.ConditionType{condition} })
	}
	return all, unmet
}

// restrictionText returns the source text of the only restriction in a permit statement: a condition, or one line of the scope. It
// returns "" if the statement has no restriction.
func restrictionText(permit string) string {
	scope, condition, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(permit), ";"), ")\n")
	if condition != "" {
		return condition
	}
	for line := range strings.Lines(scope) {
		if line = strings.Trim(line, " ,\n"); strings.Contains(line, "::") || strings.Contains(line, " is ") {
			return line
		}
	}
	return ""
}
