package seal

import (
	"context"
	"errors"
	"fmt"

	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// advanceRotation starts the rotation's next phase when all voters have completed the current phase. Only the leader calls it.
func (k *Keeper) advanceRotation(ctx context.Context) error {
	rotation, waiting, _, err := k.rotationProgress(ctx)
	if err == nil && !rotation.Running() {
		return k.startPendingRotation(ctx)
	}
	if err != nil || len(waiting) > 0 {
		return err
	}
	if err := k.cfg.DB.Barrier(ctx); err != nil { // for the same reason as in updateKeyring: a new leader may still replay its log
		return err
	}
	if rotation.Phase == PhaseReseal {
		return k.resealRecords(ctx, rotation)
	}
	records := rotation.Records
	if rotation.Phase == PhaseActivate {
		if records, err = k.countRecords(ctx, rotation.OldKeys); err != nil {
			return err
		}
	}
	return k.updateRotation(ctx, rotation, func(tx *kv.Tx, current *Rotation) error {
		current.Records = records
		return k.startNextPhase(tx, current)
	})
}

// countRecords returns the number of records that are encrypted with the given data keys.
func (k *Keeper) countRecords(ctx context.Context, keys []uint32) (int, error) {
	used, err := k.cfg.DB.KeysInUse(ctx)
	records := 0
	for _, key := range keys {
		records += used[key]
	}
	return records, err
}

// updateRotation runs change in a transaction, unless the rotation has changed since the caller has read it.
func (k *Keeper) updateRotation(ctx context.Context, read Rotation, change func(*kv.Tx, *Rotation) error) error {
	err := k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		var current Rotation
		if _, err := kvjson.Find(tx, rotationKey(), &current); err != nil {
			return err
		}
		if current.ID != read.ID || current.Phase != read.Phase || current.Epoch != read.Epoch {
			return nil
		}
		return change(tx, &current)
	})
	if errors.Is(err, ErrKeyringOutdated) {
		return nil // the next call of maintain opens the new keyring first
	}
	return err
}

func (k *Keeper) startNextPhase(tx *kv.Tx, rotation *Rotation) error {
	switch rotation.Phase {
	case PhaseCollect:
		rotation.Phase = PhaseVerify
		return k.resealForRotation(tx, sameDataKeys, currentAndNextRoots, rotation)
	case PhaseVerify:
		if err := promoteNextRootKeys(tx); err != nil {
			return err
		}
		rotation.Phase = PhaseDrop
		return k.resealForRotation(tx, sameDataKeys, currentRoots, rotation)
	case PhaseDistribute:
		activate := func(ring *keyring.Keyring) (*keyring.Keyring, error) { return ring.Activate(rotation.NewKey) }
		tx.DropCounter(encryptionsKey())
		rotation.Phase = PhaseActivate
		return k.resealForRotation(tx, activate, currentRoots, rotation)
	case PhaseActivate:
		// All voters now encrypt with the new key, but a proposal that was encrypted with an old key may still be on its way. From
		// here on, members reject such a proposal, and its proposer encrypts it again. So the number of records with old keys
		// can only fall.
		tx.SetMinDataKeyID(rotation.NewKey)
		rotation.Phase = PhaseReseal
		return kvjson.Put(tx, rotationKey(), *rotation)
	case PhaseDrop:
		rotation.Phase, rotation.Finished = PhaseDone, k.cfg.Clock().UTC()
		if rotation.Kind == RotateRoot && k.cfg.RequestBackup != nil {
			k.cfg.RequestBackup(tx)
		}
		if err := errors.Join(k.recordErasure(tx, *rotation), advanceRemovalsAfter(tx, *rotation)); err != nil {
			return err
		}
		return kvjson.Put(tx, rotationKey(), *rotation)
	case PhaseReseal, PhaseDone:
		return nil
	default:
		return fmt.Errorf("rotation %d is in the unknown phase %q: is a newer version of Warder running on another node?", rotation.ID, rotation.Phase)
	}
}

// promoteNextRootKeys makes each member's next root key its current one. The replaced key stays in the record until the member has
// destroyed it in its HSM.
func promoteNextRootKeys(tx *kv.Tx) error {
	members, err := Members(tx)
	if err != nil {
		return err
	}
	for _, member := range members {
		if member.Next == nil {
			continue
		}
		replaced := member.Root
		member.Root, member.Previous, member.Next = *member.Next, &replaced, nil
		if err := kvjson.Put(tx, memberKey(member.Node), member); err != nil {
			return err
		}
	}
	return nil
}

// resealRecords re-encrypts one batch of records with the new data key. When no record uses an old key, it removes the old keys from the
// keyring.
func (k *Keeper) resealRecords(ctx context.Context, rotation Rotation) error {
	done, n, err := k.cfg.DB.Reseal(ctx, resealBatch)
	if err != nil {
		return fmt.Errorf("encrypt records with the new data key: %w", err)
	}
	if !done {
		return k.updateRotation(ctx, rotation, func(tx *kv.Tx, current *Rotation) error {
			current.Resealed += n
			return kvjson.Put(tx, rotationKey(), *current)
		})
	}
	if err := k.cfg.DB.Barrier(ctx); err != nil {
		return err
	}
	left, err := k.countRecords(ctx, rotation.OldKeys)
	if err != nil || left > 0 {
		return err
	}
	return k.updateRotation(ctx, rotation, func(tx *kv.Tx, current *Rotation) error {
		current.Phase = PhaseDrop
		current.Resealed += n
		drop := func(ring *keyring.Keyring) (*keyring.Keyring, error) { return current.dropOldKeys(tx, ring) }
		return k.resealForRotation(tx, drop, currentRoots, current)
	})
}
