package policy

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
	"warder/internal/policynote"
	"warder/keystore/kv"
)

// This file has the rules for a statement that names an entity which does not exist.

// PeopleNamespace is the type under which a [ResourceLister] lists the namespaces in which issuers create people. No action applies to it.
const PeopleNamespace ResourceType = "PeopleNamespace"

// ExpectIdentity lets policies name an identity that their plan creates.
func (r *Reviewer) ExpectIdentity(who identity.Principal) {
	entity := Subject{Principal: who}.entities()[0]
	if ids := r.idsOf(entity.Type); ids != nil {
		ids[string(entity.ID)] = true
	}
	r.idsOf("Identity")[string(entity.ID)] = true
	r.idsOf("Namespace")[who.Namespace.String()] = true
}

// ExpectGroups lets policies name the groups that their plan gives to an identity of a namespace.
func (r *Reviewer) ExpectGroups(namespace string, groups []string) {
	for _, group := range groups {
		r.idsOf("Group")[namespace+"/"+group] = true
	}
}

// checkExists refuses a statement that does nothing of what its author meant, because an entity is missing. Other missing entities get
// a warning.
func (r statementReviewer) checkExists(uid types.EntityUID) {
	if !r.isMissing(uid) {
		return
	}
	isNeeded := r.needs(uid)
	if !isNeeded && len(r.found.Warnings) >= maxProblems {
		return
	}
	message, hint, isMissing := r.describeMissing(uid)
	switch {
	case !isMissing:
	case isNeeded:
		r.refuseUnlessMeant(uid, message, hint)
	case uid.Type == "Group" && r.IsPlan && r.isSpeltAsMeant(uid): // a folder often has a group's policy before its first member
	default:
		r.warn(string(uid.ID), message, hint)
	}
}

func (r statementReviewer) isSpeltAsMeant(uid types.EntityUID) bool {
	return policynote.Has(r.text.document, uid.String()) || !r.resemblesAnother(uid)
}

// refuseUnlessMeant only warns if the policy says that the entity may be missing.
func (r statementReviewer) refuseUnlessMeant(uid types.EntityUID, message, hint string) {
	if policynote.Has(r.text.document, uid.String()) {
		r.warn(string(uid.ID), message, hint)
		return
	}
	if !slices.ContainsFunc(r.found.Errors, func(p Problem) bool { return p.Message == message }) {
		if !strings.HasSuffix(hint, "?") {
			hint += ";"
		}
		hint += " to keep it as it is, add the line `" + policynote.MayBeMissing(uid.String()) + "`"
		r.add(&r.found.Errors, string(uid.ID), message, hint)
	}
}

// needs reports whether an entity must exist before the statement is stored.
func (r statementReviewer) needs(uid types.EntityUID) bool {
	switch uid.Type {
	case "Device": // devices enrol by themselves
		return false
	case "Group": // its forbid must come before its first member, so only a likely misspelling counts
		return r.reliesOn(uid) && r.resemblesAnother(uid)
	case "Workload", "Operator":
		if r.mayBeCreated(uid) { // a rebuilt cluster has none of its people yet
			return r.statement.isOnlyForSecret && !r.IsPlan
		}
		return r.IsStrict || r.statement.policy.Effect() == cedar.Forbid || r.statement.isOnlyForSecret
	}
	if r.IsIncomplete || r.mayFollowPlan(uid) {
		return false
	}
	return r.reliesOn(uid)
}

func (r statementReviewer) reliesOn(uid types.EntityUID) bool {
	if r.IsStrict && r.resemblesAnother(uid) { // a folder may name a secret that is stored later
		return true
	}
	return slices.Contains(r.statement.neededEntities(), uid)
}

// resemblesAnother compares the names without their namespaces, beside which any two short names would be similar.
func (r statementReviewer) resemblesAnother(uid types.EntityUID) bool {
	nearest := r.nearestTo(uid)
	return nearest != "" && spelling.Nearest(path.Base(string(uid.ID)), []string{path.Base(nearest)}) != ""
}

// mayFollowPlan reports whether a plan comes before the first resource of a kind in a namespace that it fills, as in a rebuild.
// Files have no secrets and no keys, so those may be stored afterwards.
func (r *Reviewer) mayFollowPlan(uid types.EntityUID) bool {
	namespace := namespaceOf(uid)
	if !slices.ContainsFunc(r.Planned, func(p Resource) bool { return p.Namespace.String() == namespace }) {
		return false
	}
	for id := range r.idsOf(uid.Type) {
		if strings.HasPrefix(id, namespace+"/") {
			return false
		}
	}
	return r.IsPlan
}

// isStored reports whether the stored text of a statement's policy has the same statement.
func (s *Set) isStored(one statement) bool {
	if s == nil || s.documents[one.document] == nil {
		return false
	}
	text := one.policy.MarshalCedar()
	return slices.ContainsFunc(s.documents[one.document].statements, func(old statement) bool {
		return bytes.Equal(old.policy.MarshalCedar(), text)
	})
}

// mayBeCreated reports whether an issuer can create an operator at a first sign-in.
func (r *Reviewer) mayBeCreated(uid types.EntityUID) bool {
	return uid.Type == "Operator" && r.createsPeopleIn(namespaceOf(uid))
}

func (r *Reviewer) createsPeopleIn(namespace string) bool {
	return r.idsOf(types.EntityType(PeopleNamespace))[namespace] || slices.Contains(r.PlannedPeople, namespace)
}

// Mentions says how the stored policies name one operator.
type Mentions struct {
	Forbids  bool // the scope of a forbid is the operator
	MayGrant bool // a statement names it in any other way, so rights can follow from the name
}

// MentionsTx returns how the stored policies name an operator. It reads every policy.
func MentionsTx(tx *kv.Tx, who identity.Principal) (found Mentions, _ error) {
	all, err := readAll(tx, kv.K(keyPrefix))
	if err != nil {
		return Mentions{}, err
	}
	id := who.Namespace.String() + "/" + who.Name.String()
	quotedID, entity := `"`+id+`"`, types.NewEntityUID("Operator", types.String(id))
	for _, stored := range all {
		if !strings.Contains(stored.Text, quotedID) {
			continue
		}
		document, err := compileDocument(stored.Document)
		if err != nil { // somebody will repair it
			found.MayGrant = true
			continue
		}
		for _, s := range document.statements {
			if s.policy.Effect() == cedar.Forbid && s.scope.entity == entity {
				found.Forbids = true
			} else if strings.Contains(string(s.policy.MarshalCedar()), quotedID) { // principal.name is the same text
				found.MayGrant = true
			}
		}
	}
	return found, nil
}
