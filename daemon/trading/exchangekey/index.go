package exchangekey

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"strings"
	"sync"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/profile"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// Summary names a credential and its profile.
type Summary struct {
	Handle  credential.Handle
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
		x.all, x.byKey = map[kv.Target]indexed{}, map[uint64][]Summary{}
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
	c, err := credential.FromEntry(entry)
	if err != nil {
		return err
	}
	p, unknown := s.profiles.Get(tx, profile.Pin(c.Pin()))
	if unknown != nil && !errors.Is(unknown, broker.ErrUnknownProfile) && !errors.Is(unknown, profile.ErrInvalid) {
		return unknown
	}
	if unknown != nil || len(p.Hosts) == 0 {
		return nil //nolint:nilerr // no request can be sent with it
	}
	x, one := &s.index, indexed{Summary: Summary{c.Handle, p}}
	if values, _, err := credential.ValuesOf(tx, entry); err == nil { // a credential without a readable key must not prevent a halt
		one.keyHash = maphash.Bytes(x.seed, values[apiKeyField].Reveal())
		x.byKey[one.keyHash] = append(x.byKey[one.keyHash], one.Summary)
		values.Wipe()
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
