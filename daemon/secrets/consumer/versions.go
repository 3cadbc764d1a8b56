package consumer

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// Version identifies a version of a secret. Its number alone would not: numbers repeat after a deletion or a restore.
type Version struct {
	Number uint32 `json:"number"`
	Stored int64  `json:"stored"` // in nanoseconds since 1970
}

// NewVersion returns the Version that has a number, and was stored at a time. Number 0 gives the zero value.
func NewVersion(number uint32, stored time.Time) Version {
	if number == 0 {
		return Version{}
	}
	return Version{number, stored.UnixNano()}
}

func (v Version) compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Stored, other.Stored), cmp.Compare(v.Number, other.Number))
}

func activeOf(c credential.Credential) Version {
	active := c.Active()
	return NewVersion(active.Number, active.Created)
}

// readSecret returns the zero value for a secret that does not exist.
func readSecret(tx *kv.Tx, h credential.Handle) (credential.Credential, error) {
	c, err := credential.Read(tx, h)
	if errors.Is(err, credential.ErrNotFound) {
		return c, nil
	}
	return c, err
}

// Found is a version with the revision of its secret. Each is zero if it does not exist.
type Found struct {
	Version
	Revision uint64
	IsKey    bool // see [credential.IsKey]
}

// Versions looks up versions without their values, and issues their tags. It is safe for concurrent use.
type Versions struct {
	cfg     Config
	changes *kv.Watcher

	mu     sync.Mutex // guards the fields below
	asOf   uint64     // the count of changes for which active is valid
	active cache.Generations[credential.Handle, Found]
}

const maxCachedVersions = 1 << 16

func newVersions(cfg Config) *Versions {
	return &Versions{cfg: cfg, changes: cfg.DB.Watch(keystore.Prefix(credential.Kind))}
}

// Active returns a secret's active version.
func (v *Versions) Active(ctx context.Context, h credential.Handle) (Found, error) {
	v.mu.Lock()
	asOf := v.changes.ChangeCount()
	if asOf != v.asOf {
		v.asOf, v.active = asOf, cache.Generations[credential.Handle, Found]{}
	}
	found, isCached := v.active.Get(h)
	v.mu.Unlock()
	if isCached {
		return found, nil
	}
	entry, err := kvread.View(ctx, v.cfg.DB, func(tx *kv.Tx) (keystore.Entry, error) { return keystore.Get(tx, h.Ref()) })
	if err != nil && !errors.Is(err, keystore.ErrNotFound) {
		return Found{}, err
	}
	version, _ := entry.Active()
	found = Found{NewVersion(version.Number, version.Created), entry.Revision, credential.IsKey(entry)}
	v.mu.Lock()
	defer v.mu.Unlock()
	if asOf == v.asOf {
		v.active.Put(h, found, maxCachedVersions)
	}
	return found, nil
}

// IsKey is [credential.IsKey] for a name. It also reports true if the node cannot tell.
func (v *Versions) IsKey(namespace, name identity.Name) bool {
	found, err := v.Active(context.Background(), credential.Handle{Namespace: namespace, Name: name})
	return err != nil || found.IsKey
}

// VaultPath returns the path in Vault of a secret's active version. It returns "" for a secret without one, and for a damaged secret.
func (v *Versions) VaultPath(namespace, name identity.Name) string {
	path, _ := kvread.View(context.Background(), v.cfg.DB, func(tx *kv.Tx) (string, error) {
		path, _, err := credential.VaultPathIn(tx, credential.Handle{Namespace: namespace, Name: name}, 0)
		return path, err
	})
	return path
}

// A tag proves that a recorded read has returned a version to an identity. Clients treat it as opaque.
//
//	number u32 | stored u64 | the first 16 bytes of HMAC-SHA-256(number | stored | secret's name)
//
// The key is HMAC-SHA-256 of the identity, under a key that all nodes derive.
const tagSize = 4 + 8 + 16

// Tags issues and verifies the tags of one identity. It is not safe for concurrent use.
type Tags struct{ mac hash.Hash }

// TagsOf returns the tags of an identity. It fails on a sealed node.
func (v *Versions) TagsOf(reader identity.Principal) (Tags, error) {
	shared, err := v.cfg.Derive("tags of secrets")
	if err != nil {
		return Tags{}, err
	}
	key := hmac.New(sha256.New, shared[:])
	key.Write([]byte(reader.String()))
	return Tags{hmac.New(sha256.New, key.Sum(nil))}, nil
}

// Issue returns the tag of a version.
func (t Tags) Issue(h credential.Handle, version Version) []byte {
	tag := binary.BigEndian.AppendUint32(make([]byte, 0, 12+sha256.Size), version.Number)
	tag = binary.BigEndian.AppendUint64(tag, uint64(version.Stored)) //nolint:gosec // Verify converts it back
	t.mac.Reset()
	t.mac.Write(tag)
	t.mac.Write([]byte(h.String()))
	return t.mac.Sum(tag)[:tagSize]
}

// Verify returns the secret and the version for which the identity has got a tag. name is namespace/name.
func (t Tags) Verify(name string, tag []byte) (h credential.Handle, version Version, isValid bool) {
	h, err := credential.ParseHandle(name)
	if err != nil || len(tag) != tagSize {
		return credential.Handle{}, Version{}, false
	}
	version = Version{binary.BigEndian.Uint32(tag), int64(binary.BigEndian.Uint64(tag[4:]))} //nolint:gosec // see Issue
	return h, version, hmac.Equal(tag, t.Issue(h, version))
}
