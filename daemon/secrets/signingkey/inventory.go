package signingkey

import (
	"context"
	"fmt"

	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/keystore"
	"warder/keystore/kv"
)

// FindExposed returns what finds the versions that a removed node had, and that still exist. describe completes each result.
func (k *Keys) FindExposed(describe func(Key, KeyVersion, *inventory.Key)) inventory.Finder {
	return func(ctx context.Context, db *kv.DB, r inventory.Removal) (all []inventory.Key, _ error) {
		keys, err := kvread.View(ctx, db, func(tx *kv.Tx) ([]Key, error) { return kvread.Collect(keystore.ListAll(tx, k.kind), fromEntry) })
		for _, key := range keys {
			for _, v := range key.Versions {
				if v.State != keystore.Destroyed && r.Exposes(v.Created) {
					e := inventory.Key{Name: key.Namespace.String() + "/" + key.Name.String(), Part: fmt.Sprint(v.Number), Created: v.Created}
					describe(key, v, &e)
					all = append(all, e)
				}
			}
		}
		return all, err
	}
}
