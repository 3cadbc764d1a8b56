package credential

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/internal/slicesx"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const defaultWindow = 30 * 24 * time.Hour

type windowRecord struct {
	Window time.Duration `json:"window"`
}

func windowKey() kv.Key { return kv.K("secret-recovery", "window") }

// InitCluster gives a new cluster its recovery window. An upgraded cluster has none, because its users expect a deletion to be final.
func InitCluster(tx *kv.Tx) error { return kvjson.Put(tx, windowKey(), windowRecord{defaultWindow}) }

// RecoveryWindow returns how long the cluster keeps deleted and replaced secrets, and whether that was ever set.
func RecoveryWindow(tx *kv.Tx) (window time.Duration, isSet bool, _ error) {
	var stored windowRecord
	isSet, err := kvjson.Find(tx, windowKey(), &stored)
	return stored.Window, isSet, err
}

// RecoveryWindow returns the window of [RecoveryWindow].
func (s *Store) RecoveryWindow(ctx context.Context) (time.Duration, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (time.Duration, error) {
		window, _, err := RecoveryWindow(tx)
		return window, err
	})
}

// SetRecoveryWindow sets the window, and destroys what is past it at now, the time of the steady clock.
func (s *Store) SetRecoveryWindow(ctx context.Context, window time.Duration, now time.Time) error {
	if err := s.destroyPastWindow(ctx, now); err != nil { // a longer window must bring nothing back
		return err
	}
	err := s.db.Update(ctx, func(tx *kv.Tx) error {
		return kvjson.Put(tx, windowKey(), windowRecord{window})
	})
	if err != nil {
		return err
	}
	return kv.WrapPostCommitReadError(s.destroyPastWindow(ctx, now))
}

// FindWindowChange reports that a restore would bring back another recovery window.
func FindWindowChange(earlier, later *kv.Tx, report func(object, change string)) error {
	before, _, err1 := RecoveryWindow(earlier)
	after, _, err2 := RecoveryWindow(later)
	if before != after {
		report("the recovery window of secrets", "was changed from "+before.String()+" to "+after.String())
	}
	return errors.Join(err1, err2)
}

// keptIndex has the kept versions of all names, so that the sweep need not read them each time.
type keptIndex struct {
	mu      sync.Mutex // guards all fields
	records *kv.Follower
	all     map[kv.Target]keptVersion
	changed map[string]bool // the names that [Store.Thin] must look at
}

// keptVersion has what the sweep and [Store.Thin] need of a [keptInfo].
type keptVersion struct {
	ref                               keystore.Ref
	removed                           time.Time
	order                             int64
	number                            uint32
	wasActive, isExtra, spansFullHour bool
}

// catchUp needs x.mu.
func (x *keptIndex) catchUp(ctx context.Context) error {
	return x.records.CatchUp(ctx, func() { x.all = map[kv.Target]keptVersion{} }, func(_ *kv.Tx, change kv.Change) error {
		delete(x.all, change.Target)
		if change.Item == nil {
			return nil
		}
		entry, err := keystore.EntryOf(*change.Item)
		if err != nil {
			return err
		}
		v, err := fromKeptEntry(entry)
		k := v.kept
		x.all[change.Target] = keptVersion{entry.Ref, k.Removed, k.Order, k.Number, k.WasActive, k.IsExtra, k.SpansFullHour}
		x.changed[entry.Ref.Namespace] = true
		return err
	})
}

func (x *keptIndex) list(ctx context.Context) ([]keptVersion, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	err := x.catchUp(ctx)
	return slices.Collect(maps.Values(x.all)), err
}

// takeChanged returns the kept versions of the names that have got one since the last call.
func (x *keptIndex) takeChanged(ctx context.Context) (map[string][]keptVersion, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.catchUp(ctx); err != nil || len(x.changed) == 0 {
		return nil, err
	}
	byName := map[string][]keptVersion{}
	for _, v := range x.all {
		if name := v.ref.Namespace; x.changed[name] {
			byName[name] = append(byName[name], v)
		}
	}
	clear(x.changed)
	return byName, nil
}

func (x *keptIndex) markChanged(name string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.changed[name] = true
}

// KeptNames returns the names under which versions are kept, as "namespace/name".
func (s *Store) KeptNames(ctx context.Context) ([]string, error) {
	all, err := s.kept.list(ctx)
	names := map[string]bool{}
	for _, v := range all {
		names[v.ref.Namespace] = true
	}
	return slices.Collect(maps.Keys(names)), err
}

func (s *Store) destroyPastWindow(ctx context.Context, now time.Time) error {
	all, err := s.kept.list(ctx)
	if err != nil || len(all) == 0 {
		return err
	}
	window, err := s.RecoveryWindow(ctx)
	past := slices.DeleteFunc(all, func(v keptVersion) bool { return window > 0 && v.removed.Add(window).After(now) })
	for some := range slices.Chunk(past, keptPerTransaction) {
		if err != nil {
			break
		}
		err = s.db.Update(ctx, func(tx *kv.Tx) error {
			if present, _, err := RecoveryWindow(tx); err != nil || present > window {
				return err
			}
			return deleteKeptIn(tx, slicesx.Map(some, func(v keptVersion) keystore.Ref { return v.ref }))
		})
	}
	return err
}
