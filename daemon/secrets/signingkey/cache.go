package signingkey

import (
	"crypto"
	"sync"

	"warder/daemon/core/base/identity"
)

// cachedSigners is the largest number of decrypted private keys in memory. Only keys of custody "sealed" are decrypted there.
const cachedSigners = 4096

// signerCacheKey identifies a private key in the cache. It includes the key's revision, which is read for each signature. So a private key is
// never taken from the cache after the stored entry has changed.
type signerCacheKey struct {
	namespace, name identity.Name
	version         uint32
	revision        uint64
}

// signerCache keeps decrypted private keys in memory. When it is full, it evicts an arbitrary key. Its zero value keeps nothing.
type signerCache struct {
	mu      sync.RWMutex
	signers map[signerCacheKey]crypto.Signer // guarded by mu
}

func (c *signerCache) get(key signerCacheKey) (crypto.Signer, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	signer, ok := c.signers[key]
	return signer, ok
}

func (c *signerCache) put(key signerCacheKey, signer crypto.Signer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.signers == nil {
		return
	}
	for other := range c.signers {
		if len(c.signers) < cachedSigners {
			break
		}
		delete(c.signers, other)
	}
	c.signers[key] = signer
}

func (c *signerCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.signers)
}
