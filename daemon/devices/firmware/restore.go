package firmware

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"warder/daemon/core/custody/backup"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// KeepProgress gives a restored state the highest image that each key has signed in another state, and the uses of its grants.
// Devices have installed those images, so a restore must not let a key sign a rollback.
func KeepProgress(ctx context.Context, m backup.Merge) error {
	return errors.Join(eachRecord(ctx, m, highestPrefix, keepHighest), eachRecord(ctx, m, grantPrefix, keepUses))
}

// eachRecord calls keep for each of the other state's records with a prefix.
func eachRecord(ctx context.Context, m backup.Merge, prefix string, keep func(*kv.Tx, backup.Merge, kv.Key) error) error {
	keys, err := kvread.Collect(m.Other.Scan(kv.K(prefix)), func(item kv.Item) (kv.Key, error) { return item.Key, nil })
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, m.Restored, keys, 64, func(tx *kv.Tx, key kv.Key) error { return keep(tx, m, key) })
}

func keepHighest(tx *kv.Tx, m backup.Merge, key kv.Key) error {
	var own highest
	if _, err := kvjson.Find(tx, key, &own); err != nil {
		return err
	}
	kept, err := kvjson.Get[highest](m.Other, key)
	if own.Version.Compare(kept.Version) > 0 {
		kept.Version = own.Version
	}
	kept.SecurityCounter = max(kept.SecurityCounter, own.SecurityCounter)
	if err != nil || kept == own {
		return err
	}
	m.Report("key "+strings.Join(key.Parts()[1:], "/"),
		fmt.Sprintf("has signed version %s with security counter %d", kept.Version, kept.SecurityCounter))
	return kvjson.Put(tx, key, kept)
}

func keepUses(tx *kv.Tx, m backup.Merge, key kv.Key) error {
	var own Grant
	if _, err := kvjson.Find(tx, key, &own); err != nil {
		return err
	}
	other, err := kvjson.Get[Grant](m.Other, key)
	if err != nil || other.Left >= own.Left { // a grant that the restored state lacks has none left
		return err
	}
	m.Report("a signing grant of "+own.Signer.String(), "was used")
	own.Left = other.Left
	return kvjson.Put(tx, key, own)
}
