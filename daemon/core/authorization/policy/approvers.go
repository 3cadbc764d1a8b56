package policy

import (
	"fmt"
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// decidesBreakGlass reports whether a statement counts for [ApprovalBreakGlass]. A permit must name that action. Otherwise every
// administrator could skip all approvals.
func decidesBreakGlass(p *cedar.Policy) bool {
	_, everyAction := (*ast.Policy)(p.AST()).Action.(ast.ScopeTypeAll)
	return p.Effect() == cedar.Forbid || !everyAction
}

// RequirementsToControl returns the approvals for a request that lets caller act as target. If target could approve for
// a policy, the request needs that policy's approvals. Otherwise a requester could create its own approvers, or impersonate them.
func (s *Set) RequirementsToControl(caller, target Subject) (required Requirements) {
	for _, p := range s.partitionsBinding(caller) {
		for _, demand := range p.strictest.Approvals {
			if s.CouldPermit(Request{Principal: target.Principal, Groups: target.Groups, Action: ApprovalApprove, Resource: demand.Policy()}) {
				required = required.And(Requirements{Approvals: []Demand{demand}})
			}
		}
	}
	return required
}

// countApprovers returns how many of the operators could approve a request of requester.
func (s *Set) countApprovers(demand Demand, operators []registry.Identity, requester identity.Principal) (count int) {
	mayApprove := func(caller Subject) bool { return !s.decideFor(caller, ApprovalApprove, demand.Policy(), nil).Denied() }
	for _, operator := range operators {
		if operator.Principal != requester && operator.State == registry.Enabled && slices.ContainsFunc(withCertificateOrSignIn(operator), mayApprove) {
			count++
		}
	}
	return count
}

// checkApproversExist returns [ErrInvalid] if a policy that tx has just stored demands more approvals than it has approvers.
func (s *Store) checkApproversExist(tx *kv.Tx, document *compiledDocument) error {
	required := document.requirements()
	if len(required.Approvals) == 0 {
		return nil
	}
	demand := required.Approvals[0] // there is one for each policy
	var stored []Stored
	for _, namespace := range slices.Compact([]string{System, demand.Namespace.String()}) {
		some, err := readAll(tx, kv.K(keyPrefix, namespace))
		if err != nil {
			return err
		}
		stored = append(stored, some...)
	}
	operators, err := registry.ListOperatorsTx(tx)
	if err != nil {
		return err
	}
	permanent := Compile(s.Current(), stored).Permanent()
	if found := permanent.countApprovers(demand, operators, identity.Principal{}); found < demand.Count {
		return fmt.Errorf("%w: it demands %d approvals, but has only %d approvers; each approver needs permission for %s on this policy, and a certificate or a recent sign-in",
			ErrInvalid, demand.Count, found, ApprovalApprove)
	}
	return nil
}

// DemandsApprovals reports whether the set has the policy of a demand, and whether that policy demands approvals.
func (s *Set) DemandsApprovals(demand Demand) bool {
	document := s.documents[documentKey{demand.Namespace, demand.Name}]
	return document != nil && len(document.requirements().Approvals) > 0
}
