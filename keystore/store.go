package keystore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"warder/keystore/kv"
)

// UpdateEntry runs one change of an entry in its own transaction and returns the changed entry with its new revision. It does not
// read the entry again: the result is complete even if the node is sealed right after the change.
func UpdateEntry(ctx context.Context, db *kv.DB, change func(*kv.Tx) (Entry, error)) (Entry, error) {
	var entry Entry
	var revision uint64
	err := db.Update(ctx, func(tx *kv.Tx) (err error) {
		tx.OnCommit(func(r uint64) { revision = r })
		entry, err = change(tx)
		return err
	})
	if err != nil {
		return Entry{}, err
	}
	entry.Revision = revision
	return entry, nil
}

// Create creates an entry whose first version is active. It returns [ErrExists] if the entry exists. info and versionInfo may be empty.
func Create(tx *kv.Tx, ref Ref, info []byte, material Secret, versionInfo []byte, now time.Time) (Entry, error) {
	_, err := Get(tx, ref)
	if err == nil {
		return Entry{}, fmt.Errorf("%w: %s", ErrExists, ref)
	}
	if !errors.Is(err, ErrNotFound) {
		return Entry{}, err
	}
	if len(info) > MaxInfo {
		return Entry{}, fmt.Errorf("%w: info of %d bytes for %s; at most %d are allowed", ErrTooLarge, len(info), ref, MaxInfo)
	}
	return storeNewVersion(tx, Entry{Ref: ref, Info: info}, 1, material, versionInfo, now, time.Time{})
}

// SetInfo replaces an entry's info, and keeps its versions. entry must have been read in the same transaction.
func SetInfo(tx *kv.Tx, entry Entry, info []byte) (Entry, error) {
	if len(info) > MaxInfo {
		return Entry{}, fmt.Errorf("%w: info of %d bytes for %s; at most %d are allowed", ErrTooLarge, len(info), entry.Ref, MaxInfo)
	}
	entry.Info = info
	return entry.put(tx)
}

// AddVersion adds a version and makes it active. It retires the previous version, whose material is to be destroyed at ends.
// Later changes do not move that time. If ends is not after now, AddVersion destroys the previous version immediately. If ends
// is zero, the previous version is kept until [Destroy]. If the entry has the maximum number of versions, its oldest destroyed
// version is removed; if it has none, the error is [ErrTooMany].
//
// The version's number is at least [LowestNumber]. entry must have been read in the same transaction.
func AddVersion(tx *kv.Tx, entry Entry, material Secret, versionInfo []byte, now, ends time.Time) (Entry, error) {
	lowest, err := LowestNumber(tx)
	if err != nil {
		return Entry{}, err
	}
	if former, ok := entry.Active(); ok && !ends.IsZero() && !ends.After(now) {
		if err := entry.destroy(former.Number, now); err != nil {
			return Entry{}, err
		}
		deleteMaterial(tx, entry.Ref, former.Number)
	}
	return storeNewVersion(tx, entry, lowest, material, versionInfo, now, ends)
}

// AddVersionFrom is like [AddVersion], but the caller chooses the lowest number, and it keeps the previous version until [Destroy].
// If [Get] has returned [ErrNotFound] in the same transaction, an entry with only Ref and Info is created.
func AddVersionFrom(tx *kv.Tx, entry Entry, lowest uint32, material Secret, versionInfo []byte, now time.Time) (Entry, error) {
	if len(entry.Info) > MaxInfo {
		return Entry{}, fmt.Errorf("%w: info of %d bytes for %s; at most %d are allowed", ErrTooLarge, len(entry.Info), entry.Ref, MaxInfo)
	}
	return storeNewVersion(tx, entry, lowest, material, versionInfo, now, time.Time{})
}

// storeNewVersion adds an active version to an entry, and writes the entry and the version's material.
func storeNewVersion(tx *kv.Tx, entry Entry, lowest uint32, material Secret, info []byte, now, ends time.Time) (Entry, error) {
	if n := material.Len(); n == 0 || n > MaxMaterial {
		return Entry{}, fmt.Errorf("%w: the material has %d bytes for %s; want 1 to %d", ErrTooLarge, n, entry.Ref, MaxMaterial)
	}
	if len(info) > MaxInfo {
		return Entry{}, fmt.Errorf("%w: version info of %d bytes for %s; at most %d are allowed", ErrTooLarge, len(info), entry.Ref, MaxInfo)
	}
	number, err := entry.addVersion(lowest, info, now, ends)
	if err != nil {
		return Entry{}, err
	}
	if err := putMaterial(tx, entry.Ref, number, material); err != nil {
		return Entry{}, err
	}
	return entry.put(tx)
}

// Get returns an entry's public part, or [ErrNotFound].
func Get(tx *kv.Tx, ref Ref) (Entry, error) {
	record, revision, err := tx.Get(ref.key())
	if errors.Is(err, kv.ErrNotFound) {
		return Entry{}, fmt.Errorf("%w: %s", ErrNotFound, ref)
	}
	if err != nil {
		return Entry{}, err
	}
	return decode(ref, record, revision)
}

// List yields the entries of a kind in a namespace, in no particular order. The sequence ends after an error.
func List(tx *kv.Tx, kind, namespace string) iter.Seq2[Entry, error] {
	return list(tx, kv.K("entry", kind, namespace))
}

// ListAll yields the entries of a kind in all namespaces, like [List].
func ListAll(tx *kv.Tx, kind string) iter.Seq2[Entry, error] {
	return list(tx, kv.K("entry", kind))
}

func list(tx *kv.Tx, prefix kv.Key) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for item, err := range tx.Scan(prefix) {
			var entry Entry
			if err == nil {
				entry, err = EntryOf(item)
			}
			if !yield(entry, err) || err != nil {
				return
			}
		}
	}
}

// EntryOf decodes a record below [Prefix].
func EntryOf(item kv.Item) (Entry, error) {
	parts := item.Key.Parts()
	if len(parts) != 4 {
		return Entry{}, fmt.Errorf("%w: %v is not the key of an entry", kv.ErrBadKey, item.Key)
	}
	return decode(Ref{Kind: parts[1], Namespace: parts[2], Name: parts[3]}, item.Value, item.Rev)
}

// Destroy destroys a version in any state. It deletes the version's key and material, and keeps the public part. The error is
// [ErrNotFound], [ErrNoVersion] or [ErrDestroyed].
func Destroy(tx *kv.Tx, ref Ref, number uint32, now time.Time) (Entry, error) {
	entry, err := Get(tx, ref)
	if err != nil {
		return Entry{}, err
	}
	if err := entry.destroy(number, now); err != nil {
		return Entry{}, err
	}
	deleteMaterial(tx, ref, number)
	return entry.put(tx)
}

// Delete destroys every version and deletes the entry. It returns [ErrNotFound] if there is no such entry.
func Delete(tx *kv.Tx, ref Ref) error {
	entry, err := Get(tx, ref)
	if err != nil {
		return err
	}
	for _, version := range entry.Versions {
		if version.State != Destroyed {
			deleteMaterial(tx, ref, version.Number)
		}
	}
	tx.Delete(ref.key())
	entry.updateRetiredRecord(tx, false)
	return nil
}

// put writes the entry's record, and returns the entry as a later read in the same transaction would.
func (e Entry) put(tx *kv.Tx) (Entry, error) {
	record, err := e.encode()
	if err != nil {
		return Entry{}, err
	}
	tx.Put(e.Ref.key(), record)
	retired := e.hasRetired()
	e.updateRetiredRecord(tx, retired)
	e.Revision, e.retired = 0, retired
	return e, nil
}
