package token

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Tokens and leases name a resource, and another resource can get that name later. So the cluster numbers its deletions, and keeps the last
// number for each name. A token or lease contains the last number at its issue, and does not cover a name that was deleted afterwards.
// A number is above the deletion's Unix time. So none repeats after a restore, and the number shows when its mark is no longer needed.

func deletedPrefix() kv.Key        { return kv.K("token-deleted") }
func deletedKey(r Resource) kv.Key { return kv.K("token-deleted", r.Type, r.Namespace, r.Name) }
func lastDeletionKey() kv.Key      { return kv.K("token-last-deletion") }

// RecordDeletion ends what the existing tokens and leases permit for a resource. Call it in the transaction that deletes the resource.
func RecordDeletion(tx *kv.Tx, r Resource, now time.Time) error {
	last, err := readLastDeletion(tx)
	if err != nil {
		return err
	}
	number := strconv.AppendUint(nil, max(last, unixSeconds(now))+1, 10)
	tx.Put(deletedKey(r), number)
	tx.Put(lastDeletionKey(), number)
	return nil
}

func unixSeconds(t time.Time) uint64 { return uint64(max(t.Unix(), 0)) } //nolint:gosec // not negative

// readLastDeletion returns the number of the last deletion, or 0. Until the number has its own record, it reads all marks.
func readLastDeletion(tx *kv.Tx) (last uint64, _ error) {
	if found, err := kvjson.Find(tx, lastDeletionKey(), &last); found || err != nil {
		return last, err
	}
	for item, err := range tx.Scan(deletedPrefix()) {
		if err != nil {
			return 0, err
		}
		_, number, err := parseDeletion(item)
		if err != nil {
			return 0, err
		}
		last = max(last, number)
	}
	return last, nil
}

func parseDeletion(item kv.Item) (Resource, uint64, error) {
	parts := item.Key.Parts()
	number, err := strconv.ParseUint(string(item.Value), 10, 64)
	if err != nil || len(parts) != 4 {
		return Resource{}, 0, fmt.Errorf("cannot parse the stored deletion %q", parts)
	}
	return Resource{Type: parts[1], Namespace: parts[2], Name: parts[3]}, number, nil
}

// forgetOldDeletions deletes the marks that have outlasted all earlier tokens and leases. A mark also prevents a lease's renewal.
func (s *Service) forgetOldDeletions(ctx context.Context) error {
	at := s.Current()
	if at.marks == nil {
		return nil
	}
	limit := unixSeconds(s.cfg.SteadyClock().Add(-MaxRetention - keepExpired))
	var old []kv.Key
	for resource, number := range at.marks.deleted.Range {
		if number.(uint64) < limit {
			old = append(old, deletedKey(resource.(Resource)))
		}
	}
	return kvwrite.Each(ctx, s.cfg.DB, old, maxDeletesPerTransaction, func(tx *kv.Tx, key kv.Key) error {
		var number uint64
		found, err := kvjson.Find(tx, key, &number)
		if found && number < limit { // the name may just have been deleted again
			tx.Delete(key)
		}
		return err
	})
}

// LastDeletion returns the number of the last deletion that the service has loaded, or 0.
func (s *Service) LastDeletion() uint64 { return s.Current().lastDeletion }

// IsDeletedAfter reports whether the resource was deleted after the deletion with this number.
func (s *Service) IsDeletedAfter(r Resource, deletion uint64) bool {
	at := s.Current()
	if at.marks == nil {
		return false
	}
	number, found := at.marks.deleted.Load(r)
	return found && number.(uint64) > deletion
}

// ReloadIfChanged loads the changes that this node has stored. Without it, a token or lease that is issued just after a deletion may not
// cover the new resource of that name.
func (s *Service) ReloadIfChanged(ctx context.Context) error {
	if !s.HasUnseenChanges() {
		return nil
	}
	return s.Reload(ctx)
}
