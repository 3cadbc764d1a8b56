package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
)

// This file tells a cluster of release 0.9.0 what the rules of narrowing.go will change.

// Narrowed is a stored statement that decides differently under the three rules. Nodes of release 0.9.0 accept its Remedy.
type Narrowed struct{ Problem, Remedy string }

// FindNarrowed returns the statements that the three rules affect, sorted. keys are all exchanges' keys, and callers are the identities
// of [System]. It leaves out a permit whose remedy is stored.
func (s *Set) FindNarrowed(keys []Resource, callers []Subject) (found []Narrowed) {
	s = s.WithNarrowing(true)
	permits := map[string]bool{}
	for _, p := range s.namespaces {
		for _, one := range p.all {
			permits[one.document.namespace.String()+oneLine(one.tree())] = true
		}
	}
	for namespace, p := range s.namespaces {
		isMissing := func(permit string) bool { return permit != "" && !permits[namespace.String()+permit] }
		for _, one := range p.all {
			add := fmt.Sprintf("if that access is intended, add to the policy %s/%s: ", namespace, one.document.name)
			var lostKeys, missing []string
			for _, key := range keys {
				if permit := one.permitForKey(key); isMissing(permit) {
					lostKeys, missing = append(lostKeys, key.id()), append(missing, permit)
				}
			}
			if len(missing) > 0 {
				const problem = "the permit %s will no longer reveal the exchange keys that it does not name: %s"
				found = append(found, Narrowed{fmt.Sprintf(problem, one.id, shortList(lostKeys, "")), add + strings.Join(missing, " ")})
			}
			if permit := one.permitForRoot(); isMissing(permit) {
				const problem = "the permit %s will no longer give SSH certificates for root, because it does not name that login"
				found = append(found, Narrowed{fmt.Sprintf(problem, one.id), add + permit})
			}
			if bound := s.newlyBound(one, callers); len(bound) > 0 {
				found = append(found, Narrowed{
					fmt.Sprintf("the forbid %s will also bind %s", one.id, shortList(bound, "")),
					`to exempt them, add to that forbid: unless { principal in Namespace::"system" }`,
				})
			}
		}
	}
	slices.SortFunc(found, func(a, b Narrowed) int { return cmp.Compare(a.Problem, b.Problem) })
	return found
}

func (s statement) isOnlyForAdministrators() bool {
	return s.scope.entity == groupEntity(identity.Group{Namespace: systemNamespace, Name: identity.MustName(AdminGroup)})
}

// permitForKey returns the permit that keeps the statement's access to a key, or "" if the statement loses none.
func (s statement) permitForKey(key Resource) string {
	if !s.permitsAction(CredentialReveal) || s.isOnlyForAdministrators() {
		return ""
	}
	if s.isOnlyForSecret || s.namesCredential() {
		return ""
	}
	if !s.coversNamespace(key.Namespace) || !s.mayMatch(CredentialReveal, key, VaultPathAttribute, "") { // a key has no path
		return ""
	}
	named := *s.tree()
	named.Action = ast.ScopeTypeEq{Entity: types.NewEntityUID("Action", types.String(CredentialReveal))}
	named.Resource = ast.ScopeTypeEq{Entity: types.NewEntityUID(types.EntityType(Credential), types.String(key.id()))}
	return oneLine(&named)
}

// permitForRoot returns the permit that keeps the statement's certificates for root, or "" if the statement loses none.
func (s statement) permitForRoot() string {
	if !s.permitsAction(SSHSign) || s.isOnlyForAdministrators() {
		return ""
	}
	if s.namesRoot() || !s.mayMatch(SSHSign, Resource{}, LoginAttribute, RootLogin) {
		return ""
	}
	named := *s.tree()
	named.Action = ast.ScopeTypeEq{Entity: types.NewEntityUID("Action", types.String(SSHSign))}
	isRoot := ast.Context().Access(LoginAttribute).Equal(ast.String(RootLogin))
	named.Conditions = append(slices.Clip(named.Conditions), ast.ConditionType{Condition: ast.ConditionWhen, Body: isRoot.AsIsNode()})
	return oneLine(&named)
}

