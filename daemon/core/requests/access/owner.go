// SPDX-License-Identifier: Apache-2.0

package access

import (
	"fmt"
	"slices"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// AsOwner changes the target of a request whose usual action the policies deny, if the caller is an owner in the namespace. The request
// then needs the owner's action on the namespace. AsOwner returns the caller's grants of that role, and the operation must keep the
// request within their parts. It returns nil if it has left the target as it was.
func (c *Caller) AsOwner(policies *policy.Set, target *Target, usual, owners policy.Action, namespace identity.Name) []grant.Grant {
	if c.Local() || c.Principal.Kind != identity.Operator {
		return nil
	}
	if !deniesEither(policies, c.PolicyRequest(usual, target.Resource, nil)) {
		return nil
	}
	whole := policy.Resource{Type: policy.Namespace, Namespace: namespace}
	asked := c.PolicyRequest(owners, whole, nil)
	asked.Loosens = new(false) // a forbid of what loosens must not keep an owner from ending a grant
	owned := policies.OwnedParts(asked)
	if owned == nil {
		return nil
	}
	inNamespace := target.Resource // the namespace's own forbids also bind a grant whose policy is stored in system
	inNamespace.Namespace = namespace
	for _, resource := range slices.Compact([]policy.Resource{target.Resource, inNamespace}) {
		target.InPlaceOf = append(target.InPlaceOf, Permission{Action: usual, Resource: resource})
	}
	target.Action, target.Resource = owners, whole
	return owned
}

// checkOwner applies [Target.InPlaceOf] and [Target.Avoided]. If policies cause the refusal, refusing holds their IDs.
func (g *Grant) checkOwner() (refusing []string, _ error) {
	required := g.target.Avoided
	for _, replaced := range g.target.InPlaceOf {
		decision := g.policySet().DecideByForbids(g.policyRequest(replaced))
		if decision.Denied() {
			return decision.Policies, fmt.Errorf("%w: a forbid of %s also binds an owner", ErrDenied, replaced.Action)
		}
		required, refusing = required.And(decision.Requirements), append(refusing, decision.Policies...)
	}
	return refusing, g.require(required)
}
