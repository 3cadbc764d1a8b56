package signingkey

import (
	"warder/daemon/core/custody/backup"
	"warder/keystore"
	"warder/keystore/kv"
)

// nextNumber returns the number of a key's next version. A restore by release 0.8.0 has stored only its time, and no lowest number.
func nextNumber(tx *kv.Tx, key Key) (uint32, error) {
	restored, err := backup.LastRestore(tx)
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
