package signingkey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore"
	"warder/keystore/kv"
)

// A restore keeps the versions that later backups have. It stores them as retired and unconfirmed, because an intruder may have made them.

var (
	errUnconfirmed = problem.Public(problem.IllegalState, "a restore has kept the version from a later backup, and nobody has confirmed it",
		problem.Hint("if you made that version, run warder key confirm KEY VERSION"))
	errNothingToConfirm = problem.Public(problem.NotFound, "the key has no such unconfirmed version")
)

// CheckConfirmed returns an error if a version may only decrypt. For the number 0, it does so if only such a version could be active.
func (k Key) CheckConfirmed(number uint32) error {
	if _, hasActive := k.Active(); number == 0 && hasActive {
		return nil
	}
	for _, version := range k.Versions {
		isMeant := number == 0 || number == version.Number
		if isMeant && version.IsUnconfirmed {
			return fmt.Errorf("%w: version %d of key %s/%s", errUnconfirmed, version.Number, k.Namespace, k.Name)
		}
	}
	return nil
}

// KeepKeys adds to a restored state the versions of callers' keys that a later state has.
func KeepKeys(ctx context.Context, m backup.Merge) error {
	return KeepVersions(ctx, m, keyKind, func(tx *kv.Tx, key Key, version KeyVersion) error {
		name := key.Namespace.String() + "/" + key.Name.String()
		kept := &warderv1.LostKey{
			Object: fmt.Sprintf("%s key %s version %d", key.Spec.Purpose, name, version.Number),
			Effect: "it decrypts, but encrypts nothing",
			Next:   fmt.Sprintf("if you made this version, run warder key confirm %s %d", name, version.Number),
		}
		if key.Spec.Purpose != PurposeEncryption {
			kept.Effect, kept.Affected = "it signs nothing, and its public key is not published", []string{key.Spec.Owner.String()}
		}
		m.ReportUnconfirmed(kept)
		certificate, _, err := m.Other.Get(certificateKey(key, version.Number))
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		tx.Put(certificateKey(key, version.Number), certificate)
		return err
	})
}

// laterVersion is a version in a later state, with its entry there.
type laterVersion struct {
	entry   keystore.Entry
	version keystore.Version
}

