// Package encryption encrypts and decrypts callers' data with AES-256-GCM. Package signingkey stores the keys.
//
// A node uses its own copy of a key, and writes nothing for a call. It counts its encryptions in memory; see [Service.Report].
package encryption

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"slices"
	"sync"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/cache"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/signingkey"
	"warder/internal/wait"
	"warder/keystore"
	"warder/keystore/kv"
)

// cachedVersions is how many of the last used versions stay in memory.
const cachedVersions = 4096

// Errors of this package. It also returns errors of the packages signingkey and keystore.
var (
	ErrNotAuthentic = problem.Public(problem.InvalidArgument, "cannot decrypt: the ciphertext was changed, or belongs to another key or other associated data",
		problem.Hint("use the same key and the same associated data as for the encryption"))
	ErrNoKey     = problem.Public(problem.NotFound, "no such key", problem.Hint("create it with: warder key create NAME --purpose encryption"))
	ErrNoVersion = problem.Public(problem.NotFound, "the key has no such version",
		problem.Hint("check the key's name; a version is also missing if it was not imported, or if it is newer than a restored backup"))
	ErrBelowMinimum = problem.Public(problem.IllegalState, "the version is below the key's lowest version",
		problem.Hint("an operator can allow it again with: warder key min-version"))
	ErrDestroyed = problem.Public(problem.KeyDestroyed, "the version is destroyed, and the data that it has encrypted is lost",
		problem.Hint("only a backup from before the destruction has the version"))
)

// Config is what a [Service] needs.
type Config struct {
	DB   *kv.DB
	Keys *signingkey.Keys
	// AuditRotation records a rotation that is about to happen. After an error, it does not.
	AuditRotation func(ctx context.Context, namespace, name identity.Name) error
	// RotateAfter is the number of encryptions after which a version is replaced. The default is 2^30.
	RotateAfter int64
}

// Service encrypts and decrypts. It is safe for concurrent use.
type Service struct {
	cfg Config

	mu         sync.Mutex                                   // guards the fields below
	loaded     cache.Generations[VersionRef, loadedVersion] // by the version as it was requested
	unreported map[VersionRef]int64                         // this node's encryptions that the cluster's counters lack
}

// VersionRef names a version of a key. The number 0 means the active version.
type VersionRef struct {
	Namespace, Name identity.Name
	Number          uint32
}

func (r VersionRef) String() string {
	return fmt.Sprintf("version %d of key %s/%s", r.Number, r.Namespace, r.Name)
}

// loadedVersion is a version that may be used, until anything in the database changes.
type loadedVersion struct {
	ref       VersionRef
	aead      cipher.AEAD
	reported  int64
	dbVersion uint64

	mustNotEncrypt error // set if the version may only decrypt
}

// New returns a service.
func New(cfg Config) *Service {
	cfg.RotateAfter = cmp.Or(cfg.RotateAfter, defaultRotateAfter)
	return &Service{cfg: cfg, unreported: map[VersionRef]int64{}}
}

// Run removes the keys from memory when a key changes anywhere in the cluster, and when ctx ends.
func (s *Service) Run(ctx context.Context) error {
	watcher := s.cfg.Keys.Watch()
	defer watcher.Close()
	defer s.ClearCache()
	wait.OnEach(ctx, watcher.C(), s.ClearCache)
	return nil
}

// ClearCache removes the keys from memory. The node calls it when it is sealed.
func (s *Service) ClearCache() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.loaded = cache.Generations[VersionRef, loadedVersion]{}
}

// Encrypt encrypts plaintext with a random nonce, and binds it to associatedData.
func (s *Service) Encrypt(ctx context.Context, ref VersionRef, plaintext, associatedData []byte) (Ciphertext, error) {
	version, err := s.find(ctx, ref)
	if err != nil {
		return Ciphertext{}, err
	}
	if version.mustNotEncrypt != nil {
		return Ciphertext{}, version.mustNotEncrypt
	}
	if err := s.count(version); err != nil {
		return Ciphertext{}, err
	}
	return Ciphertext{version.ref.Number, version.aead.Seal(nil, nil, plaintext, associatedData)}, nil
}

