package seal

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/core/base/problem"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// ErrKeyringOutdated means that this node has not decrypted the newest keyring version, so it cannot write the next version.
var ErrKeyringOutdated = problem.Public(problem.Conflict, "this node has not opened the newest version of the keyring yet: try again in a moment")

// rootSelector chooses which of a member's root keys will be able to decrypt the keyring.
type rootSelector func(Member) []RootKey

func currentRoots(m Member) []RootKey { return []RootKey{m.Root} }

func currentAndNextRoots(m Member) []RootKey {
	if m.Next == nil {
		return []RootKey{m.Root}
	}
	return []RootKey{m.Root, *m.Next}
}

// keyringChange returns the next version of the newest keyring.
type keyringChange func(*keyring.Keyring) (*keyring.Keyring, error)

func sameDataKeys(ring *keyring.Keyring) (*keyring.Keyring, error) { return ring, nil }

// resealForRotation re-encrypts the keyring and stores its new version number in the rotation. The voting members must confirm that version.
func (k *Keeper) resealForRotation(tx *kv.Tx, change keyringChange, roots rootSelector, rotation *Rotation) (err error) {
	if rotation.Epoch, err = k.resealKeyring(tx, change, roots); err != nil {
		return err
	}
	return kvjson.Put(tx, rotationKey(), *rotation)
}

// resealKeyring changes the keyring, seals it to all members and returns its new epoch. It returns [ErrKeyringOutdated] if this node has not
// opened the present version: writing its keyring would then undo a change of another node.
func (k *Keeper) resealKeyring(tx *kv.Tx, change keyringChange, roots rootSelector) (epoch uint64, err error) {
	header, err := storedKeyringHeader(tx)
	if err != nil {
		return 0, err
	}
	k.mu.Lock() // the keyring and its epoch must belong to the same version
	ring, err := k.cfg.Holder.Keyring()
	opened := k.epoch
	k.mu.Unlock()
	if err != nil {
		return 0, err
	}
	if header.Epoch != opened {
		return 0, fmt.Errorf("%w: the newest keyring has epoch %d", ErrKeyringOutdated, header.Epoch)
	}
	if ring, err = change(ring); err != nil {
		return 0, err
	}
	members, err := Members(tx)
	if err != nil {
		return 0, err
	}
	var keys []RootKey
	for _, member := range members {
		keys = append(keys, roots(member)...)
	}
	return header.Epoch + 1, sealKeyring(tx, ring, k.cfg.NodeIdentity.ClusterID, header.Epoch+1, keys)
}

// maxKeyringUpdates limits the attempts of updateKeyring. An attempt fails if another node writes a newer keyring first.
const maxKeyringUpdates = 8

// updateKeyring runs a change that calls resealKeyring. Before each attempt, it opens the newest version of the sealed keyring.
func (k *Keeper) updateKeyring(ctx context.Context, change func(*kv.Tx) error) error {
	// From an old state, the node would propose a keyring for former recipients. The members would reject it, but keep it in their logs.
	if err := k.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	err := ErrKeyringOutdated
	for range maxKeyringUpdates {
		if err := k.openKeyring(ctx); err != nil {
			return err
		}
		if err = k.cfg.DB.Update(ctx, change); !errors.Is(err, ErrKeyringOutdated) {
			return err
		}
	}
	return err
}

// sealKeyring stores the keyring, sealed to the root keys and to the recovery key if there is one.
func sealKeyring(tx *kv.Tx, ring *keyring.Keyring, clusterID string, epoch uint64, keys []RootKey) error {
	recipients, err := recoveryRecipients(tx)
	if err != nil {
		return err
	}
	for _, key := range keys {
		recipient, err := newRecipient(key)
		if err != nil {
			return err
		}
		recipients = append(recipients, recipient)
	}
	sealed, err := ring.SealTo(clusterID, epoch, recipients)
	if err != nil {
		return fmt.Errorf("seal the keyring: %w", err)
	}
	tx.PutKeyring(sealed)
	return nil
}

func storedKeyringHeader(tx *kv.Tx) (keyring.Header, error) {
	sealed, _, err := tx.Keyring()
	if err != nil {
		return keyring.Header{}, err
	}
	return keyring.ParseHeader(sealed)
}
