package rotation

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const readerPrefix = "secret-reader"

const (
	// maxPendingReads is the most pairs of credential and reader that a node keeps between two calls of [Readers.Store]. It drops more.
	maxPendingReads = 1 << 16
	// keepOldReads is how long a reader stays listed after both its read and the retirement of that version.
	keepOldReads = 30 * 24 * time.Hour
)

// Read is the version of a credential that an identity has read last. It restricts nothing, so it needs no feature.
type Read struct {
	Credential credential.Handle  `json:"credential"`
	Reader     identity.Principal `json:"reader"`
	Version    uint32             `json:"version"`
	Time       time.Time          `json:"time"` // when it began to read this version
}

func (r Read) key() kv.Key {
	return kv.K(readerPrefix, r.Credential.Namespace.String(), r.Credential.Name.String(), r.Reader.String())
}

// version returns the version that was read, and the active one's number. The first is empty if the credential was deleted since.
func (r Read) version(tx *kv.Tx) (read credential.Version, active uint32, err error) {
	stored, err := credential.Read(tx, r.Credential)
	if errors.Is(err, credential.ErrNotFound) {
		return read, 0, nil
	}
	for _, v := range stored.Versions {
		if v.Number == r.Version && !v.Created.After(r.Time) { // otherwise it belongs to a later credential of the same name
			read = v
		}
	}
	return read, stored.ActiveVersion(), err
}

// Readers collects reads in memory, so that they wait for no write. A node that dies loses those of its last seconds.
// It is safe for concurrent use.
type Readers struct {
	DB    *kv.DB
	Clock func() time.Time

	mu      sync.Mutex
	pending map[readerOf]Read // guarded by mu
}

type readerOf struct {
	credential credential.Handle
	reader     identity.Principal
}

// Note remembers that an identity has read a version that was created at a time.
func (r *Readers) Note(h credential.Handle, reader identity.Principal, version uint32, created time.Time) {
	now := r.Clock()
	if now.Before(created) { // the clocks of two nodes differ
		now = created
	}
	r.add(Read{h, reader, version, now.UTC()})
}

func (r *Readers) add(read Read) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == nil {
		r.pending = map[readerOf]Read{}
	}
	key := readerOf{read.Credential, read.Reader}
	if known, exists := r.pending[key]; exists && !known.Time.After(read.Time) || !exists && len(r.pending) < maxPendingReads {
		r.pending[key] = read
	}
}

// Store writes the reads that change what the cluster knows. After an error, it keeps them for the next call.
func (r *Readers) Store(ctx context.Context) error {
	r.mu.Lock()
	reads := slices.Collect(maps.Values(r.pending))
	r.pending = nil
	r.mu.Unlock()
	err := kvwrite.Each(ctx, r.DB, reads, recordsPerBatch, func(tx *kv.Tx, read Read) error {
		var known Read
		if _, err := kvjson.Find(tx, read.key(), &known); err != nil || known.Time.After(read.Time) {
			return err
		}
		if known.Version == read.Version {
			if version, _, err := known.version(tx); err != nil || version.Number != 0 {
				return err
			}
		}
		return kvjson.Put(tx, read.key(), read)
	})
	if err != nil {
		for _, read := range reads {
			r.add(read)
		}
	}
	return err
}

// All returns the stored reads of the credentials that still exist.
func (r *Readers) All(ctx context.Context) ([]Read, error) {
	reads, _, err := partition(ctx, r.DB, readerPrefix, func(read Read, tx *kv.Tx) (bool, error) {
		version, _, err := read.version(tx)
		return version.Number != 0, err
	})
	return reads, err
}

// OldRead is the read of a version that is no longer active.
type OldRead struct {
	Read
	Active uint32
}

// OfOldVersions returns the identities that have not read a credential's active version since they read another.
func (r *Readers) OfOldVersions(ctx context.Context) (old []OldRead, err error) {
	active := map[credential.Handle]uint32{}
	reads, _, err := partition(ctx, r.DB, readerPrefix, func(read Read, tx *kv.Tx) (bool, error) {
		version, number, err := read.version(tx)
		active[read.Credential] = number
		return version.Number != 0 && version.Number != number, err
	})
	for _, read := range reads {
		old = append(old, OldRead{read, active[read.Credential]})
	}
	return old, err
}

// DeleteOutdated forgets the reads of deleted credentials, and of versions that were replaced long ago.
func (r *Readers) DeleteOutdated(ctx context.Context) error {
	cutoff := r.Clock().Add(-keepOldReads)
	return deleteUnless(ctx, r.DB, readerPrefix, Read.key, func(read Read, tx *kv.Tx) (bool, error) {
		version, active, err := read.version(tx)
		return version.Number != 0 && (version.Number == active || version.Retired.After(cutoff) || read.Time.After(cutoff)), err
	})
}
