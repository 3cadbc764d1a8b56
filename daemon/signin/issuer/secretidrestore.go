package issuer

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindRevokedSecretIDs reports the secret IDs that were revoked between two states, and have not expired.
func FindRevokedSecretIDs(earlier, later *kv.Tx, report func(object, change string)) error {
	all, err := secretIDsTx(earlier, kv.K(secretIDPrefix))
	for _, one := range all {
		isRevoked, findErr := one.isRevokedIn(later)
		if isRevoked && !one.HasExpired(time.Now()) {
			report(one.describe(), "was revoked")
		}
		err = errors.Join(err, findErr)
	}
	return err
}

func (s *SecretID) describe() string { return "secret ID " + s.Accessor + " of " + s.Identity.String() }

// isRevokedIn reports whether a state that has grown from this one has revoked the secret ID.
func (s *SecretID) isRevokedIn(later *kv.Tx) (bool, error) {
	var after SecretID
	_, err := kvjson.Find(later, s.key(), &after)
	return err == nil && (after.Accessor != s.Accessor || after.Revoking), err
}

// KeepRevokedSecretIDs deletes the secret IDs of a restored state that were revoked since, alone or with their workloads.
func KeepRevokedSecretIDs(ctx context.Context, m backup.Merge) error {
	all, err := kvread.List[SecretID](ctx, m.Restored, kv.K(secretIDPrefix))
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, all, 32, func(tx *kv.Tx, one SecretID) error {
		isRevoked, err := one.isRevokedIn(m.Other)
		if err != nil || !isRevoked || m.Readmitted[one.Identity] {
			return err
		}
		workload, _ := registry.GetTx(m.Other, one.Identity) // zero if it is missing
		if m.IsDescendant || workload.Revoked.After(one.Created) {
			m.Report(one.describe(), "was revoked")
			tx.Delete(one.key())
		}
		return nil
	})
}
