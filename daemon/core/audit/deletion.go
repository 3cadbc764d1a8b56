package audit

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"warder/api/verify"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// Deletion is the cluster's record that a node has deleted the beginning of its log. It is a watermark, so no member can remove or lower it.
// A log that begins later than its Deletion says has lost entries.
type Deletion struct {
	Origin    string    `json:"origin"`
	Entries   uint64    `json:"entries"` // the number of deleted entries, including earlier deletions
	Until     time.Time `json:"until"`   // the latest time of a deleted entry
	Time      time.Time `json:"time"`
	Retention string    `json:"retention"`
	Archived  bool      `json:"archived"` // the node has verified a copy of the entries that it deleted last
}

func (s *AnchorStore) recordDeletion(ctx context.Context, log verify.Origin, d Deletion) error {
	value, err := json.Marshal(d)
	if err != nil {
		return err
	}
	recorded, err := s.Deletions(ctx, log.Node)
	if err != nil {
		return err
	}
	for _, earlier := range recorded {
		if earlier.Origin == d.Origin && earlier.Entries >= d.Entries { // the node has crashed before it deleted them
			return nil
		}
	}
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		tx.SetWatermark(logKey(deletedKind, log), d.Entries, value)
		return nil
	})
}

// Deletions returns the latest deletion in each log of a node, or of all nodes if node is empty.
func (s *AnchorStore) Deletions(ctx context.Context, node string) ([]Deletion, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (all []Deletion, _ error) {
		err := readWatermarks(tx, nodePrefix(deletedKind, node), func(value []byte) (kv.Key, uint64, error) {
			var d Deletion
			if err := json.Unmarshal(value, &d); err != nil {
				return kv.Key{}, 0, err
			}
			all = append(all, d)
			origin, err := verify.ParseOrigin(d.Origin)
			return logKey(deletedKind, origin), d.Entries, err
		})
		if err != nil {
			return nil, fmt.Errorf("read the deletions in audit logs: %w", err)
		}
		return all, nil
	})
}

// Latest returns the latest anchor of every log that any node has ever written.
func (s *AnchorStore) Latest(ctx context.Context) ([]verify.Anchor, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]verify.Anchor, error) { return addLatestAnchors(tx, nodePrefix(latestKind, ""), nil) })
}

// anchoredSize returns the number of entries that the latest anchor of a log covers.
func (s *AnchorStore) anchoredSize(ctx context.Context, log verify.Origin) (uint64, error) {
	latest, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*verify.Anchor, error) { return latestAnchor(tx, log) })
	if latest == nil {
		return 0, err
	}
	return latest.Size, err
}
