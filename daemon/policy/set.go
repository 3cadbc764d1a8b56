package policy

import (
	"errors"
	"iter"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/identity"
)

// Set is a compiled set of policies. It is immutable and safe for concurrent use. The zero Set denies everything.
type Set struct {
	namespaces map[identity.Name]*partition
	system     *partition // the policies of the namespace System; nil if it has none
	documents  map[documentKey]*compiledDocument
	cache      decisionCache
	readsHost  bool
	broken     error // if not nil, the set denies every request for this reason

	readsSignIn  bool
	requirements map[types.PolicyID]Requirements // of the statements that have any
}

type documentKey struct{ namespace, name identity.Name }

// compiledDocument is a compiled [Document].
type compiledDocument struct {
	document   Document
	statements []statement
}

// statement is one permit or forbid statement of a document.
type statement struct {
	id       types.PolicyID
	document documentKey
	policy   *cedar.Policy
	strict   *cedar.Policy // the result of strictPolicy, for [Set.PermitsEveryClass]
	scope    scopeKey
	mentions conditionReferences

	requirements Requirements // zero unless the statement is a forbid with @second_factor or @approvals
}

// scopeKey says which principals a statement's scope can match: an entity (the principal, or a group or namespace that it is in), or
// a type of principals. If both are empty, the statement can match all principals.
type scopeKey struct {
	entity types.EntityUID
	kind   types.EntityType
}

// partition contains the compiled policies of one namespace.
type partition struct {
	all    []statement
	index  map[scopeKey][]statement
	broken error // why stored policies are invalid; if not nil, every request that this namespace's policies decide is denied

	strictest Requirements // the requirements of all statements together
}

// Compile compiles stored policies. An invalid policy denies every request that depends on its namespace's policies; see [Set.InvalidPolicies]. Other
// requests are unaffected. Compile reuses unchanged policies from old, which can be nil.
func Compile(old *Set, stored []Stored) *Set {
	set := &Set{namespaces: map[identity.Name]*partition{}, documents: map[documentKey]*compiledDocument{}, requirements: map[types.PolicyID]Requirements{}}
	for _, one := range stored {
		p := set.partition(one.Namespace)
		key := documentKey{one.Namespace, one.ID}
		document, err := (*compiledDocument)(nil), one.Fault
		if old != nil && old.documents[key] != nil && old.documents[key].document == one.Document {
			document = old.documents[key]
		}
		if document == nil && err == nil {
			document, err = compileDocument(one.Document)
		}
		if err != nil {
			p.broken = errors.Join(p.broken, err)
			continue
		}
		set.documents[key] = document
		p.all = append(p.all, document.statements...)
		for _, s := range document.statements {
			set.readsHost = set.readsHost || hasHostCondition(s.policy)
			set.readsSignIn = set.readsSignIn || s.mentions.signIn
			p.index[s.scope] = append(p.index[s.scope], s)
			if !s.requirements.IsZero() {
				set.requirements[s.id], p.strictest = s.requirements, p.strictest.And(s.requirements)
			}
		}
	}
	return set
}

// partition returns the namespace's partition and creates it if necessary.
func (s *Set) partition(namespace identity.Name) *partition {
	p := s.namespaces[namespace]
	if p == nil {
		p = &partition{index: map[scopeKey][]statement{}}
		s.namespaces[namespace] = p
		if namespace.String() == System {
			s.system = p
		}
	}
	return p
}

// DenyAll returns a set that denies every request because of err.
func DenyAll(err error) *Set { return &Set{broken: err} }

// Err returns why the set denies every request, or nil if it does not.
func (s *Set) Err() error { return s.broken }

// InvalidPolicies yields each namespace that has an invalid stored policy, with the reason.
func (s *Set) InvalidPolicies() iter.Seq2[identity.Name, error] {
	return func(yield func(identity.Name, error) bool) {
		for namespace, p := range s.namespaces {
			if p.broken != nil && !yield(namespace, p.broken) {
				return
			}
		}
	}
}

// scopeOf returns the index key for a principal scope. For "is T in E" this is the entity E, because fewer principals match E
// than T.
func scopeOf(scope ast.IsPrincipalScopeNode) scopeKey {
	if is, ok := scope.(ast.ScopeTypeIs); ok {
		return scopeKey{kind: is.Type}
	}
	return scopeKey{entity: scopeEntity(scope)}
}

// scopeEntity returns the entity that a principal or resource scope names, or the zero entity.
func scopeEntity(scope ast.IsScopeNode) types.EntityUID {
	switch scope := scope.(type) {
	case ast.ScopeTypeEq:
		return scope.Entity
	case ast.ScopeTypeIn:
		return scope.Entity
	case ast.ScopeTypeIsIn:
		return scope.Entity
	}
	return types.EntityUID{}
}

// candidateStatements iterates over the statements in some partitions whose scope can match a principal. If strict is set, it yields the form of
// each statement that [Set.PermitsEveryClass] evaluates.
type candidateStatements struct {
	partitions [2]*partition
	scopes     []scopeKey // the index keys that can match the principal
	strict     bool
}

// All implements cedar.PolicyIterator.
func (c candidateStatements) All() iter.Seq2[types.PolicyID, *cedar.Policy] {
	return func(yield func(types.PolicyID, *cedar.Policy) bool) {
		for _, p := range c.partitions {
			if p == nil {
				continue
			}
			for _, scope := range c.scopes {
				for _, s := range p.index[scope] {
					policy := s.policy
					if c.strict {
						policy = s.strict
					}
					if !yield(s.id, policy) {
						return
					}
				}
			}
		}
	}
}
