package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/keystore/kv"
)

// This file has the built-in rules for what an identity provider says. A provider can invent people and claim any group, so it must not
// reach an action that leads to more rights. No policy can change these rules:
//
//   - Every action that is not among the providerActions is reserved. A new action is therefore reserved until it is listed.
//   - A reserved action is decided as if the session had no mapped group. No permit of it counts for a person whom an issuer has created.
//   - For the resources of a namespace, a session with a mapped group of that namespace counts as one of its callers.
//     The forbids of the principal's own namespace still apply.

// providerActions are the actions that mapped groups and created people can get.
var providerActions = []Action{
	"system.status", "cluster.read", "backup.read", "audit.read",
	"identity.read", "issuer.read", "policy.read", "policy.test", "policy.review",
	"grant.read", "grant.write", // they count only with the role owner, which no group can have
	"credential.write", "credential.read", "credential.reveal", "credential.rotate", "credential.sign", "credential.use",
	"credential.delete", "credential.restore", "rotation.configure", "rotation.run",
	"key.create", "key.read", "key.rotate", "key.sign", "key.encrypt", "key.decrypt", "key.rewrap", "key.destroy",
	"key.certify", "key.reset-version",
	"token.issue", "token.inspect", "token.revoke", "token.federate", "token.delegate",
	"database.read", "database.connect", "database.revoke", "signer.read", "ssh.sign", "ssh.forward", "device.read",
	"certificate.revoke", // not certificate.issue: a certificate would outlast the session
	"trading.halt", "trading.resume", "trading.close", "limit.write", "limit.read",
	"alert.read", "alert.acknowledge", "notify.read", "notify.write",
}

// IsReserved reports whether neither a mapped group nor a created person can get the action.
func (a Action) IsReserved() bool { return !slices.Contains(providerActions, a) }

// LastSeen returns the facts of an identity's last sign-in at a provider that the built-in rules read. It is for questions about an
// identity that is not the caller.
func LastSeen(known registry.Identity) SignIn {
	return SignIn{Groups: known.SeenGroups, IsCreated: known.IsCreated()}
}

func (r *Request) isReserved() bool { return r.Approves || r.Action.IsReserved() }

// mappedGroups returns the session's groups, if they count for the request.
func (r *Request) mappedGroups() identity.MappedGroups {
	if len(r.SignIn.Groups) == 0 || r.isReserved() {
		return nil
	}
	return r.SignIn.Groups
}

// isAboveCeiling reports whether a created person asks for a reserved action.
func (r *Request) isAboveCeiling() bool { return r.SignIn.IsCreated && r.isReserved() }

// isFromResourceNamespace reports whether the principal counts as a caller of the resource's namespace.
func (r *Request) isFromResourceNamespace() bool {
	return r.Principal.Namespace == r.Resource.Namespace || r.mappedGroups().HasNamespace(r.Resource.Namespace)
}

// principalName returns the attribute principal.name. The provider chooses a created person's name, so that has the namespace before it.
// It then never equals the name of a registered identity, a secret or a login.
func (r *Request) principalName() string {
	if r.SignIn.IsCreated {
		return r.Principal.Namespace.String() + "/" + r.Principal.Name.String()
	}
	return r.Principal.Name.String()
}

// mappedParents returns the entities that the principal is in because of its mapped groups.
func (r *Request) mappedParents() (parents []types.EntityUID) {
	groups := r.mappedGroups()
	for _, group := range groups {
		parents = append(parents, groupEntity(group))
	}
	if groups.HasNamespace(r.Resource.Namespace) {
		parents = append(parents, namespaceEntity(r.Resource.Namespace))
	}
	return parents
}

func groupEntity(group identity.Group) types.EntityUID {
	return types.NewEntityUID("Group", types.String(group.String()))
}

// MappedGroup is the type under which a [ResourceLister] lists the groups that issuers map to. No action applies to it.
const MappedGroup ResourceType = "MappedGroup"

func (r *Reviewer) isMapped(uid types.EntityUID) bool {
	return uid.Type == "Group" && r.idsOf(types.EntityType(MappedGroup))[string(uid.ID)]
}

