package signingkey

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/internal/wait"
	"warder/keystore"
	"warder/keystore/kv"
)

// HSMProvider uses the key in this node's HSM that encrypts all private keys of custody "hsm".
type HSMProvider interface {
	// Wrap generates the private key if pkcs8 is empty.
	Wrap(ctx context.Context, algorithm hsm.SigningAlgorithm, pkcs8 []byte) (hsm.WrappedKey, error)
	Sign(ctx context.Context, key hsm.WrappedKey, input []byte) ([]byte, error)
}

// Keys creates, rotates and destroys signing keys, and signs with them.
type Keys struct {
	kind     string
	db       *kv.DB
	hardware HSMProvider
	clock    func() time.Time
	cache    *signerCache
	recent   recentKeys
	pending  pendingUses
	withhold error // see [Keys.Withholding]
}

// NewKeys returns the keys that are stored in db.
func NewKeys(db *kv.DB, hardware HSMProvider, clock func() time.Time) *Keys {
	return &Keys{kind: keyKind, db: db, hardware: hardware, clock: clock, cache: &signerCache{signers: map[signerCacheKey]crypto.Signer{}}}
}

// OfKind returns the cluster's own keys of a kind, such as [KindCA]. Their private keys are not cached.
func (k *Keys) OfKind(kind string) *Keys {
	return &Keys{kind: kind, db: k.db, hardware: k.hardware, clock: k.clock, cache: &signerCache{}, withhold: k.withhold}
}

// Withholding returns keys whose [Keys.Sign] fails with reason after it has signed, unless reason is nil. That error shows that a key
// works, and nobody gets the signature.
func (k *Keys) Withholding(reason error) *Keys {
	keys := NewKeys(k.db, k.hardware, k.clock)
	keys.withhold = reason
	return keys
}

func (k *Keys) ref(namespace, name identity.Name) keystore.Ref {
	return keystore.Ref{Kind: k.kind, Namespace: namespace.String(), Name: name.String()}
}

// Run removes the private keys from memory when a key changes anywhere in the cluster, and when ctx ends.
func (k *Keys) Run(ctx context.Context) error {
	watcher := k.Watch()
	defer watcher.Close()
	defer k.cache.clear()
	wait.OnEach(ctx, watcher.C(), k.cache.clear)
	return nil
}

// Watch returns a watcher of all keys that callers use. The caller must close it.
func (k *Keys) Watch() *kv.Watcher { return k.db.Watch(keystore.Prefix(keyKind)) }

// ClearCache removes the private keys from memory. The node calls it when it is sealed.
func (k *Keys) ClearCache() { k.cache.clear() }

// Create creates a key, whose first version is active.
func (k *Keys) Create(ctx context.Context, namespace, name identity.Name, spec Spec) (Key, error) {
	return k.Import(ctx, namespace, name, spec, nil)
}

// Import is like Create, with an existing private key in PKCS #8. If that is nil, it generates one.
func (k *Keys) Import(ctx context.Context, namespace, name identity.Name, spec Spec, pkcs8 []byte) (Key, error) {
	if spec.Owner.Namespace != namespace && k.kind == keyKind {
		return Key{}, ErrOwner
	}
	pair, err := k.NewPair(ctx, spec, pkcs8)
	if err != nil {
		return Key{}, err
	}
	defer pair.Wipe()
	return k.updateKey(ctx, func(tx *kv.Tx) (keystore.Entry, error) { return pair.Store(tx, namespace, name) })
}

// Rotate adds a new version, makes it active and retires the previous one, whose private key is kept until Destroy.
// Requests that had already started may still need it, and a firmware key signs with it on request.
func (k *Keys) Rotate(ctx context.Context, namespace, name identity.Name) (Key, error) {
	return k.RotateIf(ctx, namespace, name, func(*kv.Tx, Key) error { return nil })
}

// RotateIf is like [Keys.Rotate]. admit runs in the same transaction, and can still refuse.
func (k *Keys) RotateIf(ctx context.Context, namespace, name identity.Name, admit func(*kv.Tx, Key) error) (Key, error) {
	key, err := k.Get(ctx, namespace, name)
	if err != nil {
		return Key{}, err
	}
	pair, err := k.NewPair(ctx, key.Spec, nil)
	if err != nil {
		return Key{}, err
	}
	defer pair.Wipe()
	return k.updateKey(ctx, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, k.ref(namespace, name))
		if err != nil {
			return keystore.Entry{}, err
		}
		current, err := fromEntry(entry)
		if err == nil {
			err = admit(tx, current)
		}
		if err != nil {
			return keystore.Entry{}, err
		}
		number, err := nextNumber(tx, current)
		if err != nil {
			return keystore.Entry{}, err
		}
		backup.Request(tx)
		return keystore.AddVersionFrom(tx, entry, number, pair.material, pair.versionInfo(), k.clock())
	})
}

var errActiveVersion = problem.Public(problem.IllegalState,
	"the version is active, so programs could neither encrypt nor decrypt their newest data",
	problem.Hint("first run warder key rotate, and rewrap the data that you still need"))

var errVersionDecrypts = problem.Public(problem.IllegalState, "the version still decrypts, so programs may need it",
	problem.Hint("first rewrap your data, and raise the minimum above this version with warder key min-version, which you can undo"))

