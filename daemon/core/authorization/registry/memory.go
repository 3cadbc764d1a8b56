package registry

import (
	"context"
	"iter"
	"sync"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// byPrincipal has the identities in memory. Changes replace single entries, so their cost does not grow with the registry.
type byPrincipal struct {
	// namespaces has a *sync.Map for each identity.Name, which has an *Identity for each identity.Principal of that namespace.
	namespaces sync.Map
}

func (b *byPrincipal) add(one *Identity) {
	members, _ := b.namespaces.LoadOrStore(one.Principal.Namespace, new(sync.Map))
	members.(*sync.Map).Store(one.Principal, one)
}

// in returns the entries of a namespace.
func (b *byPrincipal) in(namespace identity.Name) *sync.Map {
	if members, exists := b.namespaces.Load(namespace); exists {
		return members.(*sync.Map)
	}
	return new(sync.Map)
}

// loader applies the changes of the stored identities to their copy in memory. cache.View calls read from one goroutine at a time.
type loader struct {
	records *kv.Follower
	loaded  *byPrincipal
}

func (l *loader) read(ctx context.Context) (*byPrincipal, error) {
	for {
		isComplete, mustRestart := false, false
		err := l.records.CatchUp(ctx, func() { l.loaded, isComplete = &byPrincipal{}, true }, func(_ *kv.Tx, change kv.Change) error {
			if one, ok := decodeItem(change.Item); ok {
				l.loaded.add(&one)
			} else {
				mustRestart = !isComplete // the record does not say which identity must go
			}
			return nil
		})
		if err != nil || !mustRestart {
			return l.loaded, err
		}
		l.records.Restart()
	}
}

// decodeItem returns false for a record that is deleted, damaged or in a newer format. Such an identity is refused, and all others can
// still authenticate.
func decodeItem(item *kv.Item) (Identity, bool) {
	if item == nil {
		return Identity{}, false
	}
	one, err := decode(item.Value, item.Rev)
	return one, err == nil && recordKey(one.Principal) == item.Key
}

// Lookup returns an identity from memory. ok is false if the principal is not registered.
func (r *Registry) Lookup(p identity.Principal) (Identity, bool) {
	if found, ok := r.Current().in(p.Namespace).Load(p); ok {
		return *found.(*Identity), true
	}
	return Identity{}, false
}

// All returns the identities of all namespaces, in no particular order.
func (r *Registry) All() iter.Seq[Identity] {
	return func(yield func(Identity) bool) {
		for _, members := range r.Current().namespaces.Range {
			for _, one := range members.(*sync.Map).Range {
				if !yield(*one.(*Identity)) {
					return
				}
			}
		}
	}
}

// In returns the identities of one namespace, in no particular order.
func (r *Registry) In(namespace identity.Name) iter.Seq[Identity] {
	return func(yield func(Identity) bool) {
		r.Current().in(namespace).Range(func(_, one any) bool { return yield(*one.(*Identity)) })
	}
}
