package policy

import (
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
)

// This file has the permits that give plain secrets and nothing else. With @only("secret") or @share, a permit for a credential or a
// namespace does not count for an exchange's key. With @only("secret"), one for token.issue covers only such permits of its policy.

const onlyAnnotation = "only"

// Credentials looks up what decisions need to know of a stored credential.
type Credentials interface {
	// IsKey reports whether a credential is no plain secret.
	IsKey(namespace, name identity.Name) bool
	// VaultPath returns the path of a credential's active version, or "".
	VaultPath(namespace, name identity.Name) string
}

// LookUpIn tells the store where to find credentials. Call it before [Store.Run].
func (s *Store) LookUpIn(credentials Credentials) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.credentials, s.isCompiled = credentials, false
}

// isOnlyForSecret reports whether the statement has @only or @share, and checks the former.
func (v *statementValidator) isOnlyForSecret(tree *ast.Policy) bool {
	value, isSet := v.policy.Annotations()[onlyAnnotation]
	fits := ResourceType(scopeEntity(tree.Resource).Type) == Credential || coversCredentialsOfNamespace(tree)
	fits = fits || Action(scopeEntity(tree.Action).ID) == TokenIssue
	if isSet && (value != "secret" || tree.Effect != ast.EffectPermit || !fits) {
		v.report(onlyAnnotation, `@only needs the value "secret", and a permit for one credential, those of a namespace, or token.issue`,
			"warder secret allow and warder policy grant write such permits")
	}
	return isSet || v.policy.Annotations()[shareAnnotation] != ""
}

// coversCredentialsOfNamespace reports whether a scope has one namespace, and only actions that apply to credentials.
func coversCredentialsOfNamespace(tree *ast.Policy) bool {
	isForOthers := func(action types.EntityUID) bool { return !strings.HasPrefix(string(action.ID), "credential.") }
	return ResourceType(scopeEntity(tree.Resource).Type) == Namespace && !slices.ContainsFunc(actionsInScope(tree), isForOthers)
}

// actionsInScope returns the zero entity for a scope with all actions.
func actionsInScope(tree *ast.Policy) []types.EntityUID {
	if set, ok := tree.Action.(ast.ScopeTypeInSet); ok {
		return set.Entities
	}
	return []types.EntityUID{scopeEntity(tree.Action)}
}

func (s statement) isForNamespacesSecrets() bool {
	return s.isOnlyForSecret && coversCredentialsOfNamespace(s.tree())
}

// namesKey looks up, once for each request, whether the resource is an exchange's key. It does so only if a decision can depend on that.
func (s *Set) namesKey(r *Request) bool {
	if r.IsAboutKey || r.IsLookedUp {
		return r.IsAboutKey
	}
	r.IsLookedUp = true
	if r.Resource.Type != Credential || s.credentials == nil {
		return false
	}
	if s.guardsKey(r) || s.hasPermitForSecret(r.Resource) {
		r.IsAboutKey = s.credentials.IsKey(r.Resource.Namespace, r.Resource.Name)
	}
	return r.IsAboutKey
}

// IsKey reports whether a stored credential is an exchange's key.
func (s *Set) IsKey(namespace, name identity.Name) bool {
	return s.credentials != nil && s.credentials.IsKey(namespace, name)
}

// VaultPath returns the path that a stored credential has in Vault, or "".
func (s *Set) VaultPath(credential Resource) string {
	if s.credentials == nil || credential.Type != Credential {
		return ""
	}
	return s.credentials.VaultPath(credential.Namespace, credential.Name)
}

func (s *Set) hasPermitForSecret(credential Resource) bool {
	return len(s.secrets) > 0 && (s.secrets[credential.Namespace.String()] || s.secrets[credential.id()])
}

// AreOnlyForSecrets reports whether all permits among the statements that have allowed a request have @only or @share.
func (s *Set) AreOnlyForSecrets(statements []string) bool {
	return len(statements) > 0 && !slices.ContainsFunc(statements, func(id string) bool {
		_, isForbid := s.requirements[types.PolicyID(id)]
		return !isForbid && s.secretPermits[types.PolicyID(id)] == nil
	})
}

// CoversGrant reports whether one of the permits with @only that allow a token covers a grant.
func (s *Set) CoversGrant(permits []string, action Action, on Resource) bool {
	gives := func(one statement) bool {
		if !one.isOnlyForSecret || !one.coversAction(types.NewEntityUID("Action", types.String(action))) {
			return false
		}
		scope := scopeEntity(one.tree().Resource)
		if scope != namespaceEntity(on.Namespace) {
			return scope == types.NewEntityUID(types.EntityType(on.Type), types.String(on.id()))
		}
		return slices.Contains(action.Spec().Resources, on.Type) && !s.namesKey(&Request{Resource: on})
	}
	return slices.ContainsFunc(permits, func(id string) bool {
		document := s.secretPermits[types.PolicyID(id)]
		return document != nil && slices.ContainsFunc(document.statements, gives)
	})
}
