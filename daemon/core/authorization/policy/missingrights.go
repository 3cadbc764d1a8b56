package policy

import (
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
)

// placeholderPolicyName stands for a policy that is not stored yet, when checking who may write one.
const placeholderPolicyName = "new-policy"

// Subject is a principal with its groups. Policies can name either.
type Subject struct {
	Principal identity.Principal
	Groups    []identity.Name // the principal's groups, all in its own namespace
	SignIn    SignIn          // set only for a caller
	AnySignIn bool            // set only for a target: the caller could choose the facts of the target's sign-in
}

// RightsBeyondCaller returns the policies that give target more rights than caller and that caller may not write. If it returns none,
// caller may manage target: create it, set its groups, enable it or issue a certificate for it. Anyone who can do one of these
// can act as target, so managing an identity needs at least the identity's rights.
//
// These policies give target more rights:
//   - a permit that names target or one of its groups, but not caller in the same way
//   - a forbid that names caller or one of its groups, but not target in the same way
//   - a policy with a condition that names only one of the two
//   - a policy that permits something to a whole namespace or kind, if caller is in another namespace than target
//   - a policy that reads target's sign-in, unless caller has an ordinary certificate and target can only get the same sign-in methods
//
// If no policy names one of target's groups yet, caller must be allowed to write a new policy in target's namespace: such a
// policy could give the group rights later.
//
// If caller may write such a policy only with a second factor or approvals, required lists these steps.
// They then apply to managing target too.
func (s *Set) RightsBeyondCaller(caller, target Subject) (missing []string, required Requirements) {
	policies := map[documentKey]bool{} // policies that give target more rights than caller
	newPolicy := documentKey{target.Principal.Namespace, identity.MustName(placeholderPolicyName)}
	callerEntities, targetEntities := caller.entities(), target.entities()
	named := map[types.EntityUID]bool{} // every entity that a policy names
	// The key of a workload or device also works with the method oauth. An operator's key does not.
	gainsOAuth := caller.Principal.Kind == identity.Operator && target.Principal.Kind != identity.Operator
	otherSignIn := target.AnySignIn || gainsOAuth || caller.SignIn.method() != identity.MethodCertificate
	for _, p := range s.partitionsAbout(target) {
		if p.broken != nil { // an unreadable policy could name anybody
			policies[newPolicy] = true
		}
		onlyForTarget := p != s.namespaces[systemNamespace] && caller.Principal.Namespace != target.Principal.Namespace
		for _, statement := range p.all {
			if onlyForTarget && statement.permits(targetEntities) || statement.givesMoreRights(targetEntities, callerEntities) {
				policies[statement.document] = true
			}
			if otherSignIn && statement.mentions.signIn && statement.coversPrincipal(target) {
				policies[statement.document] = true
			}
			named[statement.scope.entity] = true
			for _, entity := range statement.mentions.entities {
				named[entity] = true
			}
		}
	}
	for _, forbid := range statementsAbout(caller, s.forbidsAvoidableAs(caller, target)) {
		if forbid.givesMoreRights(targetEntities, callerEntities) || (otherSignIn && forbid.mentions.signIn) {
			policies[forbid.document] = true
		}
	}
	for _, group := range targetEntities[1:] {
		if !named[group] && !slices.Contains(callerEntities, group) {
			policies[newPolicy] = true
		}
	}
	for key := range policies {
		policy := Resource{Type: Policy, Namespace: key.namespace, Name: key.name}
		decision := s.decideFor(caller, PolicyWrite, policy, nil)
		required = required.And(decision.Requirements)
		if decision.Denied() {
			missing = append(missing, policy.id())
		}
	}
	slices.Sort(missing)
	return missing, required
}

// entities returns the entity of the principal, followed by those of its groups.
func (s Subject) entities() []types.EntityUID {
	namespace := s.Principal.Namespace.String() + "/"
	all := []types.EntityUID{types.NewEntityUID(types.EntityType(entityTypes[s.Principal.Kind]), types.String(namespace+s.Principal.Name.String()))}
	for _, group := range s.Groups {
		all = append(all, types.NewEntityUID("Group", types.String(namespace+group.String())))
	}
	return all
}

// permits reports whether the statement could permit something to a principal of the statement's namespace. The principal is given by
// its entities.
func (s statement) permits(principal []types.EntityUID) bool {
	switch {
	case s.policy.Effect() == cedar.Forbid:
		return false
	case s.scope.entity == types.EntityUID{}:
		return s.scope.kind == "" || s.scope.kind == principal[0].Type
	}
	return s.scope.entity.Type == "Namespace" || slices.Contains(principal, s.scope.entity)
}

// givesMoreRights reports whether the statement could give target more rights than caller. Both are given by their entities. A condition
// that names only one of the two always counts, because its effect is not analysed.
func (s statement) givesMoreRights(target, caller []types.EntityUID) bool {
	for _, entity := range s.mentions.entities {
		if slices.Contains(target, entity) != slices.Contains(caller, entity) {
			return true
		}
	}
	_, targetName, _ := strings.Cut(string(target[0].ID), "/")
	_, callerName, _ := strings.Cut(string(caller[0].ID), "/")
	for _, name := range s.mentions.names {
		if name.Match(types.String(targetName)) != name.Match(types.String(callerName)) {
			return true
		}
	}
	namesTarget, namesCaller := slices.Contains(target, s.scope.entity), slices.Contains(caller, s.scope.entity)
	if s.policy.Effect() == cedar.Forbid {
		return namesCaller && !namesTarget
	}
	return namesTarget && !namesCaller
}

// conditionReferences holds the entities and names that a statement's conditions refer to. They can make the statement treat two principals differently.
type conditionReferences struct {
	entities  []types.EntityUID
	names     []types.Pattern // all strings and patterns if a condition reads principal.name; otherwise none
	signIn    bool            // a condition reads the sign-in
	change    bool            // a condition reads context.loosens or context.reveals
	vaultPath bool            // a condition reads context.vault_path
	principal bool            // a condition reads the principal
}

// findConditionReferences returns the entities and names in the conditions of a statement.
func findConditionReferences(tree *ast.Policy) (found conditionReferences) {
	readsName := false
	for n := range terms(tree.Conditions) {
		found.signIn = found.signIn || mentionedAttribute(n) == SignInAttribute
		found.change = found.change || isChangeAttribute(mentionedAttribute(n))
		found.vaultPath = found.vaultPath || mentionedAttribute(n) == VaultPathAttribute
		switch n := n.(type) {
		case ast.NodeTypeAccess:
			variable, ok := n.Arg.(ast.NodeTypeVariable)
			readsName = readsName || ok && variable.Name == "principal" && n.Value == "name"
		case ast.NodeTypeVariable:
			found.principal = found.principal || n.Name == "principal"
		case ast.NodeTypeLike:
			found.names = append(found.names, n.Value)
		case ast.NodeValue:
			switch value := n.Value.(type) {
			case types.EntityUID:
				found.entities = append(found.entities, value)
			case types.String:
				found.names = append(found.names, types.NewPattern(value))
			}
		}
	}
	if !readsName {
		found.names = nil
	}
	return found
}
