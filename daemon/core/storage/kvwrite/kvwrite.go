// Package kvwrite changes many records of the replicated state, in several transactions. After an error, some of the changes may be made.
// It also lets a plan rehearse its changes: see [Rehearse].
package kvwrite

import (
	"context"
	"slices"

	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Each calls update for each item, in transactions of up to batchSize items.
func Each[Item any](ctx context.Context, db *kv.DB, items []Item, batchSize int, update func(*kv.Tx, Item) error) error {
	for batch := range slices.Chunk(items, batchSize) {
		err := db.Update(ctx, func(tx *kv.Tx) error {
			for _, item := range batch {
				if err := update(tx, item); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// DeleteIf deletes the JSON records below prefix that match, like [kv.DB.DeleteIf]. It keeps a record that it cannot decode.
func DeleteIf[Record any](ctx context.Context, db *kv.DB, prefix kv.Key, matches func(Record) bool) error {
	return db.DeleteIf(ctx, prefix, func(value []byte) bool {
		record, err := kvjson.Decode[Record](value)
		return err == nil && matches(record)
	})
}

// CopyMissing copies the records below prefix that db lacks, from a transaction of another store. It returns their keys.
func CopyMissing(ctx context.Context, db *kv.DB, from *kv.Tx, prefix kv.Key) (keys []kv.Key, _ error) {
	err := db.View(ctx, func(tx *kv.Tx) error {
		return from.EachChanged(prefix, tx, func(item kv.Item, value []byte) error {
			if value == nil {
				keys = append(keys, item.Key)
			}
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	return keys, Each(ctx, db, keys, 512, func(tx *kv.Tx, key kv.Key) error {
		value, _, err := from.Get(key)
		tx.Put(key, value)
		return err
	})
}
