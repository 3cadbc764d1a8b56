package policy

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/identity"
)

// This file has the permits that give one plain secret and nothing else. With @only("secret") or @share, a permit for a credential does
// not count while the name belongs to an exchange's key. With @only("secret"), one for token.issue covers only such permits of its policy.

const onlyAnnotation = "only"

// RecognizeKeys tells the store which credentials are no plain secrets. Call it before [Store.Run].
func (s *Store) RecognizeKeys(isKey func(namespace, name identity.Name) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isKey = isKey
}

// isOnlyForSecret reports whether the statement has @only or @share, and checks the former.
func (v *statementValidator) isOnlyForSecret(tree *ast.Policy) bool {
	value, isSet := v.policy.Annotations()[onlyAnnotation]
	fits := ResourceType(scopeEntity(tree.Resource).Type) == Credential || Action(scopeEntity(tree.Action).ID) == TokenIssue
	if isSet && (value != "secret" || tree.Effect != ast.EffectPermit || !fits) {
		v.report(onlyAnnotation, `@only needs the value "secret", and a permit for one credential or for token.issue`,
			"warder secret allow writes such permits")
	}
	return isSet || v.policy.Annotations()[shareAnnotation] != ""
}

// namesKey looks up, once for each request, whether a permit for a secret names the resource although it is a key.
func (s *Set) namesKey(r *Request) bool {
	if !r.isLookedUp && r.Resource.Type == Credential && s.isKey != nil && len(s.secrets) > 0 {
		r.isLookedUp, r.isKey = true, s.secrets[r.Resource.id()] && s.isKey(r.Resource.Namespace, r.Resource.Name)
	}
	return r.isKey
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
		return one.isOnlyForSecret && scopeEntity(one.tree().Resource) == types.NewEntityUID(types.EntityType(on.Type), types.String(on.id())) &&
			one.coversAction(types.NewEntityUID("Action", types.String(action)))
	}
	return slices.ContainsFunc(permits, func(id string) bool {
		document := s.secretPermits[types.PolicyID(id)]
		return document != nil && slices.ContainsFunc(document.statements, gives)
	})
}