// mappedMembersIn describes the members of the mapped groups that are in a statement's scope.
func (r *Reviewer) mappedMembersIn(s statement) (members []string) {
	if s.document.namespace == systemNamespace && s.scope.entity.IsZero() { // it covers them as identities of their own namespace
		return nil
	}
	for id := range r.idsOf(types.EntityType(MappedGroup)) {
		namespace, name, _ := strings.Cut(id, "/")
		member := Subject{Groups: []identity.Name{identity.MustName(name)}}
		member.Principal = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName(namespace)}
		if s.coversNamespace(member.Principal.Namespace) && s.coversPrincipal(member) {
			members = append(members, "the provider's members of "+id)
		}
	}
	slices.Sort(members)
	return members
}

// checkMappedGroups refuses a forbid that a provider can lift by leaving out a group. A group after "unless" is safe: without it, the
// forbid applies.
func (r statementReviewer) checkMappedGroups() {
	for _, uid := range r.statement.neededToForbid() {
		if r.isMapped(uid) {
			r.add(&r.found.Errors, string(uid.ID), "this forbid is no protection, because the identity provider can leave out "+uid.String(),
				"permit less, or forbid everybody unless they are in a group")
		}
	}
}

// neededToForbid returns the entities without which a forbid may not apply. A permit has none.
func (s statement) neededToForbid() []types.EntityUID {
	if s.policy.Effect() != cedar.Forbid {
		return nil
	}
	onlyWhen := *s.tree()
	onlyWhen.Conditions = slices.DeleteFunc(slices.Clone(onlyWhen.Conditions), isPlainUnless)
	return append(findConditionReferences(&onlyWhen).entities, scopeEntity(onlyWhen.Principal))
}

// ErrForbidsMappedGroup refuses to let a provider choose the members of a group that a forbid names.
var ErrForbidsMappedGroup = problem.Public(problem.InvalidArgument, "the identity provider could lift a forbid by leaving out a group",
	problem.Hint("map another group, or first change the policy to forbid everybody unless they are in a group"))

// MappedGroupError is an [ErrForbidsMappedGroup]. Its text leaves out the statement, because the caller may be unable to read policies.
type MappedGroupError struct {
	Group     identity.Group
	Policy    Resource
	Statement string
}

func (e MappedGroupError) Error() string {
	return fmt.Sprintf("%v: a policy names %s", ErrForbidsMappedGroup, e.Group)
}

func (e MappedGroupError) Unwrap() error { return ErrForbidsMappedGroup }

// WithStatement returns the error for a caller who may read the policy.
func (e MappedGroupError) WithStatement() error {
	return fmt.Errorf("%w: %s names %s", ErrForbidsMappedGroup, e.Statement, e.Group)
}

// CheckMappableTx returns a [MappedGroupError] if a stored forbid depends on one of the groups.
func CheckMappableTx(tx *kv.Tx, groups identity.MappedGroups) error {
	if len(groups) == 0 {
		return nil
	}
	all, err := readAll(tx, kv.K(keyPrefix))
	if err != nil {
		return err
	}
	for _, document := range Compile(nil, slices.DeleteFunc(all, lacksForbid)).documents {
		for _, s := range document.statements {
			needed := s.neededToForbid()
			if at := slices.IndexFunc(groups, func(g identity.Group) bool { return slices.Contains(needed, groupEntity(g)) }); at >= 0 {
				return MappedGroupError{groups[at], Resource{Policy, s.document.namespace, s.document.name}, string(s.id)}
			}
		}
	}
	return nil
}

func lacksForbid(stored Stored) bool { return !strings.Contains(stored.Text, "forbid") }

// isPlainUnless reports whether a condition is an "unless" without a negation.
func isPlainUnless(condition ast.ConditionType) bool {
	for term := range terms([]ast.ConditionType{condition}) {
		switch term := term.(type) {
		case ast.NodeTypeNot, ast.NodeTypeIfThenElse:
			return false
		case ast.NodeValue:
			if _, isBoolean := term.Value.(types.Boolean); isBoolean { // as in (principal in G) == false
				return false
			}
		}
	}
	return condition.Condition == ast.ConditionUnless
}
