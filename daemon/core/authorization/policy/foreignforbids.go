package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// This file has the rule that a namespace's forbids bind the callers of [System] who use its resources. No namespace can lock out the
// cluster's administrators, or keep them from an emergency: callers who may write the policies of System are exempt, and so are requests
// that only stop trading or end access.

// withoutPermits returns nil if the partition can deny nothing.
func (p *partition) withoutPermits() *partition {
	forbids := newPartition()
	forbids.broken = p.broken
	for _, s := range p.all {
		if s.policy.Effect() == cedar.Forbid {
			forbids.add(s)
		}
	}
	if len(forbids.all) == 0 && p.broken == nil {
		return nil
	}
	return forbids
}

// forbidsBinding returns the forbids of the resource's namespace that bind a caller of [System], or nil.
func (s *Set) forbidsBinding(r *Request) *partition {
	if r.Principal.Namespace != systemNamespace || r.isFromResourceNamespace() {
		return nil
	}
	p := s.namespaces[r.Resource.Namespace]
	if p == nil || p.forbids == nil {
		return nil
	}
	if r.onlyStops() || !s.isBoundAbroad(Subject{Principal: r.Principal, Groups: r.Groups, SignIn: r.SignIn}) {
		return nil
	}
	return p.forbids
}

// onlyStops reports whether a request halts trading, closes positions, or ends access.
func (r *Request) onlyStops() bool {
	switch r.Action {
	case TradingHalt, "trading.close", IssuerRemove:
		return true
	case IdentityUpdate: // disabling does not loosen
		return !r.loosens()
	}
	return strings.HasSuffix(string(r.Action), ".revoke")
}

// isBoundAbroad reports whether a subject is a caller of [System] whom the forbids of other namespaces bind.
func (s *Set) isBoundAbroad(who Subject) bool {
	if who.Principal.Namespace != systemNamespace || !s.IsNarrowed() {
		return false
	}
	anyPolicy := Resource{Type: Policy, Namespace: systemNamespace, Name: identity.MustName(placeholderPolicyName)}
	return s.decideFor(who, PolicyWrite, anyPolicy, nil).Denied()
}

// foreignForbids returns the forbids that bind a caller of [System], by namespace. It leaves out the namespaces that no permit of the
// caller reaches.
func (s *Set) foreignForbids(who Subject) map[identity.Name]*partition {
	if !s.isBoundAbroad(who) {
		return nil
	}
	own, found := statementsAbout(who, s.partitionsOf(systemNamespace)), map[identity.Name]*partition{}
	for namespace, p := range s.namespaces {
		if namespace == systemNamespace || p.forbids == nil {
			continue
		}
		if slices.ContainsFunc(own, func(one statement) bool { return one.permitsIn(namespace) }) {
			found[namespace] = p.forbids
		}
	}
	return found
}

// permitsIn reports whether a statement of [System] is a permit whose scope has resources of another namespace.
func (s statement) permitsIn(namespace identity.Name) bool {
	onlyOwnTokens := Action(scopeEntity(s.tree().Action).ID) == TokenIssue
	if s.policy.Effect() != cedar.Permit || onlyOwnTokens {
		return false
	}
	only := scopeNamespace(s.tree().Resource)
	return only == "" || only == namespace.String()
}

// partitionsBinding returns the partitions of the subject's namespace and of [System], and the forbids that bind the subject elsewhere.
func (s *Set) partitionsBinding(who Subject) []*partition {
	all := s.partitionsOf(who.Principal.Namespace)
	for _, forbids := range s.foreignForbids(who) {
		all = append(all, forbids)
	}
	return all
}

// forbidsAvoidableAs returns the forbids that bind a caller of [System] in the namespaces that a target can reach.
func (s *Set) forbidsAvoidableAs(caller, target Subject) (all []*partition) {
	for namespace, forbids := range s.foreignForbids(caller) {
		if own := target.Principal.Namespace; own == systemNamespace || own == namespace {
			all = append(all, forbids)
		}
	}
	return all
}

// isSystemPrincipal reports whether an entity is a caller of [System], or can have such callers in it.
func isSystemPrincipal(uid types.EntityUID) bool {
	return namespaceOf(uid) == System && slices.Contains([]types.EntityType{"Operator", "Workload", "Group", "Namespace"}, uid.Type)
}

func forbidsSystemPrincipal(tree *ast.Policy) bool {
	return tree.Effect == ast.EffectForbid && isSystemPrincipal(scopeEntity(tree.Principal))
}

// checkOlderNodesAccept refuses a forbid whose scope names callers of [System] while nodes of release 0.9.0 may run. They would count the
// policy as invalid, and deny every request of its namespace.
func (s *Store) checkOlderNodesAccept(tx *kv.Tx, d *compiledDocument) error {
	if s.narrows == nil || d.document.Namespace == systemNamespace {
		return nil
	}
	if !slices.ContainsFunc(d.statements, func(one statement) bool { return forbidsSystemPrincipal(one.tree()) }) {
		return nil
	}
	if isOn, err := s.narrows(tx); isOn || err != nil {
		return err
	}
	return fmt.Errorf("%w: its forbid binds no caller of %s until the upgrade is finished; see warder upgrade check", ErrInvalid, System)
}
