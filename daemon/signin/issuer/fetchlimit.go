package issuer

import (
	"sync"

	"warder/daemon/core/base/identity"
)

// maxFetches is how many fetches may run for the issuers of one namespace. Each occupies one of the node's concurrency slots. Without
// the limit, a namespace's operator could use a slow server to block everybody's changes.
const maxFetches = 16

// fetchLimit counts the running fetches of each namespace.
type fetchLimit struct {
	mu      sync.Mutex
	running map[identity.Name]int
}

// acquire returns [ErrBusy] if the namespace has reached its limit. Otherwise the caller must call release.
func (l *fetchLimit) acquire(namespace identity.Name) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[namespace] == maxFetches {
		return ErrBusy
	}
	l.running[namespace]++
	return nil
}

func (l *fetchLimit) release(namespace identity.Name) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[namespace]--; l.running[namespace] == 0 {
		delete(l.running, namespace)
	}
}
