package seal

import (
	"bytes"
	"context"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"warder/api/recovery"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/hsm"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	// ErrNoRecovery means that the cluster has no recovery key.
	ErrNoRecovery = problem.Public(problem.IllegalState, "recovery is not set up: run `warder recovery setup` as root on a node")
	// ErrRecoveryChanged means that a set-up does not name the recovery key that it would replace.
	ErrRecoveryChanged = problem.Public(problem.Conflict, "the cluster's recovery key is not the one that this set-up replaces: see `warder recovery status`")
	// ErrInvalidRecovery means that a [RecoverySetup] is invalid.
	ErrInvalidRecovery = problem.Public(problem.InvalidArgument, "invalid recovery set-up")
)

// Recovery is the replicated record of the recovery set-up. It contains neither the recovery key nor a share.
type Recovery struct {
	KeyID     string       `json:"key_id"`
	PublicKey []byte       `json:"public_key"` // a [recovery.PublicKey]; the keyring is sealed to it
	BackupKey []byte       `json:"backup_key"` // secret: encrypts and signs backups; see [Recovery.OpenBackupKey]
	Threshold int          `json:"threshold"`
	Holders   []string     `json:"holders"` // their names, in the order of their shares
	Custody   *CustodyCopy `json:"custody,omitempty"`
	SetUp     time.Time    `json:"set_up"`
	LastDrill time.Time    `json:"last_drill,omitzero"` // the last drill that passed
	Drills    uint64       `json:"drills,omitempty"`    // the number of drills that passed

	// WrappedBackupKey replaces BackupKey until a data rotation has ended; see backupkey.go.
	WrappedBackupKey []byte `json:"wrapped_backup_key,omitempty"`
	// IsGuarded means that no data key which earlier shares or a removed node can open has encrypted the backup key.
	IsGuarded bool `json:"guarded,omitempty"`
}

// CustodyCopy is a copy of the custody key that only the recovery key can decrypt.
type CustodyCopy struct {
	ID           hsm.KEKID             `json:"id"`
	TransportKey recovery.TransportKey `json:"transport_key"`
	Ciphertext   []byte                `json:"ciphertext"` // the custody key, encrypted to TransportKey with RSA-OAEP
}

// HasCustodyKey reports whether device keys with custody "hsm" can be recovered.
func (r Recovery) HasCustodyKey() bool { return r.Custody != nil }

// DrillOverdue reports whether the set-up and the last drill are both more than a year old.
func (r Recovery) DrillOverdue(now time.Time) bool {
	yearAgo := now.AddDate(-1, 0, 0)
	return r.SetUp.Before(yearAgo) && r.LastDrill.Before(yearAgo)
}

// Format prints only the key's ID for every verb, because the record contains the backup key.
func (r Recovery) Format(f fmt.State, _ rune) { fmt.Fprintf(f, "[recovery set-up %s]", r.KeyID) }

// ReadRecovery returns the recovery set-up, or [ErrNoRecovery].
func ReadRecovery(tx *kv.Tx) (Recovery, error) {
	return kvread.Require[Recovery](tx, recoveryRecordKey(), ErrNoRecovery)
}

// Recovery returns the recovery set-up from this node's state, or [ErrNoRecovery].
func (k *Keeper) Recovery(ctx context.Context) (Recovery, error) {
	return kvread.View(ctx, k.cfg.DB, ReadRecovery)
}

// RecoverySetup describes a new recovery key.
type RecoverySetup struct {
	PublicKey    []byte
	BackupKey    []byte
	Threshold    int
	Holders      []string
	TransportKey *recovery.TransportKey // nil means that the custody key stays in HSMs only
	Replaces     string                 // the ID of the cluster's present recovery key; empty if it has none
}

// SetUpRecovery makes a recovery key a recipient of the sealed keyring. Repeating a call changes nothing.
// Replacing a key also requests a rotation of the data keys, because the old shares still open old copies of the keyring.
func (k *Keeper) SetUpRecovery(ctx context.Context, setup RecoverySetup) (Recovery, error) {
	wanted, err := k.newRecovery(ctx, setup)
	if err != nil {
		return Recovery{}, err
	}
	var record Recovery
	err = k.updateKeyring(ctx, func(tx *kv.Tx) error {
		record = wanted
		var present Recovery
		replacing, err := kvjson.Find(tx, recoveryRecordKey(), &present)
		if err != nil {
			return err
		}
		if bytes.Equal(present.PublicKey, record.PublicKey) {
			record = present
			return nil
		}
		if present.KeyID != setup.Replaces {
			return ErrRecoveryChanged
		}
		store := func(ring *keyring.Keyring) (*keyring.Keyring, error) { return record.store(tx, ring, replacing) }
		if _, err := k.resealKeyring(tx, store, currentAndNextRoots); err != nil {
			return err
		}
		return AdvanceRemovals(tx, inventory.RecoveryReplaced, record.SetUp)
	})
	if err != nil {
		return Recovery{}, err
	}
	return record, nil
}

// store writes a new set-up, and returns the keyring that belongs to it.
func (r *Recovery) store(tx *kv.Tx, ring *keyring.Keyring, isReplacement bool) (*keyring.Keyring, error) {
	isRotating, err := IsRotatingData(tx) // as after the removal of a node
	if err != nil {
		return nil, err
	}
	if isReplacement || isRotating { // others may have the present data keys
		if err := kvjson.Put(tx, pendingRotationKey(), PendingRotation{Since: r.SetUp}); err != nil {
			return nil, err
		}
		if ring, err = r.wrapWithNewDataKey(ring); err != nil {
			return nil, err
		}
	}
	r.IsGuarded = true
	return ring, kvjson.Put(tx, recoveryRecordKey(), *r)
}

