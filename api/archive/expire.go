package archive

import (
	"context"
	"path"
	"slices"
	"time"

	"warder/api/archive/storage"
)

// keptFullBackups is how many of the newest full backups are kept at any age, so that a wrong clock cannot expire all backups.
const keptFullBackups = 2

// Expire deletes a cluster's backups from before a time, unless a later backup needs them. It keeps their audit records. key is the
// cluster's current key. Only backups that it has signed count towards keptFullBackups, so forged ones cannot displace them.
// The backups with the IDs in keep stay at any age, even if they are unfinished.
//
// A full store has no space for moving a manifest. Expire then deletes the data first. If it is interrupted, an expired backup stays listed
// without its data until the next call.
func Expire(ctx context.Context, store storage.Store, key *Key, clusterID string, before time.Time, keep ...string) error {
	ids, err := IDs(ctx, store)
	if err != nil {
		return err
	}
	kept, needed, fullBackups := map[string]bool{}, map[string]bool{}, 0
	for _, id := range keep {
		kept[id], needed[id] = true, true
	}
	var expired []*Manifest
	for _, id := range slices.Backward(ids) {
		m, err := Load(ctx, store, id)
		switch {
		case err != nil && !IsUnusable(err):
			return err
		case err != nil || m.Cluster.ID != clusterID:
			kept[id] = true
		case needed[id] || fullBackups < keptFullBackups || !m.Time.Before(before):
			kept[id] = true
			if !m.IsFull() || !m.Time.Before(before) { // a restore to a point in time also needs the parent of a full backup
				needed[m.Parent] = true
			}
			if m.IsFull() && key.CheckAuthor(m) == nil {
				fullBackups++
			}
		default:
			expired = append(expired, m)
		}
	}
	notMoved := moveToExpired(ctx, store, expired)
	if notMoved != nil && !storage.IsFull(notMoved) {
		return notMoved
	}
	if err := deleteUnusedData(ctx, store, kept, before); err != nil || notMoved == nil {
		return err
	}
	return moveToExpired(ctx, store, expired)
}

func moveToExpired(ctx context.Context, store storage.Store, manifests []*Manifest) error {
	for _, m := range manifests {
		if err := store.Put(ctx, manifestName(expiredFolder, m.ID), m.Bytes()); err != nil {
			return err
		}
		if err := store.Delete(ctx, m.FileName()); err != nil {
			return err
		}
	}
	return nil
}

// deleteUnusedData deletes the state and the changes of old backups that have expired or were never finished.
func deleteUnusedData(ctx context.Context, store storage.Store, kept map[string]bool, before time.Time) error {
	names, err := store.List(ctx, dataFolder)
	if err != nil {
		return err
	}
	for _, name := range names {
		if id := path.Base(path.Dir(name)); validID.MatchString(id) && !kept[id] && id < before.UTC().Format(idTimeLayout) {
			if err := store.Delete(ctx, name); err != nil {
				return err
			}
		}
	}
	return nil
}
