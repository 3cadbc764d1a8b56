package token

import (
	"crypto/sha256"
	"sync"
)

// maxCachedClaims is the maximum size of each of the cache's two maps.
const maxCachedClaims = 4096

// ClaimsCache remembers the claims of recently verified tokens or leases, by the SHA-256 of their text. A caller sends the same one with
// each request, and verifying it is slow. The cache contains only what cannot change: expiry, revocation, epoch and binding are checked for
// each request. The zero value is an empty cache. It is safe for concurrent use.
type ClaimsCache[C any] struct {
	mu sync.RWMutex
	// When the recent map is full, it replaces the older map. Both are guarded by mu.
	recent, older map[[sha256.Size]byte]C
}

// Find returns the cached claims of the token or lease with this digest.
func (c *ClaimsCache[C]) Find(digest [sha256.Size]byte) (claims C, ok bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if claims, ok = c.recent[digest]; !ok {
		claims, ok = c.older[digest]
	}
	return claims, ok
}

// Add caches the claims of a verified token or lease under its digest.
func (c *ClaimsCache[C]) Add(digest [sha256.Size]byte, claims C) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil || len(c.recent) >= maxCachedClaims {
		c.older, c.recent = c.recent, map[[sha256.Size]byte]C{}
	}
	c.recent[digest] = claims
}

// Clear empties the cache.
func (c *ClaimsCache[C]) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recent, c.older = nil, nil
}
