package vaultaudit

import "crypto/sha256"

// Recent is a map that forgets the keys that have not been used for the longest time. It stores only hashes of the keys.
type Recent[V any] struct {
	size         int
	newer, older map[[sha256.Size]byte]V
}

// NewRecent returns a map that keeps at least size keys, and at most twice as many.
func NewRecent[V any](size int) *Recent[V] {
	return &Recent[V]{size: size, newer: map[[sha256.Size]byte]V{}}
}

// Get returns the value of a key.
func (r *Recent[V]) Get(key string) (value V, isKnown bool) {
	hash := sha256.Sum256([]byte(key))
	if value, isKnown = r.newer[hash]; isKnown {
		return value, true
	}
	if value, isKnown = r.older[hash]; isKnown {
		r.Put(key, value)
	}
	return value, isKnown
}

// Put sets the value of a key.
func (r *Recent[V]) Put(key string, value V) {
	if len(r.newer) >= r.size {
		r.newer, r.older = map[[sha256.Size]byte]V{}, r.newer
	}
	r.newer[sha256.Sum256([]byte(key))] = value
}
