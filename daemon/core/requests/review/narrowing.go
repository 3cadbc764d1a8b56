package review

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// Narrowed describes the requests that the policies have allowed, and that the three rules of release 0.10.0 may refuse or make wait for
// a further step. Secrets and leases that a program still holds count, however old they are. The result is sorted.
func (n *Node) Narrowed(ctx context.Context) ([]string, error) {
	wide, narrowed := n.Policies.WithNarrowing(false), n.Policies.WithNarrowing(true)
	findLoss := func(r *request) (lost check, mayLose bool) {
		if r.reason != "" || !n.isEnabled(r.Principal) {
			return lost, false
		}
		for _, one := range r.checks() {
			canRefuse := one.role != access.Shows && one.role != access.Controls
			if canRefuse && policy.MayLose(wide.Estimate(one.Question), narrowed.Estimate(one.Question)) {
				return one, true
			}
		}
		return lost, false
	}
	found := map[string]bool{}
	s := scan{Node: n, isRead: policy.ReadAttributes(wide), matters: n.isEnabled, rewrite: withRootLogin}
	s.isRead[policy.LoginAttribute] = true
	s.needsFacts = func(r *request) bool {
		if r.isByBot() { // a bot may need an exit that it has not sent lately, so every order counts
			return false
		}
		_, mayLose := findLoss(r)
		return mayLose || r.Action == policy.SSHSign
	}
	s.add = func(r *request) {
		isPersonsOldRead := r.count == 0 && r.Principal.Kind == identity.Operator
		lost, mayLose := findLoss(r)
		if !mayLose || isPersonsOldRead {
			return
		}
		what := fmt.Sprintf("%s on %s by %s", lost.Action, access.ResourceText(r.Resource), r.Principal)
		if lost.Context[policy.LoginAttribute] == policy.RootLogin {
			what += ", for root"
		}
		found[what] = true
	}
	err := s.run(ctx)
	return slices.Sorted(maps.Keys(found)), err
}

func (n *Node) isEnabled(who identity.Principal) bool {
	known, _ := n.Identities.Lookup(who)
	return known.State == registry.Enabled
}

func (r *request) isByBot() bool {
	return r.Principal.Kind == identity.Workload && (r.Action == policy.CredentialUse || r.Action == policy.CredentialSign)
}

// withRootLogin turns the record of a certificate for root and other logins into one for root alone. Such a record has its logins only
// in a note.
func withRootLogin(record *audit.Record) *audit.Record {
	if record.Action != string(policy.SSHSign) || inputOf(record, policy.LoginAttribute).Kind != 0 {
		return record
	}
	logins := verify.DecodeFreeText(verify.NoteIssuedFor, func(name string) string { return inputOf(record, name).Text })
	if !slices.Contains(strings.Split(logins, ","), policy.RootLogin) {
		return record
	}
	forRoot := *record
	forRoot.Inputs = append(slices.Clip(record.Inputs), verify.Input{Name: policy.LoginAttribute, Kind: verify.Text, Text: policy.RootLogin})
	return &forRoot
}
