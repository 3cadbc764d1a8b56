package policy

import (
	"cmp"
	"fmt"
	"slices"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
)

// ErrLocksOut means that the caller could not repeat or undo a change.
var ErrLocksOut = problem.Public(problem.IllegalState, "the change would lock you out",
	problem.Hint("let another operator apply this, or use the command for the single object"))

// OwnAccess is what decides whether a caller can read and change the configuration.
type OwnAccess struct {
	Policies  *Set
	Caller    Subject
	Operators []registry.Identity // those who may be the caller's approvers
}

// CheckKeptIn returns [ErrLocksOut] unless the caller can, in after, still read the configuration of the namespaces and write their policies
// as in a. If that newly needs a second factor, the result demands one, as proof that the caller has any.
func (a OwnAccess) CheckKeptIn(after OwnAccess, namespaces []identity.Name) (required Requirements, _ error) {
	for _, r := range a.requests(after.Policies, namespaces) {
		was, is := a.decide(r), after.decide(r)
		gainsFactor := is.Requirements.SecondFactorWithin != 0 && was.Requirements.SecondFactorWithin == 0
		switch {
		case was.Denied():
		case is.Denied(), gainsFactor && a.Caller.Principal.Kind != identity.Operator:
			return required, fmt.Errorf("%w: %s on %s would be denied to you", ErrLocksOut, r.Action, r.Resource.id())
		case after.lacksApprovers(is) && !a.lacksApprovers(was):
			return required, fmt.Errorf("%w: too few other operators with a certificate or a recent sign-in could approve your %s on %s",
				ErrLocksOut, r.Action, r.Resource.id())
		case gainsFactor:
			required.SecondFactorWithin = maxSecondFactorAge
		}
	}
	return required, nil
}

// requests returns what the caller needs to repeat or undo a plan. Only the policies of two namespaces decide about a caller.
func (a OwnAccess) requests(later *Set, namespaces []identity.Name) (all []Request) {
	own := a.Caller.Principal
	var policies []Resource
	for _, set := range []*Set{a.Policies, later} {
		for key := range set.documents {
			if key.namespace == systemNamespace || key.namespace == own.Namespace {
				policies = append(policies, Resource{Type: Policy, Namespace: key.namespace, Name: key.name})
			}
		}
	}
	slices.SortFunc(policies, func(a, b Resource) int { return cmp.Compare(a.id(), b.id()) })
	for _, one := range slices.Compact(policies) {
		all = append(all, Request{Action: PolicyWrite, Resource: one}, Request{Action: PolicyRead, Resource: one})
	}
	for _, namespace := range append([]identity.Name{systemNamespace, own.Namespace}, namespaces...) {
		all = append(all, Request{Action: PolicyWrite, Resource: Resource{Type: Policy, Namespace: namespace, Name: identity.MustName(placeholderPolicyName)}})
		for _, action := range []Action{PolicyRead, IdentityRead, IssuerRead, LimitRead, "device.read"} {
			all = append(all, Request{Action: action, Resource: Resource{Type: Namespace, Namespace: namespace}})
		}
	}
	return append(all, Request{Action: IdentityRead, Resource: Resource{Type: Identity, Namespace: own.Namespace, Name: own.Name}})
}

func (a OwnAccess) decide(r Request) Decision {
	return a.Policies.decideFor(a.Caller, r.Action, r.Resource, nil)
}

func (a OwnAccess) lacksApprovers(d Decision) bool {
	return slices.ContainsFunc(d.Requirements.Approvals, func(demand Demand) bool {
		return a.Policies.countApprovers(demand, a.Operators, a.Caller.Principal) < demand.Count
	})
}