// newRecovery validates a set-up and returns its record.
func (k *Keeper) newRecovery(ctx context.Context, setup RecoverySetup) (Recovery, error) {
	public, err := recovery.ParsePublicKey(setup.PublicKey)
	if err != nil {
		return Recovery{}, fmt.Errorf("%w: %w", ErrInvalidRecovery, err)
	}
	if err := recovery.CheckThreshold(setup.Threshold, len(setup.Holders)); err != nil {
		return Recovery{}, fmt.Errorf("%w: %w", ErrInvalidRecovery, err)
	}
	if len(setup.BackupKey) != recovery.KeySize {
		return Recovery{}, fmt.Errorf("%w: the backup key must have %d bytes", ErrInvalidRecovery, recovery.KeySize)
	}
	record := Recovery{
		KeyID: public.ID(), PublicKey: setup.PublicKey, BackupKey: setup.BackupKey,
		Threshold: setup.Threshold, Holders: setup.Holders, SetUp: k.cfg.Clock().UTC(),
	}
	if setup.TransportKey != nil {
		record.Custody, err = k.copyCustodyKey(ctx, *setup.TransportKey)
	}
	return record, err
}

// copyCustodyKey makes this node's HSM encrypt the custody key to a transport key. It returns nil if the cluster has no custody key.
func (k *Keeper) copyCustodyKey(ctx context.Context, to recovery.TransportKey) (*CustodyCopy, error) {
	id, err := kvread.View(ctx, k.cfg.DB, CustodyKEKID)
	if errors.Is(err, ErrNoCustody) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	ciphertext, err := k.exportCustodyKey(ctx, id, to)
	if err != nil {
		return nil, err
	}
	return &CustodyCopy{ID: id, TransportKey: to, Ciphertext: ciphertext}, nil
}

// exportCustodyKey returns the RSA-OAEP ciphertext of the custody key. It returns [ErrNoCustody] if this node's HSM lacks the key.
func (k *Keeper) exportCustodyKey(ctx context.Context, id hsm.KEKID, to recovery.TransportKey) ([]byte, error) {
	parsed, err := x509.ParsePKIXPublicKey(to.Public)
	public, ok := parsed.(*rsa.PublicKey)
	if err != nil || !ok || public.N.BitLen() != recovery.TransportKeyBits || len(to.EncryptedPrivate) == 0 {
		return nil, fmt.Errorf("%w: the transport key must be an RSA key pair with %d bits", ErrInvalidRecovery, recovery.TransportKeyBits)
	}
	token, err := k.Token()
	if err != nil {
		return nil, err
	}
	exported, err := token.ExportKEK(ctx, id, public)
	if errors.Is(err, hsm.ErrKeyNotFound) {
		return nil, fmt.Errorf("%w: use another node", ErrNoCustody)
	}
	if err != nil {
		return nil, fmt.Errorf("copy the custody key: %w", err)
	}
	return hsm.DecodeWrappedKEK(exported)
}

// RecoverCustodyKey imports the custody key into a new HSM. It does nothing if the HSM has the key, and returns [ErrNoCustody] if
// the set-up has no copy of it. The custody key is unencrypted in this process's memory during the call.
func RecoverCustodyKey(ctx context.Context, r Recovery, key recovery.Key, token hsm.Token) error {
	if !r.HasCustodyKey() {
		return fmt.Errorf("%w: recovery was set up without a copy of it", ErrNoCustody)
	}
	if has, err := token.HasKEK(ctx, r.Custody.ID); err != nil || has {
		return err
	}
	to, err := token.TransportKey(ctx)
	if err != nil {
		return fmt.Errorf("get the HSM's transport key: %w", err)
	}
	plaintext, err := key.DecryptCustodyKey(r.Custody.TransportKey.EncryptedPrivate, r.Custody.Ciphertext)
	if err != nil {
		return err
	}
	defer clear(plaintext)
	ciphertext, err := hsm.EncryptOAEP(to, hsm.KEKTransportHash, plaintext)
	if err != nil {
		return fmt.Errorf("encrypt the custody key for the HSM: %w", err)
	}
	if err := token.ImportKEK(ctx, r.Custody.ID, hsm.EncodeWrappedKEK(ciphertext)); err != nil {
		return fmt.Errorf("import the custody key: %w", err)
	}
	return nil
}

// recoveryRecipientID returns the name of a recovery key in the sealed keyring.
func recoveryRecipientID(keyID string) string { return "recovery:" + keyID }

// recoveryRecipients returns the recovery key as a recipient of the keyring. The list is empty if recovery is not set up.
func recoveryRecipients(tx *kv.Tx) ([]keyring.Recipient, error) {
	var record Recovery
	if found, err := kvjson.Find(tx, recoveryRecordKey(), &record); err != nil || !found {
		return nil, err
	}
	public, err := recovery.ParsePublicKey(record.PublicKey)
	if err != nil {
		return nil, err
	}
	wrap := func(secret []byte) ([]byte, error) { return public.Encrypt(recovery.KeyringEntry, secret) }
	return []keyring.Recipient{recipient{recoveryRecipientID(public.ID()), wrap}}, nil
}

// RecoveryUnwrapper lets [keyring.Unseal] open a sealed keyring with the recovery key instead of an HSM.
func RecoveryUnwrapper(key recovery.Key) keyring.Unwrapper {
	unwrap := func(_ context.Context, wrapped []byte) ([]byte, error) {
		return key.Decrypt(recovery.KeyringEntry, wrapped)
	}
	return unwrapper{recoveryRecipientID(key.ID()), unwrap}
}
