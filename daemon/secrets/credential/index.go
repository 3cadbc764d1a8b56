package credential

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"strings"
	"sync"

	"warder/daemon/core/identity"
	"warder/daemon/core/kvread"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/keystore"
	"warder/keystore/kv"
)

// Summary names a credential and its profile.
type Summary struct {
	Handle  Handle
	Profile *broker.Profile
}

// index has the credentials with which the gateway can send requests, so that halts and the search for duplicates need not read all others.
// It is built at its first use, and holds no secrets.
type index struct {
	mu      sync.Mutex // guards all fields
	records *kv.Follower
	seed    maphash.Seed
	all     map[kv.Target]indexed
	byKey   map[uint64][]Summary
	dated   map[kv.Target]Credential // the secrets whose active version has an expiry date, without their other versions
}

type indexed struct {
	Summary
	keyHash uint64 // of the active version's API key; 0 if there is none
}

// apiKeyField is the field that identifies a key at its exchange.
const apiKeyField = "api_key"

// readIndex calls read with an index that includes every change that this node has applied.
func (s *Store) readIndex(ctx context.Context, read func(*index)) error {
	x := &s.index
	x.mu.Lock()
	defer x.mu.Unlock()
	reset := func() {
		x.all, x.byKey, x.dated = map[kv.Target]indexed{}, map[uint64][]Summary{}, map[kv.Target]Credential{}
	}
	err := x.records.CatchUp(ctx, reset, func(tx *kv.Tx, change kv.Change) error {
		x.remove(change.Target)
		if change.Item == nil {
			return nil
		}
		return s.addToIndex(tx, change)
	})
	if err == nil {
		read(x)
	}
	return err
}

func (x *index) remove(target kv.Target) {
	delete(x.dated, target)
	if old, ok := x.all[target]; ok {
		delete(x.all, target)
		if x.byKey[old.keyHash] = slices.DeleteFunc(x.byKey[old.keyHash], func(s Summary) bool { return s == old.Summary }); len(x.byKey[old.keyHash]) == 0 {
			delete(x.byKey, old.keyHash)
		}
	}
}

func (s *Store) addToIndex(tx *kv.Tx, change kv.Change) error {
	entry, err := keystore.EntryOf(*change.Item)
	if err != nil {
		return err
	}
	c, err := fromListedEntry(entry)
	if err != nil {
		return err
	}
	if active := c.Active(); !active.Expires.IsZero() {
		c.Versions = []Version{active}
		s.index.dated[change.Target] = c
	}
	p, unknown := s.profiles.Get(tx, c.Pin())
	if unknown != nil && !errors.Is(unknown, broker.ErrUnknownProfile) && !errors.Is(unknown, profile.ErrInvalid) {
		return unknown
	}
	if unknown != nil || len(p.Hosts) == 0 {
		return nil //nolint:nilerr // no request can be sent with it
	}
	x, one := &s.index, indexed{Summary: Summary{c.Handle, p}}
	if material, _, err := keystore.Material(tx, entry.Ref, 0); err == nil { // a credential without a readable key must not prevent a halt
		if values, err := decode(material); err == nil {
			one.keyHash = maphash.Bytes(x.seed, values[apiKeyField].Reveal())
			x.byKey[one.keyHash] = append(x.byKey[one.keyHash], one.Summary)
			values.Wipe()
		}
		material.Wipe()
	}
	x.all[change.Target] = one
	return nil
}

// ListWithHosts returns the credentials of all namespaces whose profile has hosts for the gateway, sorted by name.
func (s *Store) ListWithHosts(ctx context.Context) (found []Summary, err error) {
	err = s.readIndex(ctx, func(x *index) {
		for _, one := range x.all {
			found = append(found, one.Summary)
		}
	})
	sortSummaries(found)
	return found, err
}

// withSimilarKey returns the credentials whose API key has the same hash as this one, sorted by name.
func (s *Store) withSimilarKey(ctx context.Context, key []byte) (found []Summary, err error) {
	err = s.readIndex(ctx, func(x *index) { found = slices.Clone(x.byKey[maphash.Bytes(x.seed, key)]) })
	sortSummaries(found)
	return found, err
}

func sortSummaries(all []Summary) {
	slices.SortFunc(all, func(a, b Summary) int { return strings.Compare(a.Handle.String(), b.Handle.String()) })
}

// Names returns the names of a namespace's credentials, in no particular order.
func (s *Store) Names(ctx context.Context, namespace identity.Name) ([]string, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]string, error) {
		return kvread.Collect(keystore.List(tx, Kind, namespace.String()), func(entry keystore.Entry) (string, error) { return entry.Ref.Name, nil })
	})
}

// Namespaces returns the namespaces that have credentials, sorted.
func (s *Store) Namespaces(ctx context.Context) ([]string, error) {
	namespaces, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]string, error) {
		return kvread.Collect(tx.Scan(keystore.Prefix(Kind)), func(item kv.Item) (string, error) { return item.Key.Parts()[2], nil })
	})
	slices.Sort(namespaces)
	return slices.Compact(namespaces), err
}
