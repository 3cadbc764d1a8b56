package seal

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/hsm"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// OpenWithHSM decrypts a sealed keyring, and returns it with the root key that decrypted it. The error is
// [keyring.ErrNotRecipient] if the keyring is sealed to no root key in this HSM. The caller must make sure that the keyring is genuine.
// If the HSM has the keys of several nodes, it uses one of the preferred ones.
func OpenWithHSM(ctx context.Context, token hsm.Token, sealed []byte, preferred ...RootKey) (*keyring.Keyring, RootKey, error) {
	header, err := keyring.ParseHeader(sealed)
	if err != nil {
		return nil, RootKey{}, err
	}
	key, err := findRootKey(ctx, token, preferredLast(header.Recipients, preferred))
	if err != nil {
		return nil, RootKey{}, err
	}
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, RootKey{}, fmt.Errorf("encode the public root key: %w", err)
	}
	ring, err := keyring.Unseal(ctx, sealed, unwrapper{recipientID(key.Hash(), key.Fingerprint()), key.Decrypt})
	return ring, RootKey{Public: public, Hash: string(key.Hash())}, err
}

// CheckRecoverable returns an error unless the state's keyring is sealed to the recovery key with this ID.
func CheckRecoverable(tx *kv.Tx, keyID string) error {
	header, err := storedKeyringHeader(tx)
	if err == nil && !slices.Contains(header.Recipients, recoveryRecipientID(keyID)) {
		return fmt.Errorf("%w: %s", keyring.ErrNotRecipient, recoveryRecipientID(keyID))
	}
	return err
}

// WhyCustodyKeyIsLost returns why a restore cannot give an HSM the cluster's custody key. It returns "" if the restore can, or if the
// cluster has no custody key.
func WhyCustodyKeyIsLost(ctx context.Context, tx *kv.Tx, token hsm.Token, withShares bool) (string, error) {
	id, err := CustodyKEKID(tx)
	switch {
	case errors.Is(err, ErrNoCustody):
		return "", nil
	case err != nil:
		return "", err
	case !token.Info().CustodyCapable:
		return "this node's HSM cannot unwrap keys", nil
	}
	if has, err := token.HasKEK(ctx, id); has || err != nil {
		return "", err
	}
	switch record, err := ReadRecovery(tx); {
	case err != nil:
		return "", err
	case !record.HasCustodyKey():
		return "recovery was set up with --exclude-hsm-keys", nil
	case !withShares:
		return "this node's HSM lacks the key that wraps them: use warder recovery run instead", nil
	}
	return "", nil
}

// ReplaceMembers makes one node the only member in a restored state. It evicts all former members, deletes their join tokens, and
// requests a rotation of the data keys. It returns the time of each eviction, for node.json.
func ReplaceMembers(tx *kv.Tx, ring *keyring.Keyring, only Member) (evictions map[string]time.Time, err error) {
	former, err := Members(tx)
	if err != nil {
		return nil, err
	}
	evicted := only.Admitted.Add(-time.Second) // the new member may have a former member's name, and its certificate must be newer
	for _, member := range former {
		deleteMember(tx, member.Node)
		if err := errors.Join(kvjson.Put(tx, evictedKey(member.Node), evicted), recordDroppedKeys(tx, member)); err != nil {
			return nil, err
		}
	}
	header, err := storedKeyringHeader(tx)
	if err != nil {
		return nil, err
	}
	err = errors.Join(
		DeleteAllJoinTokens(tx),
		kvjson.Put(tx, memberKey(only.Node), only),
		kvjson.Put(tx, pendingRotationKey(), PendingRotation{Since: only.Admitted}),
		sealKeyring(tx, ring, header.ClusterID, header.Epoch+1, []RootKey{only.Root}),
	)
	if err != nil {
		return nil, err
	}
	return readEvictions(tx)
}

// UnfinishedRotation returns the last rotation. busy reports whether it is running, or whether another one is requested.
func (k *Keeper) UnfinishedRotation(ctx context.Context) (last Rotation, busy bool, err error) {
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		if _, err := kvjson.Find(tx, rotationKey(), &last); err != nil {
			return err
		}
		busy, err = kvjson.Find(tx, pendingRotationKey(), &PendingRotation{})
		return err
	})
	return last, busy || last.Running(), err
}
