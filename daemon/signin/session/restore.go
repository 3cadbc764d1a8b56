package session

import (
	"context"
	"slices"

	"warder/daemon/core/custody/backup"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// KeepRevocations ends the sessions of a restored state that were ended since.
func KeepRevocations(ctx context.Context, m backup.Merge) error {
	if !m.IsDescendant {
		return nil
	}
	var ended []kv.Key
	err := m.Restored.View(ctx, func(tx *kv.Tx) error {
		return tx.EachChanged(kv.K(sessionPrefix), m.Other, func(item kv.Item, laterValue []byte) error {
			before, _ := kvjson.Decode[record](item.Value) // an unreadable record authenticates nobody
			after, _ := kvjson.Decode[record](laterValue)  // zero if the session has ended
			if after.ID != before.ID && m.Now.Before(before.Ends) && !m.Readmitted[before.Principal] {
				m.Report("session of "+before.Principal.String(), "was ended")
				ended = append(ended, item.Key)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	restored := &Store{cfg: Config{DB: m.Restored}}
	for batch := range slices.Chunk(ended, deletionsPerBatch) {
		if err := restored.deleteBatch(ctx, batch, func(record) bool { return true }); err != nil {
			return err
		}
	}
	return nil
}
