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
	db     *DB
	prefix Key

	mu      sync.Mutex          // guards the fields below
	path    string              // the blinded prefix; set before changed
	changed map[Target]struct{} // since the last CatchUp; nil if anything may have changed
}

// Change is the present state of a record that may have changed.
type Change struct {
	Target Target // identifies the record, also after its deletion
	Item   *Item  // nil if the record is deleted
}

// Follow returns a follower of the records below a prefix. Its first [Follower.CatchUp] reads them all.
func (db *DB) Follow(prefix Key) *Follower {
	f := &Follower{db: db, prefix: prefix}
	f.Watcher = db.watch(db.below(prefix), f.record)
	return f
}

func (f *Follower) record(touched []Target) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range touched {
		if f.changed != nil && t.Space == SpaceRecord && len(t.Path) > len(f.path) && strings.HasPrefix(t.Path, f.path) {
			f.changed[t] = struct{}{}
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
	path := blind(ring, f.prefix)
	f.mu.Lock()
	changed := f.changed
	f.path, f.changed = path, map[Target]struct{}{}
	f.mu.Unlock()
	return f.db.View(context.WithoutCancel(ctx), func(tx *Tx) error { // a caller that gives up must not make the next one read everything
		if tx.ring == nil {
			return tx.sealed
		}
		visitRow := func(t Target, r row) error {
			if r == nil {
				return visit(tx, Change{Target: t})
			}
			item, _, err := tx.item(f.prefix, t, r)
			if err != nil {
				return err
			}
			return visit(tx, Change{t, &item})
		}
		if changed == nil {
			reset()
			start := Target{Space: SpaceRecord, Path: path}.rowKey()
			return tx.view.each(start, start, func(key []byte, r row) error {
				if len(key) == len(start) {
					return nil // the record with the prefix itself as its key
				}
				return visitRow(Target{Space: SpaceRecord, Path: string(key[1:])}, r)
			})
		}
		for t := range changed {
			r, err := tx.view.row(t)
			if err == nil {
				err = visitRow(t, r)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
