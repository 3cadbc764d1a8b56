package signingkey

import (
	"time"

	"warder/daemon/core/custody/backup"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func lastRestoreKey() kv.Key { return kv.K("key-restore", "last") }

// NoteRestore stores the time of a restore in the restored state.
func NoteRestore(tx *kv.Tx, now time.Time) error {
	return kvjson.Put(tx, lastRestoreKey(), now.UTC())
}

// LastRestore returns when the cluster was last restored from a backup, or the zero time.
func LastRestore(tx *kv.Tx) (restored time.Time, err error) {
	_, err = kvjson.Find(tx, lastRestoreKey(), &restored)
	return restored, err
}

// nextNumber returns the number of a key's next version. A restore by release 0.8.0 has stored only its time, and no lowest number.
func nextNumber(tx *kv.Tx, key Key) (uint32, error) {
	restored, err := LastRestore(tx)
	if err != nil {
		return 0, err
	}
	number := key.Newest().Number + 1
	if key.Newest().Created.Before(restored) {
		number += backup.SkippedVersions
	}
	lowest, err := keystore.LowestNumber(tx)
	return max(number, lowest), err
}
