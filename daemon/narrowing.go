package daemon

import (
	"context"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/internal/slicesx"
)

// This file finds what release 0.10.0 narrows: stored statements for "upgrade check", and recent requests for the feature's wait.

// recentRequests is how long a request that the feature would refuse holds it back.
const recentRequests = 30 * 24 * time.Hour

// FindNarrowed names the stored statements that release 0.10.0 narrows, each with its remedy. keys are the exchanges' keys, and identities
// are those of the namespace system. It runs in the client, so that it works while the nodes still run release 0.9.0.
func FindNarrowed(policies []*warderv1.Policy, keys []*warderv1.Credential, identities []*warderv1.Identity) ([]*warderv1.Finding, error) {
	var stored []policy.Stored
	for _, p := range policies {
		at, err := rpc.NamedResource(policy.Policy, p)
		if err != nil {
			return nil, err
		}
		stored = append(stored, policy.Stored{Namespace: at.Namespace, ID: at.Name, Text: p.GetText(), IsForWorkloads: true})
	}
	var resources []policy.Resource
	for _, key := range keys {
		at, err := rpc.NamedResource(policy.Credential, key)
		if err != nil {
			return nil, err
		}
		resources = append(resources, at)
	}
	var callers []policy.Subject
	for _, one := range identities {
		who, err := rpc.ToPrincipal(one.GetPrincipal())
		if err != nil {
			return nil, err
		}
		caller := policy.Subject{Principal: who}
		for _, group := range one.GetGroups() {
			name, err := identity.ParseName(group)
			if err != nil {
				return nil, err
			}
			caller.Groups = append(caller.Groups, name)
		}
		callers = append(callers, caller)
	}
	return slicesx.Map(policy.Compile(nil, stored).FindNarrowed(resources, callers), func(n policy.Narrowed) *warderv1.Finding {
		return &warderv1.Finding{
			Check: warderv1.Check_CHECK_RULES, Severity: warderv1.Severity_SEVERITY_WARNING, Message: n.Problem, Remedy: n.Remedy,
		}
	}), nil
}

// narrowingSearch searches a member's audit log for the requests that the feature would refuse. It is not safe for concurrent use.
type narrowingSearch struct {
	member *member

	// After a search that has found nothing, the next one reads only the newer records, unless policies have changed.
	cleanFor   *policy.Set
	cleanUntil time.Time
}

// searchOverlap covers the records that were being written during the last search.
const searchOverlap = time.Minute

func (s *narrowingSearch) find(ctx context.Context) ([]string, error) {
	m, n := s.member, s.member.shared
	now, policies := n.Clock(), n.Policies.Latest(ctx)
	if err := policies.Err(); err != nil {
		return nil, err
	}
	node := review.Node{
		Log: n.Audit, Identities: n.Identities, Policies: policies, Rows: m.rpcs.Operations(), Namespace: policy.SystemNamespace(),
		Sources: slicesx.Map(m.parts, func(p feature.Parts) review.Source { return p.Review }),
		Since:   now.Add(-recentRequests), Sees: func(identity.Name) bool { return true },
	}
	if deletedUntil := n.Audit.Start().Until; deletedUntil.After(node.Since) {
		node.Since = deletedUntil
	}
	node.Coverage = &warderv1.ReviewCoverage{Since: rpc.Timestamp(node.Since)}
	if policies == s.cleanFor {
		node.Since = s.cleanUntil.Add(-searchOverlap)
	}
	found, err := node.Narrowed(ctx)
	s.cleanFor, s.cleanUntil = nil, now
	if err == nil && len(found) == 0 {
		s.cleanFor = policies
	}
	return found, err
}
