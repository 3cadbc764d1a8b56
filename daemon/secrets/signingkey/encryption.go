package signingkey

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/keystore"
	"warder/keystore/kv"
)

// encryptionKeySize is the size of an AES-256 key, in bytes.
const encryptionKeySize = 32

// EncryptionSpec describes each new key that encrypts.
var EncryptionSpec = Spec{Algorithm: "aes-256-gcm", Custody: CustodySealed, Purpose: PurposeEncryption}

// ErrOtherKey means that an import does not continue the stored key of its name.
var ErrOtherKey = problem.Public(problem.AlreadyExists, "another key has this name", problem.Hint("import the key under a new name"))

func newEncryptionKey() keystore.Secret {
	material := make([]byte, encryptionKeySize)
	_, _ = rand.Read(material) // never returns an error: if it fails, crypto/rand ends the process
	return keystore.NewSecret(material)
}

// Newest returns the version with the highest number, in any state.
func (k Key) Newest() KeyVersion { return k.Versions[len(k.Versions)-1] }

// CheckEncrypts returns [ErrPurpose] for a signing key.
func (k Key) CheckEncrypts() error {
	if k.Spec.Purpose != PurposeEncryption {
		return fmt.Errorf("%w: %s/%s signs, and never encrypts", ErrPurpose, k.Namespace, k.Name)
	}
	return nil
}

// EncryptionMaterial returns one version of a key that encrypts. The caller must wipe it.
func (k *Keys) EncryptionMaterial(tx *kv.Tx, key Key, number uint32) (keystore.Secret, error) {
	if err := key.CheckEncrypts(); err != nil {
		return keystore.Secret{}, err
	}
	material, _, err := keystore.Material(tx, k.ref(key.Namespace, key.Name), number)
	return material, err
}

// ImportedVersion is a version of a key that encrypts, from outside the cluster.
type ImportedVersion struct {
	Number   uint32
	Material keystore.Secret
}

// CreateForEncryption creates a key that encrypts. It has the imported versions, whose numbers must ascend, or else one generated version.
// With mayExtend, an import may add versions to an existing key.
func (k *Keys) CreateForEncryption(ctx context.Context, namespace, name identity.Name, versions []ImportedVersion, mayExtend bool) (Key, error) {
	if _, err := k.ensureRecording(ctx); err != nil { // in a new cluster, the job may not have run yet
		return Key{}, err
	}
	if len(versions) == 0 {
		pair := Pair{keys: k, spec: EncryptionSpec, material: newEncryptionKey()}
		defer pair.Wipe()
		return k.updateKey(ctx, func(tx *kv.Tx) (keystore.Entry, error) { return pair.create(tx, namespace, name, pair.spec) })
	}
	info := Pair{imported: true}.versionInfo()
	var previous uint32
	for _, one := range versions {
		if one.Number <= previous || one.Material.Len() != encryptionKeySize {
			return Key{}, fmt.Errorf("%w: versions need ascending numbers, and keys of %d bytes", ErrInput, encryptionKeySize)
		}
		previous = one.Number
	}
	return k.updateKey(ctx, func(tx *kv.Tx) (keystore.Entry, error) {
		added := versions
		entry, err := keystore.Get(tx, k.ref(namespace, name))
		switch {
		case errors.Is(err, keystore.ErrNotFound):
			entry.Ref = k.ref(namespace, name)
			entry.Info, err = json.Marshal(EncryptionSpec)
		case err == nil && mayExtend:
			added, err = k.newVersions(tx, entry, versions)
		case err == nil:
			err = fmt.Errorf("%w: key %s/%s", keystore.ErrExists, namespace, name)
		}
		for i := 0; i < len(added) && err == nil; i++ {
			backup.Request(tx)
			entry, err = keystore.AddVersionFrom(tx, entry, added[i].Number, added[i].Material, info, k.clock())
		}
		return entry, err
	})
}

// newVersions returns the imported versions that a stored key lacks. The import must include the key's newest version. Otherwise a caller who
// may not decrypt could make a key of its choice the active one.
func (k *Keys) newVersions(tx *kv.Tx, entry keystore.Entry, versions []ImportedVersion) ([]ImportedVersion, error) {
	key, err := fromEntry(entry)
	if err != nil {
		return nil, err
	}
	if key.CheckEncrypts() != nil {
		return nil, fmt.Errorf("%w: %s/%s is a signing key", ErrOtherKey, key.Namespace, key.Name)
	}
	newest := key.Newest().Number
	if err := key.CheckConfirmed(newest); err != nil {
		return nil, err
	}
	for i, one := range versions {
		stored, err := k.EncryptionMaterial(tx, key, one.Number)
		isSame := subtle.ConstantTimeCompare(stored.Reveal(), one.Material.Reveal()) == 1
		stored.Wipe()
		switch {
		case errors.Is(err, keystore.ErrDestroyed) && one.Number < newest: // it stays destroyed
		case err != nil && !errors.Is(err, keystore.ErrNoVersion):
			return nil, err
		case !isSame:
			return nil, fmt.Errorf("%w: %s/%s lacks version %d of the import, or has another one", ErrOtherKey, key.Namespace, key.Name, one.Number)
		case one.Number == newest:
			return versions[i+1:], nil
		}
	}
	return nil, fmt.Errorf("%w: the import lacks version %d of %s/%s", ErrOtherKey, newest, key.Namespace, key.Name)
}

// SetMinVersion sets [Spec.MinVersion].
func (k *Keys) SetMinVersion(ctx context.Context, namespace, name identity.Name, number uint32) (Key, error) {
	return k.updateStored(ctx, namespace, name, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, k.ref(namespace, name))
		if err != nil {
			return entry, err
		}
		key, err := fromEntry(entry)
		if err != nil {
			return entry, err
		}
		if err := key.CheckEncrypts(); err != nil {
			return entry, err
		}
		if newest := key.Newest().Number; number > newest {
			return entry, fmt.Errorf("%w: the lowest version cannot be above the newest one, %d", ErrInput, newest)
		}
		if active, ok := key.Active(); ok && number > active.Number { // a restore has kept newer versions
			return entry, fmt.Errorf("%w: the lowest version cannot be above the active one, %d", ErrInput, active.Number)
		}
		key.Spec.MinVersion = number
		info, err := json.Marshal(key.Spec)
		if err != nil {
			return entry, err
		}
		return keystore.SetInfo(tx, entry, info)
	})
}

// FindRaisedMinimums reports the lowest versions that a restore would lower.
func FindRaisedMinimums(earlier, later *kv.Tx, report func(object, change string)) error {
	return later.EachChanged(keystore.Prefix(keyKind), earlier, func(item kv.Item, earlierValue []byte) error {
		after, err := fromItem(item)
		if err != nil || earlierValue == nil {
			return err
		}
		before, err := fromItem(kv.Item{Key: item.Key, Value: earlierValue})
		if err == nil && after.Spec.MinVersion > before.Spec.MinVersion {
			report(fmt.Sprintf("key %s/%s", after.Namespace, after.Name), fmt.Sprintf("got the lowest version %d", after.Spec.MinVersion))
		}
		return err
	})
}

func fromItem(item kv.Item) (Key, error) {
	entry, err := keystore.EntryOf(item)
	if err != nil {
		return Key{}, err
	}
	return fromEntry(entry)
}
