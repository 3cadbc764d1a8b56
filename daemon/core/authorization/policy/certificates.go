package policy

import (
	"slices"

	"github.com/cedar-policy/cedar-go"

	"warder/daemon/core/base/identity"
)

// This file has the two actions about certificates that count only where a policy names them.
// Policies from before release 0.1.0 rely on that.

// AllowsRenewal reports whether the principal of r may renew its own certificate. It ignores r's action and resource.
// Renewal needs no permission, unless the principal is a device and a policy that decides about it names [DeviceRenew].
func (s *Set) AllowsRenewal(r Request) bool {
	if r.Principal.Kind != identity.Device {
		return true
	}
	r.Action, r.Resource = DeviceRenew, Resource{Type: Device, Namespace: r.Principal.Namespace, Name: r.Principal.Name}
	return s.renewalIsOpen(r) || s.Decide(r).Allow
}

// renewalIsOpen reports whether no policy that decides r names [DeviceRenew].
func (s *Set) renewalIsOpen(r Request) bool {
	return s.broken == nil && !slices.ContainsFunc(s.applicablePartitions(r), func(p *partition) bool { return p.namesRenewal })
}

// letsWorkloadsIssue reports whether the scope of a permit names both workloads and [IdentityIssueCertificate].
func letsWorkloadsIssue(p *cedar.Policy) bool { return permitsWorkloads(p, IdentityIssueCertificate) }

// decidesIssuingByWorkload reports whether a statement counts when a workload issues a certificate. In release 0.1.0, a permit for
// every action or for a whole group gives no workload this right, and an upgrade must not add it.
func decidesIssuingByWorkload(p *cedar.Policy) bool {
	return p.Effect() == cedar.Forbid || letsWorkloadsIssue(p)
}
