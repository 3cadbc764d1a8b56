package kv

import (
	"context"
	"strings"
	"sync"
)

// maxFollowedChanges is how many changed rows a Follower remembers. After more, it reads all records again.
const maxFollowedChanges = 1 << 14

// Follower keeps a copy of the records below a prefix up to date, at a cost that grows with the changes and not with the records. The user
// must close it.
type Follower struct {
	*Watcher
	db       *DB
	prefixes []Key

	mu      sync.Mutex     // guards the fields below
	paths   []string       // the blinded prefixes; set before changed
	changed map[Target]Key // since the last CatchUp, with their prefixes; nil if anything may have changed
}

// Change is the present state of a record that may have changed.
type Change struct {
	Target Target // identifies the record, also after its deletion
	Item   *Item  // nil if the record is deleted
}

// Follow returns a follower of the records below a prefix. Its first [Follower.CatchUp] reads them all.
func (db *DB) Follow(prefix Key) *Follower { return db.FollowAll(prefix) }

// FollowAll is like [DB.Follow] for several prefixes, of which none may be below another.
func (db *DB) FollowAll(prefixes ...Key) *Follower {
	f := &Follower{db: db, prefixes: prefixes}
	f.Watcher = db.watch(db.below(prefixes...), f.record)
	return f
}

func (f *Follower) record(touched []Target) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range touched {
		for i, path := range f.paths {
			if f.changed != nil && t.Space == SpaceRecord && len(t.Path) > len(path) && strings.HasPrefix(t.Path, path) {
				f.changed[t] = f.prefixes[i]
			}
		}
	}
	if touched == nil || len(f.changed) > maxFollowedChanges {
		f.changed = nil
	}
}

// Restart makes the next [Follower.CatchUp] read all records.
func (f *Follower) Restart() { f.record(nil) }

// CatchUp calls visit for each record that this node has changed since the last call. If it does not know which these are, it calls reset,
// and then visit for all records. Calls must not overlap.
func (f *Follower) CatchUp(ctx context.Context, reset func(), visit func(*Tx, Change) error) (err error) {
	defer func() {
		if err != nil {
			f.Restart()
		}
	}()
	ring, err := f.db.keys.Keyring()
	if err != nil {
		return err
	}
	paths := make([]string, len(f.prefixes))
	for i, prefix := range f.prefixes {
		paths[i] = blind(ring, prefix)
	}
	f.mu.Lock()
	changed := f.changed
	f.paths, f.changed = paths, map[Target]Key{}
	f.mu.Unlock()
	return f.db.View(context.WithoutCancel(ctx), func(tx *Tx) error { // a caller that gives up must not make the next one read everything
		if tx.ring == nil {
			return tx.sealed
		}
		visitRow := func(prefix Key, t Target, r row) error {
			if r == nil {
				return visit(tx, Change{Target: t})
			}
			item, _, err := tx.item(prefix, t, r)
			if err != nil {
				return err
			}
			return visit(tx, Change{t, &item})
		}
		if changed == nil {
			reset()
			for i, path := range paths {
				start := Target{Space: SpaceRecord, Path: path}.rowKey()
				err := tx.view.each(start, start, func(key []byte, r row) error {
					if len(key) == len(start) {
						return nil // the record with the prefix itself as its key
					}
					return visitRow(f.prefixes[i], Target{Space: SpaceRecord, Path: string(key[1:])}, r)
				})
				if err != nil {
					return err
				}
			}
		}
		for t, prefix := range changed {
			r, err := tx.view.row(t)
			if err == nil {
				err = visitRow(prefix, t, r)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
