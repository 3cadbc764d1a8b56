// SPDX-License-Identifier: Apache-2.0

package access

import (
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
	if owned != nil {
		target.Action, target.Resource = owners, whole
	}
	return owned
}
