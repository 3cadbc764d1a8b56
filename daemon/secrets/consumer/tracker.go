// Package consumer knows which program uses which version of a secret. A consumer is one run of a program.
//
// Whoever was given a version counts as using it, until a report, an expiry or an operator says otherwise:
//
//   - A read counts as soon as its value leaves a node. It waits for no write: the node stores reads in batches, and finds them in its
//     audit log after a crash (reads.go).
//   - A consumer's report replaces its earlier reads (consumer.go). Other reads count for their identity (readers.go).
//   - The leader marks consumers that no node has heard. No node confirms their values, so they expire (silence.go).
//   - [Tracker.Collect] makes each node store its reads. What it cannot collect is a doubt, and prevents an all-clear (nodes.go).
//   - A member of a group that has failed prevents an all-clear too (groupstatus.go). So does a stored trial (trials.go).
//   - A consumer can report for the programs that read its copies, such as pods (dependents.go).
package consumer

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/recentuse"
	"warder/keystore/keyring"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Feature is the name of the feature that has [Tracker.HandleQuery].
const Feature = "consumers"

const recordsPerBatch = 100

// Config has the parts of a node that a [Tracker] uses.
type Config struct {
	Node    string
	DB      *kv.DB
	Audit   *audit.Log
	Derive  keyring.DeriveFunc
	Clock   func() time.Time
	Members func(context.Context) ([]cluster.Member, error)
	// SteadyClock is Clock without the time for which the node was lately stopped.
	SteadyClock func() time.Time
	// Query calls [Tracker.HandleQuery] at a member.
	Query func(ctx context.Context, member, feature string, request []byte) ([]byte, error)
	// MayRead reports whether an identity may read a secret. In doubt, it reports true.
	MayRead func(context.Context, identity.Principal, credential.Handle) bool
	// Source returns what a secret's source knows about its versions. It is zero for a secret without one.
	Source func(*kv.Tx, credential.Handle) (SourceFacts, error)
}

// Tracker is one node's part in following consumers. It is safe for concurrent use.
type Tracker struct {
	Versions *Versions
	// Unreported has the programs that cannot report, and still count as running.
	Unreported *recentuse.Log

	cfg     Config
	reports chan queuedReport
	pending pendingReads
	groups  groupIndex
	outages outages

	oldReaders oldReaderIndex

	flushes chan flushRequest
	cursor  cursor // only RunReads uses it

	mu        sync.Mutex // guards the fields below
	changes   *kv.Follower
	consumers map[identity.Principal]map[string]*record // by their IDs; the records never change
	keys      map[kv.Target]Key
	failing   map[kv.Target]*record                // those with a failed dependent
	inUse     map[credential.Handle]map[uint32]int // how many of them have each version
	heard     cache.Generations[Key, time.Time]
}

// New returns a tracker. The node must run its two loops, [Tracker.StoreReads] and, as the leader, [Tracker.MarkSilent] and the sweeps.
func New(cfg Config) *Tracker {
	t := &Tracker{
		Versions: newVersions(cfg), cfg: cfg, changes: cfg.DB.Follow(kv.K(consumerPrefix)),
		reports: make(chan queuedReport, maxQueuedReports), flushes: make(chan flushRequest),
	}
	t.Unreported = recentuse.New(cfg.DB, cfg.Clock)
	t.groups.changes = cfg.DB.Follow(kv.K(groupPrefix))
	t.oldReaders.changes = followReadersAndSecrets(cfg.DB)
	t.pending.isIncomplete = true // the node may have crashed
	t.pending.running = new(sync.WaitGroup)
	return t
}

// withIndex calls read while t.consumers has every change that this node has applied.
func (t *Tracker) withIndex(ctx context.Context, read func()) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.keys == nil || t.changes.HasUnseen() {
		seen := t.changes.ChangeCount()
		reset := func() {
			t.consumers, t.keys, t.failing = map[identity.Principal]map[string]*record{}, map[kv.Target]Key{}, map[kv.Target]*record{}
			t.inUse = map[credential.Handle]map[uint32]int{}
		}
		if err := t.changes.CatchUp(ctx, reset, t.index); err != nil {
			t.keys = nil
			return err
		}
		t.changes.SetSeen(seen)
	}
	read()
	return nil
}

func (t *Tracker) index(_ *kv.Tx, change kv.Change) error {
	delete(t.failing, change.Target)
	known := t.keys[change.Target]
	if before := t.consumers[known.Identity][known.ID]; before != nil {
		t.countUses(before, -1)
	}
	if change.Item == nil {
		delete(t.consumers[known.Identity], known.ID)
		delete(t.keys, change.Target)
		return nil
	}
	c, err := kvjson.Decode[record](change.Item.Value)
	if err != nil {
		return err
	}
	if t.consumers[c.Identity] == nil {
		t.consumers[c.Identity] = map[string]*record{}
	}
	t.consumers[c.Identity][c.ID], t.keys[change.Target] = &c, c.Key
	t.countUses(&c, 1)
	if slices.ContainsFunc(c.Uses, Use.hasFailedDependent) {
		t.failing[change.Target] = &c
	}
	return nil
}

func (t *Tracker) countUses(c *record, delta int) {
	if c.HasEnded {
		return
	}
	for _, use := range c.Uses {
		counts := t.inUse[use.Secret]
		if counts == nil {
			counts = map[uint32]int{}
			t.inUse[use.Secret] = counts
		}
		counts[use.Version.Number] += delta
		for _, dependent := range use.Dependents {
			counts[dependent.Version] += delta
		}
		maps.DeleteFunc(counts, func(_ uint32, count int) bool { return count == 0 })
		if len(counts) == 0 {
			delete(t.inUse, use.Secret)
		}
	}
}

// InUse returns the numbers of a secret's versions that consumers have, unless they have ended. A silent one may still run.
func (t *Tracker) InUse(ctx context.Context, h credential.Handle) (numbers []uint32, err error) {
	err = t.withIndex(ctx, func() { numbers = slices.Collect(maps.Keys(t.inUse[h])) })
	return numbers, err
}

// each calls visit for each consumer, and holds t.mu meanwhile.
func (t *Tracker) each(ctx context.Context, visit func(*record)) error {
	return t.withIndex(ctx, func() {
		for _, ofIdentity := range t.consumers {
			for _, c := range ofIdentity {
				visit(c)
			}
		}
	})
}

// hasRoomFor reports whether a consumer has a record, or may get one.
func (t *Tracker) hasRoomFor(ctx context.Context, key Key) (hasRoom bool, err error) {
	err = t.withIndex(ctx, func() {
		known := t.consumers[key.Identity]
		hasRoom = known[key.ID] != nil || len(known) < maxPerIdentity && len(t.keys) < maxConsumers
	})
	return hasRoom, err
}
