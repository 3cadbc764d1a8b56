package archive

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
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
//
// A backup that the store refuses to delete stays whole, with the backups that it builds on. Expire deletes the others, and then returns
// an error that is [fs.ErrPermission].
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
	e := expiry{store: store, kept: kept}
	notMoved := e.moveToExpired(ctx, expired)
	if notMoved != nil && !storage.IsFull(notMoved) {
		return notMoved
	}
	err = e.deleteUnusedData(ctx, before)
	if err == nil && notMoved != nil {
		err = e.moveToExpired(ctx, expired)
	}
	if err != nil {
		return err
	}
	return e.refusal
}

// expiry is the state of one call of [Expire].
type expiry struct {
	store   storage.Store
	kept    map[string]bool // by ID
	refusal error           // the store's first one
}

// isRefusal reports whether the store has refused a change, and notes that.
func (e *expiry) isRefusal(err error) bool {
	if !errors.Is(err, fs.ErrPermission) {
		return false
	}
	if e.refusal == nil {
		e.refusal = err
	}
	return true
}

// moveToExpired takes manifests with the newest first.
func (e *expiry) moveToExpired(ctx context.Context, manifests []*Manifest) error {
	for _, m := range manifests {
		if !e.kept[m.ID] {
			err := e.move(ctx, m)
			if e.kept[m.ID] = e.isRefusal(err); err != nil && !e.kept[m.ID] {
				return err
			}
		}
		if e.kept[m.ID] && !m.IsFull() {
			e.kept[m.Parent] = true
		}
	}
	return nil
}

func (e *expiry) move(ctx context.Context, m *Manifest) error {
	name := manifestName(expiredFolder, m.ID)
	if err := e.store.Put(ctx, name, m.Bytes()); err != nil {
		// A lock also refuses to replace the copy that an earlier attempt has made.
		if earlier, readErr := e.store.Get(ctx, name); readErr != nil || !bytes.Equal(earlier, m.Bytes()) {
			return err
		}
	}
	return e.store.Delete(ctx, m.FileName())
}

// deleteUnusedData deletes the state and the changes of old backups that have expired or were never finished.
func (e *expiry) deleteUnusedData(ctx context.Context, before time.Time) error {
	names, err := e.store.List(ctx, dataFolder)
	if err != nil {
		return err
	}
	for _, name := range names {
		if id := path.Base(path.Dir(name)); validID().MatchString(id) && !e.kept[id] && id < before.UTC().Format(idTimeLayout) {
			if err := e.store.Delete(ctx, name); err != nil && !e.isRefusal(err) {
				return err
			}
		}
	}
	return nil
}
