package policy

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/identity"
)

// This file looks names up in an [Inventory]. A cluster can have 100,000 of them, so it lists a type only when a policy needs that.

// CredentialLister yields credentials, sorted by namespace and name. A namespace or a name that is not zero selects those that have it.
type CredentialLister func(namespace, name identity.Name) iter.Seq[Resource]

func (r *Reviewer) credentials(namespace, name identity.Name) iter.Seq[Resource] {
	if r.Credentials == nil {
		return slices.Values([]Resource(nil))
	}
	return r.Credentials(namespace, name)
}

// credentialsNamed yields the credentials that are an entity, or are in it.
func (r *Reviewer) credentialsNamed(uid types.EntityUID) iter.Seq[Resource] {
	var namespace, name identity.Name
	var err error
	switch ResourceType(uid.Type) {
	case Credential:
		namespace, name, err = identity.ParseFullName(string(uid.ID))
	case Namespace:
		namespace, err = identity.ParseName(string(uid.ID))
	default:
		err = identity.ErrName
	}
	if err != nil {
		return slices.Values([]Resource(nil))
	}
	return r.credentials(namespace, name)
}

// identityNamed returns the identity that an entity is, if FindIdentity knows it.
func (r *Reviewer) identityNamed(uid types.EntityUID) (_ Subject, exists bool) {
	who, err := identity.ParsePrincipal(strings.ToLower(string(uid.Type)) + ":" + string(uid.ID))
	if err != nil || r.FindIdentity == nil {
		return Subject{}, false
	}
	return r.FindIdentity(who)
}

// isMissing reports whether the inventory covers an entity's type, and lacks the entity.
func (r *Reviewer) isMissing(uid types.EntityUID) bool {
	for range r.credentialsNamed(uid) {
		return false
	}
	if _, exists := r.identityNamed(uid); exists {
		return false
	}
	ids := r.idsOf(uid.Type)
	return ids != nil && !ids[string(uid.ID)]
}

// idsOf returns the entities of a type that exist, or nil if they are unknown.
func (r *Reviewer) idsOf(kind types.EntityType) map[string]bool {
	if kind == "Token" { // a token has the name of its holder
		kind = "Identity"
	}
	if r.ids[kind] == nil {
		r.ids[kind] = r.listIDs(kind)
	}
	return r.ids[kind]
}

func (r *Reviewer) listIDs(kind types.EntityType) map[string]bool {
	ids := map[string]bool{}
	switch kind {
	case "Cluster", "Audit":
		ids[System] = true
	case "Operator", "Workload", "Device", "Identity":
		for subject := range r.Identities {
			if who := subject.Principal; kind == "Identity" || kind == types.EntityType(entityTypes[who.Kind]) {
				ids[who.Namespace.String()+"/"+who.Name.String()] = true
			}
		}
	case "Group":
		for subject := range r.Identities {
			for _, group := range subject.Groups {
				ids[subject.Principal.Namespace.String()+"/"+group.String()] = true
			}
		}
	case "Namespace":
		ids[System] = true
		for subject := range r.Identities {
			ids[subject.Principal.Namespace.String()] = true
		}
		for credential := range r.credentials(identity.Name{}, identity.Name{}) {
			ids[credential.Namespace.String()] = true
		}
	case "Credential":
		for credential := range r.credentials(identity.Name{}, identity.Name{}) {
			ids[credential.id()] = true
		}
	default:
		return r.listOthers(ResourceType(kind))
	}
	return ids
}

func (r *Reviewer) listOthers(kind ResourceType) map[string]bool {
	if r.Others == nil {
		return nil
	}
	all, areKnown := r.Others(kind)
	if !areKnown {
		return nil
	}
	ids := map[string]bool{}
	for _, id := range all {
		ids[id] = true
	}
	return ids
}

// nearestTo returns the ID of an entity that exists, and that the author has probably meant, or "".
func (r statementReviewer) nearestTo(uid types.EntityUID) string {
	ids := slices.DeleteFunc(slices.Collect(maps.Keys(r.idsOf(uid.Type))), func(id string) bool { return !r.statement.sees(id) })
	slices.Sort(ids)
	return spelling.Nearest(string(uid.ID), ids)
}

// credentialsOf yields the credentials that are in a statement's scope.
func (r *Reviewer) credentialsOf(s statement) iter.Seq[Resource] {
	scope := s.tree().Resource
	kind, entity := scopeType(scope), scopeEntity(scope)
	switch {
	case kind != "" && kind != Credential, !entity.IsZero() && !s.sees(string(entity.ID)):
		return slices.Values([]Resource(nil))
	case !entity.IsZero():
		return r.credentialsNamed(entity)
	case s.document.namespace == systemNamespace:
		return r.credentials(identity.Name{}, identity.Name{})
	}
	return r.credentials(s.document.namespace, identity.Name{})
}

// isIn reports whether the subject is an entity, or is in it. Unlike [Subject.entities], it allocates nothing.
func (s *Subject) isIn(entity types.EntityUID) bool {
	namespace, name, hasName := strings.Cut(string(entity.ID), "/")
	switch {
	case namespace != s.Principal.Namespace.String():
		return false
	case ResourceType(entity.Type) == Namespace:
		return !hasName
	case entity.Type == "Group":
		return slices.ContainsFunc(s.Groups, func(group identity.Name) bool { return group.String() == name })
	}
	return name == s.Principal.Name.String() && entity.Type == types.EntityType(entityTypes[s.Principal.Kind])
}