// Destroy permanently destroys the private key of one version. The public key is kept. A key that encrypts loses only a version that
// no longer decrypts.
func (k *Keys) Destroy(ctx context.Context, namespace, name identity.Name, version uint32) (Key, error) {
	return k.updateStored(ctx, namespace, name, func(tx *kv.Tx) (keystore.Entry, error) {
		key, _ := k.Read(tx, namespace, name) // a damaged key can be destroyed too
		if err := key.checkUnused(version); err != nil {
			return keystore.Entry{}, err
		}
		backup.Request(tx)
		entry, err := keystore.Destroy(tx, k.ref(namespace, name), version, k.clock())
		for _, cause := range []error{keystore.ErrDestroyed, keystore.ErrNoVersion} {
			if errors.Is(err, cause) && k.kind == keyKind { // the keystore names the stored kind, but the key need not be a device's
				return entry, fmt.Errorf("%w: version %d of key %s/%s", cause, version, namespace, name)
			}
		}
		return entry, err
	})
}

// checkUnused returns an error if a version of a key that encrypts still encrypts or decrypts.
func (k Key) checkUnused(number uint32) error {
	at := slices.IndexFunc(k.Versions, func(v KeyVersion) bool { return v.Number == number && v.State != keystore.Destroyed })
	switch {
	case k.Spec.Purpose != PurposeEncryption || at < 0:
		return nil
	case k.Versions[at].State == keystore.Active:
		return errActiveVersion
	case number >= k.Spec.MinVersion:
		return errVersionDecrypts
	}
	return nil
}

// DeleteTx deletes a key with all its versions.
func (k *Keys) DeleteTx(tx *kv.Tx, namespace, name identity.Name) error {
	return keystore.Delete(tx, k.ref(namespace, name))
}

// Get returns a key without its private part, or keystore.ErrNotFound.
func (k *Keys) Get(ctx context.Context, namespace, name identity.Name) (Key, error) {
	ref := k.ref(namespace, name)
	dbVersion, unusable := k.db.Version()
	if key, ok := k.recent.get(dbVersion, ref); ok && unusable == nil && ctx.Err() == nil {
		return key, nil
	}
	key, err := kvread.View(ctx, k.db, func(tx *kv.Tx) (Key, error) { return k.Read(tx, namespace, name) })
	if err == nil && unusable == nil {
		k.recent.put(dbVersion, ref, key)
	}
	return key, err
}

// Read is [Keys.Get] within a transaction.
func (k *Keys) Read(tx *kv.Tx, namespace, name identity.Name) (Key, error) {
	entry, err := keystore.Get(tx, k.ref(namespace, name))
	if errors.Is(err, keystore.ErrNotFound) {
		return Key{}, missingKeyError{namespace, name}
	}
	if err != nil {
		return Key{}, err
	}
	return fromEntry(entry)
}

// List returns a namespace's keys without their private parts.
func (k *Keys) List(ctx context.Context, namespace identity.Name) ([]Key, error) {
	return kvread.View(ctx, k.db, func(tx *kv.Tx) ([]Key, error) {
		return kvread.Collect(keystore.List(tx, k.kind, namespace.String()), fromEntry)
	})
}

// Namespaces returns the namespace of each key.
func (k *Keys) Namespaces(ctx context.Context) ([]string, error) {
	return kvread.View(ctx, k.db, func(tx *kv.Tx) ([]string, error) {
		return kvread.Collect(tx.Scan(keystore.Prefix(k.kind)), func(item kv.Item) (string, error) { return item.Key.Parts()[2], nil })
	})
}

// missingKeyError is [keystore.ErrNotFound] without the store's name for keys, which users do not know.
type missingKeyError struct{ namespace, name identity.Name }

func (e missingKeyError) Error() string {
	return "no such key: " + e.namespace.String() + "/" + e.name.String()
}

func (missingKeyError) Unwrap() error { return keystore.ErrNotFound }

// updateStored is updateKey for a key that must exist.
func (k *Keys) updateStored(ctx context.Context, namespace, name identity.Name, change func(*kv.Tx) (keystore.Entry, error)) (Key, error) {
	key, err := k.updateKey(ctx, change)
	if errors.Is(err, keystore.ErrNotFound) {
		err = missingKeyError{namespace, name}
	}
	return key, err
}

// updateKey runs a transaction that changes a key, and returns the changed key.
func (k *Keys) updateKey(ctx context.Context, change func(*kv.Tx) (keystore.Entry, error)) (Key, error) {
	entry, err := keystore.UpdateEntry(ctx, k.db, change)
	k.cache.clear() // Run also clears the cache, on every node, but possibly after this request was answered
	if err != nil {
		return Key{}, err
	}
	key, err := fromEntry(entry)
	return key, kv.WrapPostCommitReadError(err)
}

// IDs returns all keys as policies name them.
func (k *Keys) IDs(tx *kv.Tx) ([]string, error) {
	return kvread.Collect(keystore.ListAll(tx, k.kind), func(e keystore.Entry) (string, error) {
		return e.Ref.Namespace + "/" + e.Ref.Name, nil
	})
}