// Decrypt returns a ciphertext's data.
func (s *Service) Decrypt(ctx context.Context, namespace, name identity.Name, ciphertext Ciphertext, associatedData []byte) ([]byte, error) {
	version, err := s.find(ctx, VersionRef{namespace, name, ciphertext.Version})
	if err != nil {
		return nil, err
	}
	plaintext, err := version.aead.Open(nil, nil, ciphertext.box, associatedData)
	if err != nil {
		return nil, ErrNotAuthentic
	}
	return plaintext, nil
}

// Rewrap encrypts a ciphertext's data with the active version. Callers destroy the old version afterwards, so Rewrap first waits for a
// rotation that this node may not have seen.
func (s *Service) Rewrap(ctx context.Context, namespace, name identity.Name, ciphertext Ciphertext, associatedData []byte) (Ciphertext, error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return Ciphertext{}, err
	}
	plaintext, err := s.Decrypt(ctx, namespace, name, ciphertext, associatedData)
	if err != nil {
		return Ciphertext{}, err
	}
	defer clear(plaintext)
	return s.Encrypt(ctx, VersionRef{Namespace: namespace, Name: name}, plaintext, associatedData)
}

// find returns a version that may be used. Another node may use a new version before this node has it, so find catches up before it
// reports one as missing.
func (s *Service) find(ctx context.Context, ref VersionRef) (loadedVersion, error) {
	version, err := s.findLocally(ctx, ref)
	if !errors.Is(err, ErrNoKey) && !errors.Is(err, ErrNoVersion) && !errors.Is(err, keystore.ErrNoActiveVersion) {
		return version, err
	}
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return version, err
	}
	return s.findLocally(ctx, ref)
}

func (s *Service) findLocally(ctx context.Context, ref VersionRef) (loadedVersion, error) {
	dbVersion, err := s.cfg.DB.Version()
	if err != nil {
		return loadedVersion{}, err
	}
	s.mu.Lock()
	version, isCached := s.loaded.Get(ref)
	s.mu.Unlock()
	if isCached && version.dbVersion == dbVersion {
		return version, nil
	}
	version, err = kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (loadedVersion, error) { return s.load(tx, ref) })
	if err == nil {
		version.dbVersion = dbVersion
		s.mu.Lock()
		defer s.mu.Unlock()
		s.loaded.Put(ref, version, cachedVersions)
	}
	return version, err
}

func (s *Service) load(tx *kv.Tx, ref VersionRef) (version loadedVersion, err error) {
	key, err := s.cfg.Keys.Read(tx, ref.Namespace, ref.Name)
	if errors.Is(err, keystore.ErrNotFound) {
		return version, fmt.Errorf("%w: %s/%s", ErrNoKey, ref.Namespace, ref.Name)
	}
	if err != nil {
		return version, err
	}
	if err := key.CheckEncrypts(); err != nil {
		return version, err
	}
	version.mustNotEncrypt = key.CheckConfirmed(ref.Number)
	if ref.Number == 0 && version.mustNotEncrypt != nil {
		return version, version.mustNotEncrypt
	}
	active, _ := key.Active()
	ref.Number = cmp.Or(ref.Number, active.Number)
	switch at := slices.IndexFunc(key.Versions, func(v signingkey.KeyVersion) bool { return v.Number == ref.Number }); {
	case ref.Number == 0:
		return version, fmt.Errorf("%w: key %s/%s", keystore.ErrNoActiveVersion, ref.Namespace, ref.Name)
	case at < 0:
		return version, fmt.Errorf("%w: %s", ErrNoVersion, ref)
	case key.Versions[at].State == keystore.Destroyed:
		return version, fmt.Errorf("%w: %s", ErrDestroyed, ref)
	case ref.Number < key.Spec.MinVersion:
		return version, fmt.Errorf("%w, %d: %s", ErrBelowMinimum, key.Spec.MinVersion, ref)
	}
	material, err := s.cfg.Keys.EncryptionMaterial(tx, key, ref.Number)
	if err != nil {
		return version, err
	}
	defer material.Wipe()
	block, err := aes.NewCipher(material.Reveal())
	if err != nil {
		return version, fmt.Errorf("%s: %w", ref, err)
	}
	if version.aead, err = cipher.NewGCMWithRandomNonce(block); err != nil {
		return version, err
	}
	version.ref = ref
	version.reported, err = tx.Counter(ref.counter())
	return version, err
}
