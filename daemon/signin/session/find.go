package session

import (
	"context"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// Cache holds the session or the second factor of one certificate.
// A change to any session makes all cached sessions stale, and likewise for second factors. The zero value is empty.
// It is safe for concurrent use.
type Cache struct{ last atomic.Pointer[cachedRecord] }

type cachedRecord struct {
	record
	changes uint64 // the watcher's count before the record was read
}

// Found is a stored session.
type Found struct {
	SignIn identity.SignIn
	Epoch  uint64 // of the identity, at the sign-in
	Ends   time.Time
}

// Find returns the session with the given key and ID, or [ErrEnded] if this node has none. The caller checks its epoch and its end.
func (s *Store) Find(ctx context.Context, cache *Cache, p identity.Principal, key registry.KeyHash, id string) (Found, error) {
	found, err := s.read(ctx, cache, s.sessions, func() kv.Key { return recordKey(sessionPrefix, p, key) })
	if err != nil {
		return Found{}, err
	}
	if !found.exists() || found.ID != id {
		return Found{}, ErrEnded
	}
	return Found{found.SignIn, found.Epoch, found.Ends}, nil
}

// FindForRegisteredKey returns the sign-in of an ordinary certificate, with the second factor that [Store.AddFactor] has recorded for its key.
func (s *Store) FindForRegisteredKey(ctx context.Context, cache *Cache, p identity.Principal, key registry.KeyHash, epoch uint64) (identity.SignIn, error) {
	found, err := s.read(ctx, cache, s.factors, func() kv.Key { return recordKey(factorPrefix, p, key) })
	if err != nil {
		return identity.SignIn{}, err
	}
	if found.exists() && found.isValid(epoch, s.cfg.Clock()) {
		return found.SignIn, nil
	}
	return identity.SignIn{Method: identity.MethodCertificate}, nil
}

// read returns a record from the cache or from the store. key is a function, because building a key allocates memory.
func (s *Store) read(ctx context.Context, cache *Cache, watcher *kv.Watcher, key func() kv.Key) (*record, error) {
	changes := watcher.ChangeCount()
	if last := cache.last.Load(); last != nil && last.changes == changes {
		return &last.record, nil
	}
	// Ignore cancellation, because the audit log must identify the caller even after a disconnect.
	found, err := kvread.View(context.WithoutCancel(ctx), s.cfg.DB, func(tx *kv.Tx) (record, error) { return get(tx, key()) })
	if err != nil {
		return nil, err
	}
	next := &cachedRecord{found, changes}
	cache.last.Store(next)
	return &next.record, nil
}

// catchUpTimeout is shorter than a client's timeout for one attempt, so that the client has time to try another node.
const catchUpTimeout = 2 * time.Second

// CatchUp waits until this node knows every session and identity that any node acknowledged before the call.
func (s *Store) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	if err := s.cfg.DB.Barrier(ctx); err != nil || !s.cfg.Registry.HasUnseenChanges() {
		return err
	}
	return s.cfg.Registry.Reload(ctx)
}
