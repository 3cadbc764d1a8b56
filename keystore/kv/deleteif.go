package kv

import (
	"context"
	"slices"
)

// DeleteIf deletes the records below prefix whose value matches. It is not atomic: it searches in a read-only view, so that new records
// cause no conflict, and then deletes in several batches. It returns [ErrConflict] if a matching record has changed meanwhile.
func (db *DB) DeleteIf(ctx context.Context, prefix Key, matches func(value []byte) bool) error {
	const recordsPerBatch = 512
	var found []Item
	err := db.View(ctx, func(tx *Tx) error {
		for item, err := range tx.Scan(prefix) {
			if err != nil {
				return err
			}
			if matches(item.Value) {
				found = append(found, Item{Key: item.Key, Rev: item.Rev})
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(found, recordsPerBatch) {
		err := db.Update(ctx, func(tx *Tx) error {
			for _, item := range batch {
				tx.ExpectRevision(item.Key, item.Rev)
				tx.Delete(item.Key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