// KeepVersions adds to a restored state the versions of a kind that a later state has. It calls onKept for each that is not destroyed.
// It skips a version whose number or name means another key in the restored state; [FindMissing] then finds it.
func KeepVersions(ctx context.Context, m backup.Merge, kind string, onKept func(*kv.Tx, Key, KeyVersion) error) error {
	var candidates []laterVersion
	err := m.Restored.View(ctx, func(restored *kv.Tx) error {
		return m.Other.EachChanged(keystore.Prefix(kind), restored, func(item kv.Item, _ []byte) error {
			entry, err := keystore.EntryOf(item)
			for _, version := range entry.Versions {
				candidates = append(candidates, laterVersion{entry, version})
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, candidates, 16, func(tx *kv.Tx, later laterVersion) error {
		entry, err := later.adopt(tx, m)
		if errors.Is(err, keystore.ErrExists) || errors.Is(err, keystore.ErrTooMany) {
			return nil
		}
		if err != nil || later.version.State == keystore.Destroyed {
			return err
		}
		key, err := fromEntry(entry)
		if err != nil {
			return err
		}
		return onKept(tx, key, key.version(later.version.Number))
	})
}

// adopt stores the version as unconfirmed. It returns [keystore.ErrExists] if its number or name is taken.
func (l laterVersion) adopt(tx *kv.Tx, m backup.Merge) (keystore.Entry, error) {
	own, err := keystore.Get(tx, l.entry.Ref)
	if errors.Is(err, keystore.ErrNotFound) {
		own, err = keystore.Entry{Ref: l.entry.Ref, Info: l.entry.Info}, nil
	}
	if err != nil {
		return own, err
	}
	if _, err := own.Version(l.version.Number); err == nil || !haveSameUse(own, l.entry) {
		return own, keystore.ErrExists
	}
	var material keystore.Secret
	if l.version.State != keystore.Destroyed {
		if material, _, err = keystore.Material(m.Other, l.entry.Ref, l.version.Number); err != nil {
			return own, err
		}
		defer material.Wipe()
	}
	if l.version.Info, err = withUnconfirmed(l.version.Info, true); err != nil {
		return own, err
	}
	return keystore.Adopt(tx, own, l.version, material, m.Now)
}

// haveSameUse reports whether the versions of one entry would work in the other.
func haveSameUse(a, b keystore.Entry) bool {
	var first, second Spec
	if errors.Join(json.Unmarshal(a.Info, &first), json.Unmarshal(b.Info, &second)) != nil {
		return false
	}
	return first.Algorithm == second.Algorithm && first.Custody == second.Custody && first.Purpose == second.Purpose
}

// withUnconfirmed returns a stored [versionInfo] with another mark.
func withUnconfirmed(stored []byte, isUnconfirmed bool) ([]byte, error) {
	var info versionInfo
	if err := json.Unmarshal(stored, &info); err != nil {
		return nil, fmt.Errorf("decode a version of a key: %w", err)
	}
	info.IsUnconfirmed = isUnconfirmed
	return json.Marshal(info)
}

// version returns the version with a number, or the zero value.
func (k Key) version(number uint32) KeyVersion {
	for _, version := range k.Versions {
		if version.Number == number {
			return version
		}
	}
	return KeyVersion{}
}

// Confirm trusts an unconfirmed version, or all if number is 0. The newest of them becomes active, unless the active version is newer.
func (k *Keys) Confirm(ctx context.Context, namespace, name identity.Name, number uint32) (Key, error) {
	return k.updateStored(ctx, namespace, name, func(tx *kv.Tx) (keystore.Entry, error) {
		entry, err := keystore.Get(tx, k.ref(namespace, name))
		if err != nil {
			return entry, err
		}
		key, err := fromEntry(entry)
		if err != nil {
			return entry, err
		}
		result := fmt.Errorf("%w: %s/%s", errNothingToConfirm, namespace, name)
		for i, version := range key.Versions {
			isMeant := number == 0 || number == version.Number
			if !isMeant || !version.IsUnconfirmed {
				continue
			}
			info, err := withUnconfirmed(entry.Versions[i].Info, false)
			if err != nil {
				return entry, err
			}
			if entry, result = keystore.Reinstate(tx, entry, version.Number, info, k.clock()); result != nil {
				break
			}
		}
		backup.Request(tx)
		return entry, result
	})
}

// CopyKey copies the active version of a key to another kind or state, where no key may have that name.
func CopyKey(to *kv.Tx, toKind string, from *kv.Tx, source keystore.Ref) error {
	original, err := keystore.Get(from, source)
	if err != nil {
		return err
	}
	material, version, err := keystore.Material(from, source, 0)
	if err != nil {
		return err
	}
	defer material.Wipe()
	entry := keystore.Entry{Ref: keystore.Ref{Kind: toKind, Namespace: source.Namespace, Name: source.Name}, Info: original.Info}
	_, err = keystore.AddVersionFrom(to, entry, version.Number, material, version.Info, version.Created)
	return err
}

// NamesInHSM returns the names of all keys of custody "hsm".
func NamesInHSM(tx *kv.Tx) (names []string, _ error) {
	for _, kind := range []string{keyKind, KindCA, KindKeptCA} {
		for entry, err := range keystore.ListAll(tx, kind) {
			if err != nil {
				return nil, err
			}
			if key, _ := fromEntry(entry); key.Spec.Custody == CustodyHSM { // a damaged key must not stop a restore
				names = append(names, entry.Ref.Namespace+"/"+entry.Ref.Name)
			}
		}
	}
	return names, nil
}
