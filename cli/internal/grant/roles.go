// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Role names a fixed set of permits. A grant stores their text, so no later release widens it.
type Role string

// The roles.
const (
	Viewer   Role = "viewer"
	Reader   Role = "reader"
	Editor   Role = "editor"
	Planner  Role = "planner"
	Deployer Role = "deployer"
)

// Roles lists all roles.
var Roles = []Role{Viewer, Reader, Editor, Planner, Deployer}

func (r Role) isForJobs() bool { return r == Planner || r == Deployer }

func (r Role) needsOwnNamespace() bool { return r == Editor || r.isForJobs() }

// MainAction returns the action that tells a role from the lesser ones, and the type of its resources.
func (r Role) MainAction() (action, resourceType string) {
	switch r {
	case Viewer:
		return "credential.read", "credential"
	case Reader:
		return "credential.reveal", "credential"
	case Editor:
		return "credential.write", "credential"
	case Planner:
		return "plan.check", "identity"
	default:
		return "policy.write", "policy"
	}
}

// permit is one statement of a role.
type permit struct {
	id         string
	principal  string
	actions    []string
	condition  string
	onlySecret bool // it never covers an exchange's key
}

const (
	unlessFinal  = "unless { context.destroys }"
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
	writesOfLogins = []string{"credential.write", "credential.rotate"}
)

func (g Grant) permits() []permit {
	who := g.Who.Scope()
	switch g.Role {
	case Planner:
		return []permit{{id: "read", principal: who, actions: readsOfFolder}, {id: "check", principal: who, actions: []string{"plan.check"}}}
	case Deployer:
		return []permit{
			{id: "read", principal: who, actions: readsOfFolder},
			{id: "apply", principal: who, actions: writesOfFolder},
			{id: "database-roles", principal: who, actions: []string{"database-role.write"}, condition: withApproval},
			{id: "logins", principal: who, actions: writesOfLogins, condition: withApproval, onlySecret: true},
		}
	default:
		return g.permitsForSecrets()
	}
}

func (g Grant) permitsForSecrets() []permit {
	read := permit{id: "read", principal: g.Who.Scope(), actions: []string{"credential.read", "credential.reveal"}, onlySecret: true}
	if g.Role == Viewer {
		read.actions = read.actions[:1]
	}
	all := []permit{read}
	if g.Role != Editor {
		return all
	}
	writes := []string{"credential.write", "credential.rotate", "credential.delete"}
	if g.Who.Kind != Workload { // only a person restores
		all = append(all, permit{"edit", g.Who.Scope(), slices.Concat(writes, []string{"credential.restore"}), unlessFinal, true})
	}
	if g.Who.Kind != Operator && g.mayWorkloadsWrite() { // only a permit that names Workload lets one write
		all = append(all, permit{"workloads-edit", g.Who.WorkloadScope(), writes, unlessFinal, true})
	}
	return all
}

func (g Grant) statements() string {
	var texts []string
	for _, p := range g.permits() {
		texts = append(texts, g.render(p))
	}
	if g.Who.Kind != Operator && !g.Role.isForJobs() { // operators read without tokens
		texts = append(texts, TokenPermit(g.Who, g.End))
	}
	return strings.Join(texts, "\n")
}

func (g Grant) render(p permit) string {
	var text strings.Builder
	if p.onlySecret {
		text.WriteString(OnlySecret)
	}
	fmt.Fprintf(&text, "%s@id(%q)\npermit (\n    %s,\n    action in [\n", EndAnnotation(g.End), p.id, p.principal)
	var actions []string
	for _, action := range p.actions {
		actions = append(actions, fmt.Sprintf("        Action::%q", action))
	}
	fmt.Fprintf(&text, "%s\n    ],\n    resource in Namespace::%q\n)", strings.Join(actions, ",\n"), g.Namespace)
	if p.condition != "" {
		text.WriteString("\n" + p.condition)
	}
	return text.String() + ";\n"
}

// OnlySecret keeps a permit from covering an exchange's key, or tokens for anything else.
const OnlySecret = `@only("secret")` + "\n"

// TokenPermit returns the statement that lets workloads get tokens for the secrets of the same policy.
func TokenPermit(who Who, end time.Time) string {
	const format = `@id("token")` + "\n" + `permit (%s, action == Action::"token.issue", resource);` + "\n"
	return OnlySecret + EndAnnotation(end) + fmt.Sprintf(format, who.WorkloadScope())
}
