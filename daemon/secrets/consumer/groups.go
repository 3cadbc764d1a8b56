package consumer

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/group"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// This file stores the groups. Their rules are in package group.

const groupPrefix, memberPrefix = "secret-group", "secret-member"

const (
	maxMembers = 500  // of a group, because each report reads them all
	maxGroups  = 2000 // of a namespace
	// keepEmptyGroup is how long a group without members keeps its last good versions.
	keepEmptyGroup = 30 * 24 * time.Hour
)

// ErrNoGroup means that the cluster keeps no group for a member, because a limit is reached.
var ErrNoGroup = problem.Public(problem.LimitReached, "the cluster keeps no group for this program")

type groupKey struct {
	Namespace identity.Name `json:"namespace"`
	ID        string        `json:"id"`
}

func newGroupKey(namespace identity.Name, program string, secrets []string) groupKey {
	secrets = slices.Compact(slices.Sorted(slices.Values(secrets)))
	return groupKey{namespace, fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q %q", program, secrets)))}
}

func (k groupKey) record() kv.Key  { return kv.K(groupPrefix, k.Namespace.String(), k.ID) }
func (k groupKey) members() kv.Key { return kv.K(memberPrefix, k.Namespace.String(), k.ID) }
func (k groupKey) member(m *group.Member) kv.Key {
	return kv.K(memberPrefix, k.Namespace.String(), k.ID, m.Identity.String(), m.ID)
}

// groupRecord is a group without its members. Its own fields let a node find the groups that it needs.
type groupRecord struct {
	groupKey
	group.Record
	Names      []string  `json:"names,omitempty"` // of the secrets that its members use
	IsTroubled bool      `json:"troubled,omitempty"`
	EmptySince time.Time `json:"empty_since,omitzero"`
}

func readGroup(tx *kv.Tx, key groupKey) (record groupRecord, g *group.Group, _ error) {
	_, findErr := kvjson.Find(tx, key.record(), &record)
	members, err := kvjson.List[*group.Member](tx, key.members())
	record.groupKey = key
	return record, &group.Group{Record: record.Record, Members: members}, errors.Join(findErr, err)
}

// changeGroup stores what change, and the passing of time, have changed in a group.
func (t *Tracker) changeGroup(ctx context.Context, tx *kv.Tx, key groupKey, change func(group.View)) error {
	record, g, err := readGroup(tx, key)
	if err != nil {
		return err
	}
	before, now := encodeGroup(record, g), t.cfg.Clock().UTC()
	facts := t.newGroupFacts(ctx, tx, key, g)
	view := g.At(facts, now)
	change(view)
	record.summarize(view, now)
	if facts.err != nil {
		return facts.err
	}
	after := encodeGroup(record, g)
	for row := range before {
		if _, stays := after[row]; !stays {
			tx.Delete(row)
		}
	}
	for row, text := range after {
		if text != before[row] {
			err = errors.Join(err, kvjson.Put(tx, row, json.RawMessage(text)))
		}
	}
	return err
}

// summarize brings the record up to date. It drops a group that has been empty for long.
func (r *groupRecord) summarize(view group.View, now time.Time) {
	r.Record, r.IsTroubled = view.Record, len(view.Needs()) > 0
	if len(view.Members) > 0 {
		r.Names, r.EmptySince = nil, time.Time{}
	} else if r.EmptySince.IsZero() {
		r.EmptySince = now
	} else if now.Sub(r.EmptySince) > keepEmptyGroup {
		r.Names = nil
	}
	for _, m := range view.Members {
		r.Names = slices.AppendSeq(r.Names, maps.Keys(m.Uses))
		r.IsTroubled = r.IsTroubled || len(m.Troubles) > 0 || m.IsDown()
	}
	r.Names = slices.Compact(slices.Sorted(slices.Values(r.Names)))
}

// encodeGroup returns the JSON of a group's records. A group that has never had a member has none.
func encodeGroup(record groupRecord, g *group.Group) map[kv.Key]string {
	rows := map[kv.Key]string{}
	add := func(key kv.Key, value any) {
		text, _ := json.Marshal(value) // it has only texts, numbers and times from the clock
		rows[key] = string(text)
	}
	if len(record.Names) > 0 {
		add(record.record(), record)
	}
	for _, m := range g.Members {
		add(record.member(m), m)
	}
	return rows
}

// ReportMember applies a member's report to the group of a program and some secrets. It may return [ErrNoGroup].
func (t *Tracker) ReportMember(ctx context.Context, program string, secrets []string, r group.Report) (answer group.Answer, _ error) {
	key := newGroupKey(r.Identity.Namespace, program, secrets)
	others, err := t.findGroups(ctx, func(g *groupRecord) bool { return g.Namespace == key.Namespace && g.groupKey != key })
	if err != nil {
		return answer, err
	}
	err = t.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		hasRoom := true
		err := t.changeGroup(ctx, tx, key, func(view group.View) {
			isNew := view.Find(r.Key) == nil
			view.Program = program
			answer = view.Apply(r)
			hasRoom = !isNew || (len(view.Members) <= maxMembers && len(others) < maxGroups)
		})
		if err == nil && !hasRoom {
			return ErrNoGroup
		}
		return err
	})
	return answer, err
}

