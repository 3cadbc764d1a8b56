package policy

import (
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/base/identity"
)

// A forbid protects nothing if what it names does not exist, or is beyond the namespace in which the forbid is stored.
// This file has the second rule, and names.go the first.

// checkForbidReaches refuses a forbid for an entity of another namespace, unless requests can join both namespaces.
func (r statementReviewer) checkForbidReaches() {
	own := r.statement.document.namespace.String()
	for _, uid := range r.statement.neededEntities() {
		if r.statement.sees(string(uid.ID)) || r.isJoinedWith(uid) {
			continue
		}
		r.refuseUnlessMeant(uid, "this forbid protects nothing, because no request for the namespace "+own+" involves "+uid.String(),
			"store the policy in the namespace "+namespaceOf(uid)+" or in "+System)
	}
}

// checkNamespaceIsUsed refuses a policy in a namespace that has nothing, if it only forbids, and names nothing that shows where it belongs.
func (r statementReviewer) checkNamespaceIsUsed(all []statement) {
	if slices.ContainsFunc(all, func(s statement) bool { return s.policy.Effect() == cedar.Permit || len(s.neededEntities()) > 0 }) {
		return
	}
	own := namespaceEntity(r.statement.document.namespace)
	if r.IsIncomplete {
		return
	}
	if _, _, isMissing := r.describeMissing(own); isMissing && !r.hasPeople(string(own.ID)) {
		r.refuseUnlessMeant(own, "this policy protects nothing, because its namespace "+string(own.ID)+" has no identities and no credentials",
			"store it in the namespace that it is for, or in "+System)
	}
}

// neededEntities adds the resource in the scope to [statement.neededToForbid].
func (s statement) neededEntities() []types.EntityUID {
	if s.policy.Effect() != cedar.Forbid {
		return nil
	}
	all := append(s.neededToForbid(), scopeEntity(s.tree().Resource))
	return slices.DeleteFunc(all, func(uid types.EntityUID) bool { return uid.IsZero() || uid.Type == "Action" })
}

// sees reports whether an entity is in a namespace whose requests the statement decides.
func (s statement) sees(id string) bool {
	own := s.document.namespace.String()
	return own == System || strings.HasPrefix(id+"/", own+"/")
}

func namespaceOf(uid types.EntityUID) string {
	namespace, _, _ := strings.Cut(string(uid.ID), "/")
	return namespace
}

// isJoinedWith reports whether a request can involve both the statement's namespace and an entity of another. Callers of [System],
// mapped groups and shared secrets join namespaces.
func (r statementReviewer) isJoinedWith(foreign types.EntityUID) bool {
	own := r.statement.document.namespace.String()
	if r.isNarrowed() && isSystemPrincipal(foreign) {
		return foreign != groupEntity(identity.Group{Namespace: systemNamespace, Name: identity.MustName(AdminGroup)}) // they are exempt
	}
	if r.createsPeopleIn(own) { // their groups can be in any namespace
		return true
	}
	mayBePerson := foreign.Type == "Operator" || ResourceType(foreign.Type) == Namespace
	if mayBePerson && r.hasPeople(own) {
		return true
	}
	return slices.ContainsFunc(r.sharingPermits(), func(share statement) bool {
		reader, secret := scopeEntity(share.tree().Principal), scopeEntity(share.tree().Resource)
		if ResourceType(foreign.Type) == Credential {
			return secret == foreign && namespaceOf(reader) == own
		}
		sides := []string{namespaceOf(reader), namespaceOf(secret)}
		return slices.Contains(sides, own) && slices.Contains(sides, namespaceOf(foreign))
	})
}

// hasPeople reports whether an issuer creates people in a namespace, or maps a group to it.
func (r *Reviewer) hasPeople(namespace string) bool {
	for group := range r.idsOf(types.EntityType(MappedGroup)) {
		if strings.HasPrefix(group, namespace+"/") {
			return true
		}
	}
	return r.createsPeopleIn(namespace)
}

// sharingPermits returns the stored and the planned statements with @share.
func (r *Reviewer) sharingPermits() (shares []statement) {
	if r.Stored != nil {
		for _, system := range r.Stored.partitionsOf(systemNamespace) {
			shares = append(shares, system.all...)
		}
	}
	for _, planned := range r.PlannedPolicies {
		if planned.Namespace != systemNamespace {
			continue
		}
		if compiled, err := compileDocument(planned); err == nil { // its own step reports the error
			shares = append(shares, compiled.statements...)
		}
	}
	return slices.DeleteFunc(shares, func(s statement) bool { return !s.shares })
}
