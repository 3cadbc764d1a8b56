package policy

import "slices"

// Affected tells cheaply whose requests a change of some policies can decide differently. Most changes name a few identities or groups.
type Affected struct {
	scopes     map[scopeKey]bool // of the old and the new statements
	isEveryone bool
}

// AffectedBy compares the sets before and after some writes.
func AffectedBy(before, after *Set, writes []Write) Affected {
	a := Affected{scopes: map[scopeKey]bool{}}
	for _, set := range []*Set{before, after} {
		for _, p := range set.namespaces {
			a.isEveryone = a.isEveryone || p.broken != nil // an invalid policy denies requests that it does not name
		}
		for _, w := range writes {
			if document := set.documents[documentKey{w.Namespace, w.ID}]; document != nil {
				for _, s := range document.statements {
					a.scopes[s.scope] = true
				}
			}
		}
	}
	return a
}

// Includes is false only if no old or new statement covers the subject. It includes every subject with a mapped group.
func (a Affected) Includes(who Subject) bool {
	if a.isEveryone || len(who.SignIn.Groups) > 0 {
		return true
	}
	return slices.ContainsFunc(who.scopes(), func(scope scopeKey) bool { return a.scopes[scope] })
}

// OnlyAddsPermits reports whether some writes store only new policies that cannot deny a request. No workload loses anything by them.
func (s *Set) OnlyAddsPermits(writes []Write) bool {
	for _, w := range writes {
		if w.Deletes || s.documents[documentKey{w.Namespace, w.ID}] != nil || !lacksForbid(Stored{Document: w.Document}) {
			return false
		}
		if compiled, err := compileDocument(w.Document); err != nil || slices.ContainsFunc(compiled.statements, statement.calculates) {
			return false
		}
	}
	return true
}

// scopes returns the index keys of the statements that can cover the subject, apart from its mapped groups.
func (s Subject) scopes() []scopeKey {
	entities := s.entities()
	scopes := make([]scopeKey, 0, 3+len(entities))
	scopes = append(scopes, scopeKey{}, scopeKey{kind: entities[0].Type}, scopeKey{entity: namespaceEntity(s.Principal.Namespace)})
	for _, entity := range entities {
		scopes = append(scopes, scopeKey{entity: entity})
	}
	return scopes
}
