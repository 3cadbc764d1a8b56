package policy

import (
	"context"
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// BypassingActions returns the actions with which an operator could avoid the requirements of a stored policy.
// It examines only the operators of the policy's namespace.
//
// It checks two actions. With [PolicyWrite] on any policy, an operator can name new approvers.
// With [ClusterJoinToken], an operator can add a node, which receives every secret.
func (s *Store) BypassingActions(ctx context.Context, doc Document) (actions []Action, err error) {
	set := s.Current()
	compiled := set.documents[documentKey{doc.Namespace, doc.ID}]
	if compiled == nil || compiled.requirements().IsZero() {
		return nil, nil
	}
	operators, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]registry.Identity, error) {
		return registry.ListTx(tx, doc.Namespace, identity.Operator)
	})
	if err != nil {
		return nil, err
	}
	required := compiled.requirements()
	bypasses := func(action Action, on Resource) bool {
		return slices.ContainsFunc(operators, func(operator registry.Identity) bool {
			decision := set.decideFor(Subject{Principal: operator.Principal, Groups: operator.Groups}, action, on, nil)
			return operator.State == registry.Enabled && !decision.Denied() && decision.Requirements.lacksStepOf(required)
		})
	}
	if bypasses(PolicyWrite, Resource{Type: Policy, Namespace: doc.Namespace, Name: doc.ID}) ||
		bypasses(PolicyWrite, Resource{Type: Policy, Namespace: doc.Namespace, Name: identity.MustName(placeholderPolicyName)}) {
		actions = append(actions, PolicyWrite)
	}
	if bypasses(ClusterJoinToken, Resource{Type: Cluster, Namespace: systemNamespace}) {
		actions = append(actions, ClusterJoinToken)
	}
	return actions, nil
}

// requirements returns the requirements of all statements together.
func (d *compiledDocument) requirements() (required Requirements) {
	for _, statement := range d.statements {
		required = required.And(statement.requirements)
	}
	return required
}

// lacksStepOf reports whether other demands a kind of step that r does not demand. The kinds are a second factor and approvals.
func (r Requirements) lacksStepOf(other Requirements) bool {
	return r.SecondFactorWithin == 0 && other.SecondFactorWithin != 0 || !r.FactorForEachChange && other.FactorForEachChange ||
		len(r.Approvals) == 0 && len(other.Approvals) > 0
}

// StrictestSecondFactor returns the lowest maximum age of a second factor in the namespaces whose policies bind a caller.
func (s *Set) StrictestSecondFactor(caller Subject) (required Requirements) {
	for _, p := range s.partitionsBinding(caller) {
		required = required.And(p.strictest.OnlyFactor())
	}
	return required
}

// RequirementsAvoidedAs returns the requirements that caller could avoid by acting as a target of another kind or namespace.
// For differences in names and groups, see [Set.RightsBeyondCaller].
func (s *Set) RequirementsAvoidedAs(caller, target Subject) (avoided Requirements) {
	if caller.Principal.Kind == target.Principal.Kind && caller.Principal.Namespace == target.Principal.Namespace {
		return avoided
	}
	ofTarget := statementsAbout(target, s.partitionsAbout(target))
	for _, forbid := range statementsAbout(caller, append(s.partitionsAbout(caller), s.forbidsAvoidableAs(caller, target)...)) {
		if forbid.requirements.IsZero() || forbid.coversPrincipal(target) && !forbid.mentions.principal {
			continue
		}
		if slices.ContainsFunc(ofTarget, func(other statement) bool { return other.permitsActionOf(forbid, target.Principal.Kind) }) {
			avoided = avoided.And(forbid.requirements)
		}
	}
	return avoided
}

// statementsAbout returns the statements of some partitions that cover the subject.
func statementsAbout(subject Subject, partitions []*partition) (found []statement) {
	for _, p := range partitions {
		for _, statement := range p.all {
			if statement.coversPrincipal(subject) {
				found = append(found, statement)
			}
		}
	}
	return found
}

// coversPrincipal reports whether the statement's scope matches the subject.
func (s statement) coversPrincipal(subject Subject) bool {
	if !s.scope.entity.IsZero() && !subject.isIn(s.scope.entity) {
		return false
	}
	kind := s.scope.kind
	if scope, ok := s.tree().Principal.(ast.ScopeTypeIsIn); ok {
		kind = scope.Type
	}
	return kind == "" || kind == cedar.EntityType(entityTypes[subject.Principal.Kind])
}

// permitsActionOf reports whether the statement could permit one of other's actions to a principal of the kind.
func (s statement) permitsActionOf(other statement, kind identity.Kind) bool {
	if s.policy.Effect() != cedar.Permit {
		return false
	}
	for name, spec := range actionSpecs() {
		action := cedar.NewEntityUID("Action", cedar.String(name))
		counts := slices.Contains(spec.Principals, kind) && (!name.NeedsWorkloadPermit(kind) || s.letsWorkloads(name))
		if counts && s.coversAction(action) && other.coversAction(action) {
			return true
		}
	}
	return false
}
