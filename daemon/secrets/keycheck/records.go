package keycheck

import (
	"context"

	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const recordsPerBatch = 100

// partition returns the records below a prefix for which keep is true, and the others.
func partition[Record any](ctx context.Context, db *kv.DB, prefix string, keep func(Record, *kv.Tx) (bool, error)) (kept, others []Record, err error) {
	err = db.View(ctx, func(tx *kv.Tx) error {
		kept, others = nil, nil
		all, err := kvjson.List[Record](tx, kv.K(prefix))
		if err != nil {
			return err
		}
		for _, record := range all {
			isKept, failed := keep(record, tx)
			if err == nil {
				err = failed
			}
			if isKept {
				kept = append(kept, record)
			} else {
				others = append(others, record)
			}
		}
		return err
	})
	return kept, others, err
}

// deleteUnless deletes the records below a prefix for which keep is false. It reads each again, because it may have been replaced.
func deleteUnless[Record any](ctx context.Context, db *kv.DB, prefix string, keyOf func(Record) kv.Key, keep func(Record, *kv.Tx) (bool, error)) error {
	_, outdated, err := partition(ctx, db, prefix, keep)
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, db, outdated, recordsPerBatch, func(tx *kv.Tx, record Record) error {
		found, err := kvjson.Find(tx, keyOf(record), &record)
		if !found {
			return err
		}
		isKept, err := keep(record, tx)
		if err == nil && !isKept {
			tx.Delete(keyOf(record))
		}
		return err
	})
}
