package signingkey

import (
	"crypto"
	"maps"
	"slices"
)

// Cached returns the number of private keys in memory.
func (k *Keys) Cached() int {
	k.cache.mu.RLock()
	defer k.cache.mu.RUnlock()
	return len(k.cache.signers)
}

// Signers returns the private keys in memory.
func (k *Keys) Signers() []crypto.Signer {
	k.cache.mu.RLock()
	defer k.cache.mu.RUnlock()
	return slices.Collect(maps.Values(k.cache.signers))
}
