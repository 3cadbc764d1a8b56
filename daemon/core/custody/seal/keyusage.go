package seal

import (
	"context"
	"errors"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// DefaultEncryptionLimit is the number of encryptions after which the leader rotates the data key. It is a quarter of what AES-GCM with
// random nonces allows (NIST SP 800-38D, section 8.3). The rest is a reserve for a rotation that must wait, and for counts that
// nodes lose when they stop.
const DefaultEncryptionLimit = 1 << 30

// reportsPerLimit is how many times the nodes update the cluster's encryption counter before it reaches the limit. With the default limit,
// a node reports after 16,384 encryptions.
const reportsPerLimit = 1 << 16

// encryptionsKey names the counter of all members' encryptions since the active data key was activated.
func encryptionsKey() kv.Key { return kv.K("seal-encryptions") }

// Encryptions returns how many values the members have encrypted with the active data key, as far as they have reported them.
func (k *Keeper) Encryptions(ctx context.Context) (int64, error) {
	return kvread.View(ctx, k.cfg.DB, func(tx *kv.Tx) (int64, error) { return tx.Counter(encryptionsKey()) })
}

// reportEncryptions adds this node's new encryptions to the cluster's counter. After an error it may add them twice, which only makes
// the rotation earlier.
func (k *Keeper) reportEncryptions(ctx context.Context) error {
	unreported := k.cfg.DB.Encryptions() - k.reportedEncryptions
	if unreported <= k.cfg.EncryptionLimit/reportsPerLimit {
		return nil
	}
	err := k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.Add(encryptionsKey(), unreported, kv.NoUpperLimit)
		return nil
	})
	if err == nil {
		k.reportedEncryptions += unreported
	}
	return err
}

// rotateDataKeyIfDue starts a rotation when the data key has reached the limit of encryptions. Only the leader calls it.
func (k *Keeper) rotateDataKeyIfDue(ctx context.Context) error {
	count, err := k.Encryptions(ctx)
	if err != nil || count < k.cfg.EncryptionLimit {
		return err
	}
	if last, _, _, err := k.rotationProgress(ctx); err != nil || last.Running() {
		return err
	}
	if err := k.cfg.AuditRotation(ctx); err != nil {
		return err
	}
	_, err = k.StartRotation(ctx, RotateData, "")
	if errors.Is(err, ErrRotating) {
		return nil
	}
	if err == nil {
		k.cfg.Logger.Info("the data key has reached its limit of encryptions: rotation started", "encryptions", count)
	}
	return err
}
