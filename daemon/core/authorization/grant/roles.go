// SPDX-License-Identifier: Apache-2.0

package grant

import "slices"

// Role names a fixed set of permits.
type Role string

// The roles.
const (
	Viewer   Role = "viewer"
	Reader   Role = "reader"
	Editor   Role = "editor"
	Owner    Role = "owner"
	Planner  Role = "planner"
	Deployer Role = "deployer"
)

var roles = []Role{Viewer, Reader, Editor, Owner, Planner, Deployer}

// OwnerPermit is the ID of the statement that lets an owner see and change grants.
const OwnerPermit = "grant"

// IsBelowOwner reports whether an owner may give and take the role.
func (r Role) IsBelowOwner() bool { return r == Viewer || r == Reader || r == Editor }

func (r Role) isForJobs() bool { return r == Planner || r == Deployer }

// writes reports whether the role has actions that a workload gets only in its own namespace.
func (r Role) writes() bool { return r != Viewer && r != Reader }

// MainAction returns the action that tells a role from the lesser ones.
func (r Role) MainAction() string {
	return map[Role]string{
		Viewer: "credential.read", Reader: "credential.reveal", Editor: "credential.write", Owner: "grant.write",
		Planner: "plan.check", Deployer: "policy.write",
	}[r]
}

// Actions returns the actions that the grant permits, apart from token.issue.
func (g Grant) Actions() (all []string) {
	for _, p := range g.permits() {
		all = append(all, p.actions...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// permit is one statement of a role.
type permit struct {
	id         string
	principal  string
	actions    []string
	conditions []string
	onlySecret bool // it never covers an exchange's key
}

const (
	unlessFinal  = "unless { context.destroys }"
	unlessMoved  = "unless { context.moves }"
	withApproval = "when { context.loosens }"
)

var (
	readsOfFolder = []string{
		"identity.read", "policy.read", "issuer.read", "limit.read", "device.read", "signer.read", "credential.read", "database-role.read",
	}
	writesOfFolder = []string{
		"identity.create", "identity.update", "identity.set-groups", "policy.write", "issuer.add", "issuer.remove", "limit.write",
		"device.configure", "signer.write", "rotation.configure",
	}
	// writesOfLogins create the secret of a database source, and change its schedule.
	writesOfLogins  = []string{"credential.write", "credential.rotate"}
	writesOfSecrets = []string{"credential.write", "credential.rotate", "credential.delete"}
)

func (g Grant) permits() []permit {
	who := g.Who.scope()
	switch g.Role {
	case Viewer:
		return []permit{{"read", who, []string{"credential.read"}, g.conditions("vault_path"), true}}
	case Reader:
		return []permit{g.readPermit()}
	case Editor:
		return g.editorPermits()
	case Owner:
		return append(g.editorPermits(), permit{id: OwnerPermit, principal: who, actions: []string{"grant.read", "grant.write"}})
	case Planner:
		return []permit{{id: "read", principal: who, actions: readsOfFolder}, {id: "check", principal: who, actions: []string{"plan.check"}}}
	default:
		return []permit{
			{id: "read", principal: who, actions: readsOfFolder},
			{id: "apply", principal: who, actions: writesOfFolder},
			{"database-roles", who, []string{"database-role.write"}, []string{withApproval}, false},
			{"logins", who, writesOfLogins, []string{withApproval}, true},
		}
	}
}

func (g Grant) readPermit() permit {
	return permit{"read", g.Who.scope(), []string{"credential.read", "credential.reveal"}, g.conditions("vault_path"), true}
}

func (g Grant) editorPermits() []permit {
	all, who, restore := []permit{g.readPermit()}, g.Who.scope(), []string{"credential.restore"}
	switch {
	case g.Who.Kind == Workload: // only a person restores
	case g.Path == "":
		all = append(all, permit{"edit", who, slices.Concat(writesOfSecrets, restore), g.editConditions("vault_path"), true})
	default:
		all = append(all,
			permit{"edit", who, writesOfSecrets, g.editConditions("vault_path"), true},
			permit{"restore", who, restore, g.editConditions("restored_path"), true})
	}
	if g.Who.Kind != Operator && g.mayWorkloadsWrite() { // only a permit that names Workload lets one write
		all = append(all, permit{"workloads-edit", g.Who.workloadScope(), writesOfSecrets, g.editConditions("vault_path"), true})
	}
	return all
}

// conditions keep a permit within the part. pathAttribute is the attribute of the context that has the path.
func (p Part) conditions(pathAttribute string) []string {
	switch {
	case p.Path != "":
		return []string{`when { context.` + pathAttribute + ` like "` + p.Path + `" }`}
	case p.Prefix != "":
		return []string{`when { resource is Credential && resource.name like "` + p.Prefix + `*" }`}
	}
	return nil
}

func (p Part) editConditions(pathAttribute string) []string {
	if p == (Part{}) {
		return []string{unlessFinal}
	}
	return append(p.conditions(pathAttribute), unlessFinal, unlessMoved)
}
