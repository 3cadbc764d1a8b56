package exchangekey

import (
	"context"
	"maps"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/internal/wait"
	"warder/keystore"
	"warder/keystore/kv"
)

// maxCached is the largest number of credentials whose fields are kept in memory.
const maxCached = 4096

// signer contains the decoded fields of a credential's active version, with which the credential signs.
type signer struct {
	Destination        // when the fields were decoded
	checkedAt   uint64 // the database's version when the revision was last read
	version     uint32
	fields      *secretfield.Fields
}

// Sign signs call with the credential's active version. Pass the same call that the policies allowed.
// Sign returns [secretfield.ErrInvalid] if the call and the credential belong to different brokers, and [broker.ErrEnvironment] for different environments.
func (s *Store) Sign(ctx context.Context, h credential.Handle, call *broker.Call, now time.Time) (Signed, error) {
	active, err := s.activeSigner(ctx, h)
	if err != nil {
		return Signed{}, err
	}
	signed, err := call.Sign(active.fields, now)
	if err != nil {
		return Signed{}, h.WrapError(err)
	}
	if err := active.Check(call); err != nil {
		return Signed{}, h.WrapError(err)
	}
	return Signed{Request: signed, Version: active.version}, nil
}

// SignsQuickly reports whether the next signature will probably take only microseconds.
// That requires a cached credential without a private key, such as an HMAC secret.
func (s *Store) SignsQuickly(h credential.Handle) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	active, cached := s.cache[h]
	return cached && !active.fields.HasPrivateKey()
}

// Resign replaces a request's lease signature with a signature from the credential's active version.
func (s *Store) Resign(ctx context.Context, h credential.Handle, call broker.LeasedCall, now time.Time) (broker.Signed, error) {
	active, err := s.activeSigner(ctx, h)
	if err != nil {
		return broker.Signed{}, err
	}
	signed, err := call.Resign(active.fields, now)
	return signed, h.WrapError(err)
}

// WalletAddress returns the account's public address, for a profile that uses a wallet.
func (s *Store) WalletAddress(ctx context.Context, h credential.Handle) ([]byte, error) {
	active, err := s.activeSigner(ctx, h)
	if err != nil {
		return nil, err
	}
	address, err := active.fields.WalletAddress()
	return []byte(address), h.WrapError(err)
}

// activeSigner returns the signer of the active version. After any change of the database it reads the credential's revision again,
// so that a retired version never signs.
func (s *Store) activeSigner(ctx context.Context, h credential.Handle) (signer, error) {
	active, dbVersion, ok := s.cachedIfUnchanged(h)
	if ok {
		return active, nil
	}
	err := s.ReadEntry(ctx, h, func(tx *kv.Tx, entry keystore.Entry) (err error) {
		if active, ok = s.cached(h, entry.Revision); !ok {
			active, err = s.newSigner(tx, entry)
		}
		return err
	})
	if err != nil {
		s.Forget(h)
		return signer{}, err
	}
	active.checkedAt = dbVersion
	s.addToCache(h, active)
	return active, nil
}

// newSigner reads and decodes the fields of the credential's active version.
func (s *Store) newSigner(tx *kv.Tx, entry keystore.Entry) (signer, error) {
	destination, err := s.destinationOf(tx, entry)
	if err != nil {
		return signer{}, err
	}
	values, version, err := credential.ValuesOf(tx, entry)
	if err != nil {
		return signer{}, err
	}
	defer values.Wipe()
	fields, err := Parse(destination.Profile, values)
	return signer{Destination: destination, version: version.Number, fields: fields}, err
}

// Profile returns the credential's broker profile.
func (s *Store) Profile(ctx context.Context, h credential.Handle) (*broker.Profile, error) {
	d, err := s.Destination(ctx, h)
	return d.Profile, err
}

// ExperimentalNote returns [broker.Profile.ExperimentalNote], or "" for an unknown profile.
func (s *Store) ExperimentalNote(ctx context.Context, c credential.Credential) string {
	p, err := s.profiles.Find(ctx, profile.Pin(c.Pin()))
	if err != nil {
		return ""
	}
	return p.ExperimentalNote()
}

// cachedIfUnchanged returns the credential's cached signer. ok is false if there is none, if the node is sealed, or if the database has
// changed since the signer was checked.
func (s *Store) cachedIfUnchanged(h credential.Handle) (cached signer, dbVersion uint64, ok bool) {
	dbVersion, err := s.db.Version()
	s.mu.RLock()
	defer s.mu.RUnlock()
	cached, ok = s.cache[h]
	return cached, dbVersion, ok && err == nil && cached.checkedAt == dbVersion
}

// cached returns the signer that is in memory for this revision of the credential.
func (s *Store) cached(h credential.Handle, revision uint64) (signer, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	cached, ok := s.cache[h]
	return cached, ok && cached.Revision == revision
}

// addToCache keeps a signer in memory, and evicts an arbitrary signer if the cache is full.
func (s *Store) addToCache(h credential.Handle, active signer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cache[h].Revision > active.Revision {
		return // another request has already cached a newer version
	}
	delete(s.cache, h)
	for other := range s.cache {
		if len(s.cache) < maxCached {
			break
		}
		delete(s.cache, other)
	}
	s.cache[h] = active
}

// Forget implements [credential.Profiles].
func (s *Store) Forget(h credential.Handle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cache, h)
}

// ClearCache removes all secrets from memory. The node calls it when it is sealed.
func (s *Store) ClearCache() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.cache)
}

// Run removes a credential's fields from memory when the credential changes or cannot be read any more, until ctx ends. Then it returns
// ctx's error.
func (s *Store) Run(ctx context.Context) error {
	w := s.db.Watch(keystore.Prefix(credential.Kind))
	defer w.Close()
	wait.OnEach(ctx, w.C(), func() { s.removeChangedFromCache(ctx) })
	return ctx.Err()
}

// removeChangedFromCache removes the fields of changed credentials from memory. It does not wipe them, because a request may be using them.
func (s *Store) removeChangedFromCache(ctx context.Context) {
	s.mu.RLock()
	cached := maps.Clone(s.cache)
	s.mu.RUnlock()
	for h, active := range cached {
		entry, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (keystore.Entry, error) { return keystore.Get(tx, h.Ref()) })
		if err != nil || entry.Revision != active.Revision {
			s.Forget(h)
		}
	}
}

// Signed holds a signed request and the number of the credential version that signed it.
type Signed struct {
	Request wire.Request
	Version uint32
}
