package policy

import (
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
)

// This file has the built-in rules for workloads that store credentials and apply a folder. No policy can change them:
//
//   - Only a permit counts whose scope names the kind Workload and the action, and that release 0.4.0 or later has stored.
//   - A workload acts only in its own namespace, never in [System], and never on an operator.
//   - Whatever loosens needs an operator's approval. [IdentityIssueCertificate] is not among these actions: its permits are older.

// workloadActions are the actions to which these rules apply. No workload could have them before release 0.4.0.
var workloadActions = []Action{ // by their names, because [Declare] reads this list
	"credential.write", "credential.rotate", "identity.create", "identity.update", "identity.set-groups",
	"issuer.add", "issuer.read", "issuer.remove", "policy.write", "policy.read", "limit.write", "device.configure",
	"device.enrolment-token", "signer.write", "database-role.write", "database-role.read", "credential.delete",
}

// NeedsWorkloadPermit reports whether a principal of the kind gets the action only under the built-in rules for workloads.
func (a Action) NeedsWorkloadPermit(kind identity.Kind) bool {
	return kind == identity.Workload && slices.Contains(workloadActions, a)
}

func (r *Request) needsWorkloadPermit() bool { return r.Action.NeedsWorkloadPermit(r.Principal.Kind) }

// breaksWorkloadRules reports whether a statement is a permit that the built-in rules ignore for the request.
func (r *Request) breaksWorkloadRules(s statement) bool {
	if !r.needsWorkloadPermit() || s.policy.Effect() == cedar.Forbid {
		return false
	}
	own := r.Principal.Namespace
	return !s.letsWorkloads(r.Action) || r.Resource.Namespace != own || own == systemNamespace || r.Context["kind"] == identity.Operator.String()
}

// letsWorkloads reports whether a statement of a set can permit one of the workloadActions to a workload.
func (s statement) letsWorkloads(action Action) bool {
	if action == CredentialDelete && !s.hasSecretChanges {
		return false
	}
	return s.isForWorkloads && permitsWorkloads(s.policy, action)
}

// permitsWorkloads reports whether the scope of a permit names both workloads and the action.
func permitsWorkloads(p *cedar.Policy, action Action) bool {
	return p.Effect() == cedar.Permit && scopeNamesKind(p, "Workload") && scopeNamesAction(p, cedar.NewEntityUID("Action", cedar.String(action)))
}

func scopeNamesKind(p *cedar.Policy, kind cedar.EntityType) bool {
	principal := (*ast.Policy)(p.AST()).Principal
	isIn, _ := principal.(ast.ScopeTypeIsIn)
	key := scopeOf(principal)
	return slices.Contains([]cedar.EntityType{key.kind, key.entity.Type, isIn.Type}, kind)
}

// permitsWorkloadActions reports whether the statement is a permit that names workloads and one of the workloadActions.
func (s statement) permitsWorkloadActions() bool {
	return slices.ContainsFunc(workloadActions, func(action Action) bool { return permitsWorkloads(s.policy, action) })
}

func (d *compiledDocument) permitsWorkloadActions() bool {
	return slices.ContainsFunc(d.statements, statement.permitsWorkloadActions)
}

// HasDormantPermits reports whether a policy has permits for workloads that count only once it is stored again. Earlier releases accepted
// and ignored such a permit if it also named another action, and an upgrade must not give it power.
func (s Stored) HasDormantPermits() bool {
	if !strings.Contains(s.Text, "Workload") && !strings.Contains(s.Text, VaultPathAttribute) {
		return false
	}
	compiled, err := compileDocument(s.Document)
	if err != nil {
		return false
	}
	if !s.IsForWorkloads && compiled.permitsWorkloadActions() {
		return true
	}
	return !s.HasSecretChanges && compiled.dependsOnSecretChanges()
}

// demandApproval adds an approval to the decision about a workload's change that loosens. The approvers are those of the policy that permits
// the change. A policy of [System] comes first, because the workload can never change it.
func (s *Set) demandApproval(r *Request, d Decision) Decision {
	if d.Denied() || !r.needsWorkloadPermit() || !r.loosens() {
		return d
	}
	var permitting documentKey
	for _, id := range d.Policies {
		if _, isForbid := s.requirements[cedar.PolicyID(id)]; !isForbid && permitting.namespace != systemNamespace {
			names := strings.FieldsFunc(id, func(c rune) bool { return c == '/' || c == '#' })
			permitting = documentKey{identity.MustName(names[0]), identity.MustName(names[1])}
		}
	}
	approval := Requirements{Approvals: []Demand{{Namespace: permitting.namespace, Name: permitting.name, Count: 1}}}
	return Decision{Requirements: d.Requirements.And(approval), Policies: d.Policies}
}