// mayMatch reports whether the statement can match some principal's request, of which one attribute is known. A zero resource is unknown.
func (s statement) mayMatch(action Action, on Resource, attribute, value string) bool {
	asked := Question{Action: action, Resource: on}
	for _, a := range action.Spec().Context {
		if a.Name != attribute {
			asked.Unknown = append(asked.Unknown, a.Name)
		}
	}
	isPrincipal := func(term ast.IsNode) bool {
		variable, _ := term.(ast.NodeTypeVariable)
		return variable.Name == "principal"
	}
	tree := *s.tree()
	tree.Principal = ast.ScopeTypeAll{}
	tree.Conditions = boundConditions(tree.Conditions, false, func(n ast.IsNode) bool { return asked.hides(n) || hasTerm(n, isPrincipal) })
	if on == (Resource{}) {
		tree.Resource, on = ast.ScopeTypeAll{}, placeholderResource(Signer, systemNamespace)
	}
	r := Request{Action: action, Resource: on, Context: action.Spec().placeholderContext()}
	r.Principal, r.Context[attribute] = identity.Principal{Kind: identity.Operator, Namespace: on.Namespace, Name: on.Name}, value
	q, err := (&Set{readsChange: true}).newQuery(r)
	if err != nil {
		return false
	}
	anybody := cedar.NewPolicyFromAST((*publicast.Policy)(&tree))
	return q.evaluate(statements(func(yield func(types.PolicyID, *cedar.Policy) bool) { yield(s.id, anybody) })).Allow
}

// oneLine returns a statement's text without its @id, which must be unique in a policy.
func oneLine(tree *ast.Policy) string {
	plain := *tree
	plain.Annotations = slices.DeleteFunc(slices.Clone(tree.Annotations), func(a ast.AnnotationType) bool { return a.Key == "id" })
	lines := strings.Split(string((*publicast.Policy)(&plain).MarshalCedar()), "\n")
	return strings.Join(slicesx.Map(lines, strings.TrimSpace), " ")
}

// newlyBound returns the callers of [System] who have a permit for a request that a statement of another namespace may forbid.
func (s *Set) newlyBound(forbid statement, callers []Subject) (names []string) {
	namespace := forbid.document.namespace
	if forbid.policy.Effect() != cedar.Forbid || namespace == systemNamespace {
		return nil
	}
	isForbid := func(one statement) bool { return one.id == forbid.id }
	reaches := func(one statement) bool { return one.permitsIn(namespace) }
	for _, who := range callers {
		mayLose := func(action Action) bool {
			asked := Question{Principal: who.Principal, Groups: who.Groups, Action: action, within: namespace}
			asked.Unknown = []string{SignInAttribute, LoosensAttribute, DestroysAttribute}
			for _, a := range action.Spec().Context {
				asked.Unknown = append(asked.Unknown, a.Name)
			}
			matching := s.Estimate(asked).matching
			return slices.ContainsFunc(matching, isForbid) && slices.ContainsFunc(matching, reaches)
		}
		if s.foreignForbids(who)[namespace] != nil && slices.ContainsFunc(forbid.fittingActions(), mayLose) {
			names = append(names, who.Principal.String())
		}
	}
	return names
}

// MayLose reports whether the three rules can deny a request, or demand a further step for it. wide and narrowed are the estimates of one
// question without and with the rules.
func MayLose(wide, narrowed Estimate) bool {
	if wide.Denies() {
		return false
	}
	isNewForbid := func(one statement) bool {
		wasMatching := slices.ContainsFunc(wide.matching, func(other statement) bool { return other.id == one.id })
		return one.policy.Effect() == cedar.Forbid && !wasMatching
	}
	if narrowed.Denies() || slices.ContainsFunc(narrowed.matching, isNewForbid) {
		return true
	}
	return len(narrowed.Permits) < len(wide.Permits) && len(narrowed.SurePermits) == 0 && len(wide.SurePermits) > 0
}
