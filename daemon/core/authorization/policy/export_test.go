package policy

import (
	"iter"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
)

// CompileAll compiles documents. It returns an error if one of them is invalid.
func CompileAll(docs ...Document) (*Set, error) {
	stored := make([]Stored, len(docs))
	for i, doc := range docs {
		stored[i] = Stored{Document: doc, IsForWorkloads: true}
	}
	set := Compile(nil, stored)
	for _, err := range set.InvalidPolicies() {
		return nil, err
	}
	return set, nil
}

// allStatements iterates over every statement of some partitions, without the index.
type allStatements []*partition

func (a allStatements) All() iter.Seq2[types.PolicyID, *cedar.Policy] {
	return func(yield func(types.PolicyID, *cedar.Policy) bool) {
		for _, p := range a {
			if p == nil {
				continue
			}
			for _, s := range p.all {
				if !yield(s.id, s.policy) {
					return
				}
			}
		}
	}
}

// DecideWithoutIndex evaluates every statement that could decide the request. It uses neither the index nor the cache.
func (s *Set) DecideWithoutIndex(r Request) Decision {
	q, err := s.newQuery(r)
	if err != nil {
		return deny(err.Error())
	}
	if r.CrossesNamespaces() { // its callers share nothing
		return Decision{}
	}
	return q.evaluate(allStatements(s.applicablePartitions(r)))
}

// Decide decides with the current policies.
func (s *Store) Decide(r Request) Decision { return s.Current().Decide(r) }

// CacheKey returns the key under which the decision on a request is cached, or nil if the decision is not cached.
func CacheKey(r Request) []byte { return cacheKey(nil, r) }
