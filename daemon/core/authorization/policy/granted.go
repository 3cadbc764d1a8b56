package policy

import (
	"github.com/cedar-policy/cedar-go"

	"warder/daemon/core/base/identity"
)

// CredentialGrantedBy returns the credential that a policy lets an identity use: the first one whose permit names both in its scope.
// The policy and the credential are in the identity's namespace.
func (s *Set) CredentialGrantedBy(name identity.Name, who identity.Principal) (Resource, bool) {
	document := s.documents[documentKey{who.Namespace, name}]
	if document == nil {
		return Resource{}, false
	}
	for _, one := range document.statements {
		isForIdentity := one.policy.Effect() == cedar.Permit && one.scope.entity == Subject{Principal: who}.entities()[0]
		if used := one.onlyResource(); isForIdentity && one.namesAction(CredentialUse) && used.Namespace == who.Namespace {
			return used, true
		}
	}
	return Resource{}, false
}

// Has reports whether a namespace has a policy with a name.
func (s *Set) Has(namespace, name identity.Name) bool {
	return s.documents[documentKey{namespace, name}] != nil
}
