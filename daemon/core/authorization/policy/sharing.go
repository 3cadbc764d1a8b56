package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
)

// This file has the rule for requests between two namespaces other than [System]. Ordinary permits do not count for them, because each
// broad permit of System would otherwise open all namespaces. Only a permit with @share("read") does, and the forbids of both apply.

const (
	shareAnnotation = "share"
	shareRole       = "role" // the value for a person's role that ends
	shareHint       = "warder secret allow shares a secret between namespaces"
)

// CrossesNamespaces reports whether the principal and the resource are in different namespaces, of which neither is [System].
func (r *Request) CrossesNamespaces() bool {
	return areSeparate(r.Principal.Namespace.String(), r.Resource.Namespace.String()) && !r.isFromResourceNamespace()
}

func areSeparate(a, b string) bool { return a != b && a != System && b != System }

// Reaches reports whether policies decide about a request at all: it does not cross namespaces, or a statement shares the resource with
// the principal. Without such a statement, the result does not reveal whether the resource exists.
func (s *Set) Reaches(r Request) bool { return !r.CrossesNamespaces() || s.CouldPermit(r) }

// ignores reports whether a statement is a permit that does not count, because the request crosses namespaces, is about a key, or is
// above the ceiling for created people.
func (r *Request) ignores(s statement) bool {
	switch {
	case s.policy.Effect() != cedar.Permit:
		return false
	case r.isAboveCeiling(), r.IsAboutKey && s.isOnlyForSecret:
		return true
	case !s.coversNamespace(r.Resource.Namespace): // of the principal's own namespace, only the forbids count
		return true
	}
	return r.CrossesNamespaces() && !s.shares
}

// partitionsAbout returns the partitions that can decide a subject's requests. Those of the namespaces that share a secret with the
// subject have only their forbids.
func (s *Set) partitionsAbout(subject Subject) []*partition {
	all, seen := s.partitionsOf(subject.Principal.Namespace), map[string]bool{}
	for _, system := range s.partitionsOf(systemNamespace) {
		for _, one := range system.all {
			owner := scopeNamespace(one.tree().Resource)
			if !one.shares || seen[owner] || !one.coversPrincipal(subject) || !areSeparate(owner, subject.Principal.Namespace.String()) {
				continue
			}
			seen[owner] = true
			if p := s.namespaces[identity.MustName(owner)]; p != nil && p.forbids != nil {
				all = append(all, p.forbids)
			}
		}
	}
	return all
}

// shares reports whether the statement has @share, and checks that it gives one credential to one identity or group.
func (v *statementValidator) shares(tree *ast.Policy) bool {
	value, isSet := v.policy.Annotations()[shareAnnotation]
	if !isSet {
		return false
	}
	if value == shareRole {
		v.checkSharedRole(tree)
		return true
	}
	givesMore := func(a types.EntityUID) bool {
		return Action(a.ID) != CredentialRead && Action(a.ID) != CredentialReveal
	}
	switch {
	case value != "read":
		v.report(shareAnnotation, `@share needs the value "read"`, shareHint)
	case v.doc.Namespace != systemNamespace || tree.Effect != ast.EffectPermit:
		v.report(shareAnnotation, "only a permit of the namespace system can have @share", shareHint)
	case !slices.Contains([]types.EntityType{"Operator", "Workload", "Group"}, scopeEntity(tree.Principal).Type):
		v.report("principal", "a permit with @share must name one operator, workload or group", shareHint)
	case slices.ContainsFunc(actionsInScope(tree), givesMore):
		v.report("action", "a permit with @share must name credential.read, credential.reveal or both, and no other action", shareHint)
	case ResourceType(scopeEntity(tree.Resource).Type) != Credential:
		v.report("resource", "a permit with @share must name one credential", shareHint)
	}
	return true
}

// checkSharedRole checks that a statement with @share("role") gives one person the secrets of one namespace, for a limited time.
func (v *statementValidator) checkSharedRole(tree *ast.Policy) {
	const hint = "warder policy grant with --for writes such permits"
	givesMore := func(a types.EntityUID) bool {
		return !strings.HasPrefix(string(a.ID), "credential.") && !strings.HasPrefix(string(a.ID), "grant.")
	}
	switch {
	case v.doc.Namespace != systemNamespace || v.policy.Annotations()[untilAnnotation] == "":
		v.report(shareAnnotation, `only a permit of the namespace system with @until can have @share("role")`, hint)
	case scopeEntity(tree.Principal).Type != "Operator" || ResourceType(scopeEntity(tree.Resource).Type) != Namespace:
		v.report(shareAnnotation, `a permit with @share("role") must name one operator and one namespace`, hint)
	case slices.ContainsFunc(actionsInScope(tree), givesMore):
		v.report("action", `a permit with @share("role") must name only actions for secrets and grants`, hint)
	}
}

// forbidsAcrossNamespaces reports whether a statement is a forbid whose scope names the other side of a shared secret: a foreign reader
// of its namespace's secrets, or a foreign secret of its namespace's readers.
func forbidsAcrossNamespaces(namespace identity.Name, tree *ast.Policy) bool {
	own := namespace.String()
	from, to := cmp.Or(scopeNamespace(tree.Principal), own), cmp.Or(scopeNamespace(tree.Resource), own)
	return tree.Effect == ast.EffectForbid && areSeparate(from, to) && (from == own || to == own)
}

// scopeNamespace returns the namespace of the entity that a scope names, or "".
func scopeNamespace(scope ast.IsScopeNode) string {
	namespace, _, _ := strings.Cut(string(scopeEntity(scope).ID), "/")
	return namespace
}

// checkReaches refuses a permit whose scope has only requests for which it does not count.
func (r statementReviewer) checkReaches(tree *ast.Policy) {
	from, to := scopeNamespace(tree.Principal), scopeNamespace(tree.Resource)
	if who := scopeEntity(tree.Principal); r.mayBeCreated(who) || (who.Type == "Operator" && r.hasPeople(to)) {
		return // a mapped group of the session can join the two
	}
	if from != "" && to != "" && areSeparate(from, to) && tree.Effect == ast.EffectPermit && !r.statement.shares {
		r.refuse("permit", "this permit has no effect, because it joins the namespaces "+from+" and "+to+" without @share", shareHint)
	}
}
