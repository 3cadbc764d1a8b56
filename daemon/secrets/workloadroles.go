package secrets

import (
	"context"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
)

// This file lets a CI job keep database roles in a folder. A role can hand out whatever the database's administrator can. So a job only
// borrows the right: each change waits for the approval of an operator who has database.write for the same objects.

var (
	roleWrite = policy.Declare(policy.ActionSpec{
		Name: "database-role.write", Resources: []policy.ResourceType{policy.DatabaseRole},
		Doc: "store a role for an existing database, or give it to a secret, once an operator with database.write has approved that",
	})
	roleRead = policy.Declare(policy.ActionSpec{
		Name: "database-role.read", Resources: []policy.ResourceType{policy.Namespace},
		Doc: "list database roles",
	})
)

func isWorkload(caller access.Caller) bool { return caller.Principal.Kind == identity.Workload }

// databasesTarget resolves a request to list databases and their roles.
func databasesTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.NamespaceTarget(ctx, caller, message)
	if isWorkload(caller) {
		target.Action = roleRead
	}
	return target, err
}

// judgeRoleApprovers names the rights that the approvers of a workload's role need.
func judgeRoleApprovers(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if role := change.Target.Resource; isWorkload(change.Caller) {
		database := policy.Resource{Type: policy.Database, Namespace: role.Namespace, Name: change.Target.Object.(identity.Name)}
		change.ApproverNeeds = []access.Right{{Action: databaseWrite, Resource: role}, {Action: databaseWrite, Resource: database}}
	}
	return nil
}

// needRole lets a change give a role's rights to the readers of a secret.
func needRole(change *access.Change, name identity.Name) {
	role := policy.Resource{Type: policy.DatabaseRole, Namespace: change.Target.Resource.Namespace, Name: name}
	if !isWorkload(change.Caller) {
		change.Needs = append(change.Needs, access.Permission{Action: databaseWrite, Resource: role})
		return
	}
	change.Needs = append(change.Needs, access.Permission{Action: roleWrite, Resource: role})
	change.ApproverNeeds = append(change.ApproverNeeds, access.Right{Action: databaseWrite, Resource: role})
}
