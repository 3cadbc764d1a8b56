package consumer

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// maxSilence is how long a consumer may go unheard. A running one is heard every 25 seconds.
	maxSilence = 2 * time.Minute
	// maxQueried keeps a query below the cluster's limit of size.
	maxQueried = 5000
	// An expired consumer is kept for keepExpired, unless its identity has more than roomForExpired records.
	keepExpired, roomForExpired = 7 * 24 * time.Hour, maxPerIdentity / 100
)

// Hear notes in memory that a consumer is running.
func (t *Tracker) Hear(key Key) { t.hearAt(key, t.cfg.Clock()) }

func (t *Tracker) hearAt(key Key, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known, _ := t.heard.Get(key); at.After(known) {
		t.heard.Put(key, at, maxConsumers)
	}
}

func (t *Tracker) lastHeard(keys []Key) []time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	times := make([]time.Time, len(keys))
	for i, key := range keys {
		times[i], _ = t.heard.Get(key)
	}
	return times
}

// MarkSilent marks the consumers that no member has heard. A mark by mistake is harmless: that consumer is asked to report again.
func (t *Tracker) MarkSilent(ctx context.Context) error {
	now := t.cfg.Clock().UTC()
	var overdue []Key
	err := t.each(ctx, func(c *record) {
		if heard, isKnown := t.heard.Get(c.Key); !isKnown { // a node that has crashed may have heard it just now
			t.heard.Put(c.Key, now, maxConsumers)
		} else if !c.isSilent() && now.Sub(heard) >= maxSilence && len(overdue) < maxQueried {
			overdue = append(overdue, c.Key)
		}
	})
	if len(overdue) == 0 {
		return err
	}
	responses, err := t.askMembers(ctx, query{overdue})
	if err != nil {
		return err
	}
	for _, response := range responses {
		for i := range min(len(response.Heard), len(overdue)) {
			t.hearAt(overdue[i], response.Heard[i])
		}
	}
	var silent []Key
	for i, heard := range t.lastHeard(overdue) {
		if now.Sub(heard) >= maxSilence {
			silent = append(silent, overdue[i])
		}
	}
	successors := map[Key][]*record{} // they may have reported before their predecessors were missed
	err = t.withIndex(ctx, func() {
		for _, key := range silent {
			left := t.consumers[key.Identity][key.ID]
			for _, c := range t.consumers[key.Identity] {
				if left != nil && c.Destination != "" && c.Destination == left.Destination && !c.isSilent() && !slices.Contains(silent, c.Key) {
					successors[key] = append(successors[key], c)
				}
			}
		}
	})
	if err != nil {
		return err
	}
	return kvwrite.Each(ctx, t.cfg.DB, silent, consumersPerBatch, func(tx *kv.Tx, key Key) error {
		return update(tx, key, func(c *record, exists bool) bool {
			c.SilentSince = t.cfg.Clock().UTC()
			for _, successor := range successors[key] {
				c.handOver(successor.Report)
			}
			return exists
		})
	})
}

// Expired returns the old versions of consumers that no longer block, although nobody has seen their programs end.
func (t *Tracker) Expired(ctx context.Context, only credential.Handle) (entries []Entry, _ error) {
	now := t.cfg.Clock()
	err := t.each(ctx, func(c *record) {
		for _, use := range c.Uses {
			if t.hasExpired(c, now) && (only == credential.Handle{} || use.Secret == only) {
				entries = append(entries, Entry{Key: c.Key, Use: use, Host: c.Host, Program: c.Program, State: Silent})
			}
		}
	})
	return slices.DeleteFunc(entries, func(e Entry) bool {
		active, err := t.Versions.Active(ctx, e.Secret)
		return err == nil && (active.Revision == 0 || active.Version == e.Version)
	}), err
}

// isGone reports whether a consumer's record is no longer needed for an all-clear.
func (t *Tracker) isGone(c *record, now time.Time) bool {
	switch {
	case t.hasExpired(c, now):
		return true
	case len(c.Uses) == 0 && c.isSilentFor(maxSilence, now):
		return true
	case !c.isPastMaxAge(now):
		return false
	}
	return c.Sequence == 0 || c.isSilentFor(keepOldReads, now)
}

// isKeptAsWarning reports whether an expired consumer stays for [Tracker.Expired]. The caller holds t.mu.
func (t *Tracker) isKeptAsWarning(c *record, now time.Time) bool {
	if len(c.Uses) == 0 || len(t.consumers[c.Identity]) > roomForExpired {
		return false
	}
	return t.hasExpired(c, now) && !t.hasExpired(c, now.Add(-keepExpired))
}

// SweepConsumers deletes the consumers that are gone. What they may still use counts for their identities from then on.
func (t *Tracker) SweepConsumers(ctx context.Context, now time.Time) error {
	var gone []*record
	err := t.each(ctx, func(c *record) {
		if t.isGone(c, now) && !t.isKeptAsWarning(c, now) {
			gone = append(gone, c)
		}
	})
	if len(gone) == 0 {
		return err
	}
	missing, err := t.collect(ctx)
	if err != nil {
		return err
	}
	// A read that a member stores after the deletion would bring its consumer back. So the deletion waits for a member that is down.
	if slices.ContainsFunc(missing, func(l readLog) bool { return l.Node != "" && l.Log == "" }) {
		gone = slices.DeleteFunc(gone, func(c *record) bool { return !c.isSilentFor(defaultMaxAge, now) })
	}
	const perBatch = 4 // each can update 256 readers
	return kvwrite.Each(ctx, t.cfg.DB, gone, perBatch, func(tx *kv.Tx, listed *record) error {
		var c record
		exists, err := kvjson.Find(tx, listed.RecordKey(), &c)
		if !exists || !t.isGone(&c, now) {
			return err
		}
		tx.Delete(c.RecordKey())
		if t.hasExpired(&c, now) {
			return nil
		}
		for _, use := range c.Uses {
			err = errors.Join(err, updateReader(tx, use.Secret, c.Identity, func(r *Reader, _ credential.Credential) {
				r.addUnreported(given{Version: use.Version, Time: use.Since, IsLeft: c.hasLeft(use)})
			}))
		}
		return err
	})
}