// SweepGroups deletes the members that are gone, and the groups that have long been empty.
func (t *Tracker) SweepGroups(ctx context.Context) error {
	keys, err := t.findGroups(ctx, func(*groupRecord) bool { return true })
	return errors.Join(err, kvwrite.Each(ctx, t.cfg.DB, keys, 1, func(tx *kv.Tx, key groupKey) error {
		return t.changeGroup(ctx, tx, key, func(group.View) {})
	}))
}

// HoldGoodVersions extends the default grace periods of the versions that stopped groups need. The leader calls it regularly.
func (t *Tracker) HoldGoodVersions(ctx context.Context) error {
	needed := map[credential.Handle][]uint32{}
	err := t.eachGroup(ctx, func(r *groupRecord) bool { return r.IsTroubled }, func(_ groupKey, view group.View, facts *groupFacts) {
		for name, good := range view.Needs() {
			if facts.IsAvailable(name, good) {
				h := facts.secret(name).Handle
				needed[h] = append(needed[h], good.Number)
			}
		}
	})
	for h, numbers := range needed {
		err = errors.Join(err, kvwrite.Each(ctx, t.cfg.DB, numbers, 1, func(tx *kv.Tx, number uint32) error {
			return credential.ExtendGrace(tx, h, number, t.cfg.Clock())
		}))
	}
	return err
}

// eachGroup visits the groups that match, as they are now. It stores nothing.
func (t *Tracker) eachGroup(ctx context.Context, matches func(*groupRecord) bool, visit func(groupKey, group.View, *groupFacts)) error {
	keys, err := t.findGroups(ctx, matches)
	for _, key := range keys {
		_, viewErr := kvread.View(ctx, t.cfg.DB, func(tx *kv.Tx) (none struct{}, _ error) {
			_, g, err := readGroup(tx, key)
			facts := t.newGroupFacts(ctx, tx, key, g)
			visit(key, g.At(facts, t.cfg.Clock().UTC()), facts)
			return none, errors.Join(err, facts.err)
		})
		err = errors.Join(err, viewErr)
	}
	return err
}

// groupIndex has the groups' records in memory.
type groupIndex struct {
	mu      sync.Mutex // guards the fields below
	changes *kv.Follower
	records map[kv.Target]*groupRecord
}

// findGroups returns the groups that match, with every change that this node has applied.
func (t *Tracker) findGroups(ctx context.Context, matches func(*groupRecord) bool) (keys []groupKey, _ error) {
	index := &t.groups
	index.mu.Lock()
	defer index.mu.Unlock()
	if index.records == nil || index.changes.HasUnseen() {
		seen := index.changes.ChangeCount()
		if err := index.changes.CatchUp(ctx, func() { index.records = map[kv.Target]*groupRecord{} }, index.add); err != nil {
			index.records = nil
			return nil, err
		}
		index.changes.SetSeen(seen)
	}
	for _, r := range index.records {
		if matches(r) {
			keys = append(keys, r.groupKey)
		}
	}
	return keys, nil
}

func (index *groupIndex) add(_ *kv.Tx, change kv.Change) error {
	delete(index.records, change.Target)
	if change.Item == nil {
		return nil
	}
	r, err := kvjson.Decode[groupRecord](change.Item.Value)
	index.records[change.Target] = &r
	return err
}
