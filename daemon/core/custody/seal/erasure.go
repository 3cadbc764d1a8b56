package seal

import (
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Erasure is the replicated record of what the completed data rotations have left in the members' files.
type Erasure struct {
	// Index ends the Raft entries that can have a replaced data key, or a value that such a key decrypts. It is 0 without a record.
	Index uint64 `json:"index"`
	// Skipped ends the entries that no further backup may contain. It is the Index of the last rotation with SkipsBackup.
	Skipped uint64 `json:"skipped,omitempty"`
}

// ErasurePrefix returns the key prefix of the [Erasure].
func ErasurePrefix() kv.Key { return kv.K("seal-erasure") }

func erasureKey() kv.Key { return kv.K("seal-erasure", "last") }

// ReadErasure returns the record, or the zero value.
func ReadErasure(tx *kv.Tx) (erasure Erasure, err error) {
	_, err = kvjson.Find(tx, erasureKey(), &erasure)
	return erasure, err
}

// recordErasure runs when a rotation ends. The voters have confirmed the keyring without the old keys, so this node has applied its entry.
func (k *Keeper) recordErasure(tx *kv.Tx, rotation Rotation) error {
	if rotation.Kind != RotateData {
		return nil
	}
	erasure, err := ReadErasure(tx)
	if err != nil {
		return err
	}
	erasure.Index = k.cfg.Store.Applied()
	if rotation.SkipsBackup {
		erasure.Skipped = erasure.Index
	}
	return kvjson.Put(tx, erasureKey(), erasure)
}

// IsRotatingData reports whether a data rotation is running or requested.
func IsRotatingData(tx *kv.Tx) (bool, error) {
	var last Rotation
	if _, err := kvjson.Find(tx, rotationKey(), &last); err != nil {
		return false, err
	}
	isRequested, err := kvjson.Find(tx, pendingRotationKey(), &PendingRotation{})
	return isRequested || last.Kind == RotateData && last.Running(), err
}
