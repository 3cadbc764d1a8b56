// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"context"
	"slices"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/credential"
)

// labelFilter hides the labels and expiry dates of a listed credential if a forbid keeps the caller from credential.read on it.
// It serves one request.
type labelFilter struct {
	service   credentialService
	rules     *policy.Set
	mayForbid map[identity.Name]bool // by namespace; see [policy.Set.MayForbidIn]
}

func (s credentialService) newLabelFilter(rules *policy.Set) labelFilter {
	return labelFilter{service: s, rules: rules, mayForbid: map[identity.Name]bool{}}
}

// hides reports whether the list leaves out a credential's labels and expiry dates.
func (f labelFilter) hides(ctx context.Context, c *credential.Summary) bool {
	if !f.mayHideIn(ctx, c.Handle.Namespace) {
		return false
	}
	caller := rpc.CallerOf(ctx)
	asked := caller.PolicyRequest(policy.CredentialRead, c.Handle.Resource(), f.service.pathContext(ctx, f.rules, c))
	read := f.rules.Decide(asked)
	lacksOnlyAPermit := read.Denied() && len(read.Policies)+len(read.Errors) == 0
	return !lacksOnlyAPermit && !read.AllowsWith(asked.SignIn)
}

// mayHideIn spares most lists a decision for each credential.
func (f labelFilter) mayHideIn(ctx context.Context, namespace identity.Name) bool {
	mayForbid, isKnown := f.mayForbid[namespace]
	if !isKnown {
		caller, whole := rpc.CallerOf(ctx), policy.Resource{Type: policy.Namespace, Namespace: namespace}
		mayForbid = f.rules.MayForbidIn(caller.PolicyRequest(policy.CredentialRead, whole, nil))
		f.mayForbid[namespace] = mayForbid
	}
	return mayForbid
}

// asListed returns what a list shows of a credential.
func (f labelFilter) asListed(ctx context.Context, c credential.Credential) credential.Credential {
	expires := func(v credential.Version) bool { return !v.Expires.IsZero() }
	if c.Labels == (credential.Labels{}) && !slices.ContainsFunc(c.Versions, expires) {
		return c
	}
	if !f.hides(ctx, c.Summary()) {
		return c
	}
	c.Labels, c.Versions = credential.Labels{}, slices.Clone(c.Versions)
	for i := range c.Versions {
		c.Versions[i].Expires = time.Time{}
	}
	return c
}
