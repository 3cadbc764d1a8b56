package seal

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// When the recovery key is replaced, the old shares still open the active data key. So that key must not encrypt the new backup key,
// neither in the Raft log nor in a backup's manifest. The set-up adds a data key that is sealed only to the new recipients, and wraps the
// backup key with it. The data rotation that drops this key stores the backup key like any other value.

// BackupKeyContext is the additional data with which a keyring encrypts the backup key.
const BackupKeyContext = "warder backup key v1"

// wrapWithNewDataKey returns the keyring with a further data key, which encrypts only the backup key.
func (r *Recovery) wrapWithNewDataKey(ring *keyring.Keyring) (*keyring.Keyring, error) {
	if len(ring.DataKeys()) >= keyring.MaxDataKeys-1 { // the rotation needs room for its own key
		return nil, ErrRotating
	}
	grown, id, err := ring.AddDataKey()
	if err != nil {
		return nil, err
	}
	wrapper, err := grown.Activate(id) // only in this copy
	if err != nil {
		return nil, err
	}
	r.BackupKey, r.WrappedBackupKey = nil, wrapper.Seal([]byte(BackupKeyContext), r.BackupKey)
	return grown, nil
}

// OpenBackupKey returns the secret that encrypts and signs backups. The error is [ErrKeyringOutdated] if ring is older than the set-up.
func (r Recovery) OpenBackupKey(ring *keyring.Keyring) ([]byte, error) {
	if r.WrappedBackupKey == nil {
		return r.BackupKey, nil
	}
	secret, err := ring.Open([]byte(BackupKeyContext), r.WrappedBackupKey)
	if errors.Is(err, keyring.ErrNewerKey) {
		return nil, ErrKeyringOutdated
	}
	if err != nil {
		return nil, fmt.Errorf("decrypt the backup key: %w", err)
	}
	return secret, nil
}

// WrapBackupKey returns the backup key for a manifest, encrypted with a data key of ring.
func (r Recovery) WrapBackupKey(ring *keyring.Keyring) []byte {
	if r.WrappedBackupKey != nil {
		return r.WrappedBackupKey
	}
	return ring.Seal([]byte(BackupKeyContext), r.BackupKey)
}

// BackupKey returns the secret that encrypts and signs the cluster's new backups, or [ErrNoRecovery].
func (k *Keeper) BackupKey(ctx context.Context) ([]byte, error) {
	secret, err := k.readBackupKey(ctx)
	if !errors.Is(err, ErrKeyringOutdated) {
		return secret, err
	}
	if err := k.openKeyring(ctx); err != nil {
		return nil, err
	}
	return k.readBackupKey(ctx)
}

func (k *Keeper) readBackupKey(ctx context.Context) ([]byte, error) {
	ring, err := k.cfg.Holder.Keyring() // first, because a newer keyring may lack the key of an older record
	if err != nil {
		return nil, err
	}
	record, err := k.Recovery(ctx)
	if err != nil {
		return nil, err
	}
	return record.OpenBackupKey(ring)
}

// unwrapBackupKey stores the backup key as a plain field, if a dropped data key wraps it. The active key is then newer than the set-up.
func unwrapBackupKey(tx *kv.Tx, ring *keyring.Keyring, dropped []uint32) error {
	var record Recovery
	if _, err := kvjson.Find(tx, recoveryRecordKey(), &record); err != nil || record.WrappedBackupKey == nil {
		return err
	}
	id, err := keyring.KeyID(record.WrappedBackupKey)
	if err != nil || !slices.Contains(dropped, id) {
		return err
	}
	if record.BackupKey, err = record.OpenBackupKey(ring); err != nil {
		return err
	}
	record.WrappedBackupKey = nil
	return kvjson.Put(tx, recoveryRecordKey(), record)
}
