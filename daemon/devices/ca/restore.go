package ca

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// KeepRevocations adds to the lists of a restored state the entries that another state has. It leaves out holds, which can end,
// and the spared serial numbers.
func KeepRevocations(ctx context.Context, m backup.Merge, spared map[string]bool) error {
	confirmed, err := List(m.Other, identity.Name{})
	kept, keptErr := ListKept(m.Other, identity.Name{})
	err = errors.Join(err, keptErr)
	for _, ca := range slices.Concat(confirmed, kept) {
		entries, readErr := kvjson.List[revocation](m.Other, kv.K(revokedPrefix, ca.Namespace.String(), ca.Name.String()))
		entries = slices.DeleteFunc(entries, func(one revocation) bool {
			return one.Reason == OnHold || m.Now.Sub(one.NotAfter) > keepExpired || spared[one.Serial]
		})
		added := 0
		err = errors.Join(err, readErr, kvwrite.Each(ctx, m.Restored, entries, 512, func(tx *kv.Tx, one revocation) error {
			if isFinal, err := IsRevokedForGood(tx, ca.Namespace, one.Issued); err != nil || isFinal {
				return err
			}
			added++
			return Revoke(tx, ca.Namespace, one.Issued, one.Reason, one.Time)
		}))
		if added > 0 {
			m.Report(fmt.Sprintf("certificates of the device CA %s/%s", ca.Namespace, ca.Name), fmt.Sprintf("were revoked: %d", added))
		}
	}
	return err
}

// RaiseListNumbers makes each CA's next list newer than all that the cluster has published, after it has lost changes. Verifiers ignore a
// list with a lower number. No backup knows the last number, so the count of changes jumps to the time in milliseconds, which grows faster.
func RaiseListNumbers(tx *kv.Tx, now time.Time) error {
	all, err := List(tx, identity.Name{})
	if err != nil {
		return err
	}
	for _, ca := range all {
		if err := raiseListNumber(tx, ca, now); err != nil {
			return err
		}
	}
	return nil
}

func raiseListNumber(tx *kv.Tx, ca CA, now time.Time) error {
	changes := changesKey(ca.Namespace, ca.Name)
	count, err := tx.Counter(changes)
	if err != nil {
		return err
	}
	tx.Add(changes, max(1, now.UnixMilli()-count), kv.NoUpperLimit)
	return kvjson.Put(tx, changes, now.UTC())
}
