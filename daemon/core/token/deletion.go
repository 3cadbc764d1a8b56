package token

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"warder/keystore/kv"
)

// Tokens and leases name a resource, and another resource can get that name later. So the cluster numbers its deletions, and keeps the last
// number for each name. A token or lease contains the last number at its issue, and does not cover a name that was deleted afterwards.

func deletedPrefix() kv.Key { return kv.K("token-deleted") }

// RecordDeletion ends what the existing tokens and leases permit for a resource. Call it in the transaction that deletes the resource, and only
// if the feature version.AccountLimits is on.
func RecordDeletion(tx *kv.Tx, r Resource) error {
	_, last, err := readDeletions(tx)
	if err == nil {
		last = max(last, uint64(time.Now().Unix())) //nolint:gosec // after 1970; with the time, no number repeats after a restore
		tx.Put(kv.K("token-deleted", r.Type, r.Namespace, r.Name), strconv.AppendUint(nil, last+1, 10))
	}
	return err
}

// readDeletions returns the number of the last deletion of each resource, and the largest of these numbers.
func readDeletions(tx *kv.Tx) (deleted map[Resource]uint64, last uint64, err error) {
	deleted = map[Resource]uint64{}
	for item, err := range tx.Scan(deletedPrefix()) {
		if err != nil {
			return nil, 0, err
		}
		parts := item.Key.Parts()
		number, err := strconv.ParseUint(string(item.Value), 10, 64)
		if err != nil || len(parts) != 4 {
			return nil, 0, fmt.Errorf("cannot parse the stored deletion %q", parts)
		}
		deleted[Resource{Type: parts[1], Namespace: parts[2], Name: parts[3]}], last = number, max(last, number)
	}
	return deleted, last, nil
}

// LastDeletion returns the number of the last deletion that the service has loaded, or 0.
func (s *Service) LastDeletion() uint64 { return s.Current().lastDeletion }

// IsDeletedAfter reports whether the resource was deleted after the deletion with this number.
func (s *Service) IsDeletedAfter(r Resource, deletion uint64) bool {
	return s.Current().deleted[r] > deletion
}

// ReloadIfChanged loads the changes that this node has stored. Without it, a token or lease that is issued just after a deletion may not
// cover the new resource of that name.
func (s *Service) ReloadIfChanged(ctx context.Context) error {
	if !s.HasUnseenChanges() {
		return nil
	}
	return s.Reload(ctx)
}
