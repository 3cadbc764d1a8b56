package simulation_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	raft "warder/cluster"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/outage"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/keyring"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

const patience = time.Second

// cluster is the nodes and their replicated log. Some further member always keeps the quorum, so any node can be separated.
type cluster struct {
	nodes []*node
	// store has all entries of log. The nodes share it, unless the history separates one.
	store        *kv.Store
	log          [][]byte
	hasOwnStores bool
	backup       *kv.Store
	// nextFault happens to the next change. hadFault means that one has happened since the nodes last ticked.
	nextFault keystoretest.Fault
	hadFault  bool
}

// node is a machine. Its controls are those of the present process, or nil while it is down.
type node struct {
	world             *world
	name, dir         string
	store             *kv.Store
	db                *kv.DB
	controls          *risk.Controls
	rules             *kv.Watcher
	started, lastUsed time.Time
	hasOldBook        bool      // another process has changed the store since this one loaded the book
	separated         time.Time // zero while the node has contact
	// unpublished are the orders about which the node may know more than the record does.
	unpublished []*order
	soldAlone   []*order // since it was separated
}

var keys = sync.OnceValue(func() *keyring.Holder {
	holder := &keyring.Holder{}
	holder.Set(must(keyring.New(rand.Reader)))
	return holder
})

func must[T any](value T, err error) T {
	check(err)
	return value
}

// check panics after an error that no fault of a history explains.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// isWhole reports whether each change reaches all nodes.
func (c *cluster) isWhole() bool {
	return c.nextFault == keystoretest.None && !c.hadFault && !slices.ContainsFunc(c.nodes, (*node).isSeparated)
}

func (c *cluster) hasNewsAbout(o *order) bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return slices.Contains(n.unpublished, o) })
}

// leader returns the first node that runs and has contact, or nil.
func (c *cluster) leader() *node {
	for _, n := range c.nodes {
		if n.controls != nil && !n.isSeparated() {
			return n
		}
	}
	return nil
}

// useAll prepares the nodes for a change of the leader.
func (c *cluster) useAll() {
	for _, n := range c.nodes {
		n.use()
	}
}

// begin starts all nodes on a state.
func (c *cluster) begin(state *kv.Store) {
	c.store, c.log = state, make([][]byte, state.Applied())
	for _, n := range c.nodes {
		n.store, n.separated = state, time.Time{}
		if c.hasOwnStores {
			n.store = state.CloneInMemory()
			check(os.RemoveAll(n.dir))
			check(os.MkdirAll(n.dir, 0o700))
		}
		n.db = kv.New(n.store, n, keys())
	}
	for _, n := range c.nodes {
		n.start()
	}
}

func (n *node) start() {
	w := n.world
	if n.rules != nil {
		n.rules.Close()
	}
	n.started, n.lastUsed, n.hasOldBook = time.Now(), time.Now(), true
	n.rules, n.unpublished = n.db.Watch(kv.K("trading-halt"), kv.K("trading-limit")), nil
	n.controls = risk.New(risk.Config{
		DB: n.db, Node: n.name, Market: w.api, Keys: w.api, Clock: time.Now, Logger: slog.New(slog.DiscardHandler),
		Current:     func() error { return n.Barrier(w.ctx) },
		ClockOffset: func() time.Duration { return 0 },
		IsLeader:    func() bool { return w.cluster.leader() == n },
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return w.api, w.profile, nil
		},
		Outage: outage.New(outage.Config{
			Cluster: n, Node: n.name, Applied: n.store.Applied, Patience: patience, Dir: n.dir, Clock: time.Now,
			IsRoot: func(context.Context) bool { return false },
		}),
	})
	check(n.controls.Rules.Reload(w.ctx))
}

// loadRules does what [risk.Controls.Run] does after a change of the halts or limits.
func (n *node) loadRules() {
	if n.controls != nil && n.rules.HasUnseen() {
		n.rules.SetSeen(n.rules.ChangeCount())
		check(n.controls.Rules.Reload(n.world.ctx))
	}
}

// isIdle reports whether a tick would only load the book: the node does not lead, and has long published its news. Such ticks are left out.
func (n *node) isIdle() bool {
	return n != n.world.cluster.leader() && time.Since(n.lastUsed) > 20*time.Second && len(n.unpublished)+len(n.soldAlone) == 0
}

// loadBook loads the changes of other nodes, which [ledger.Ledger.Run] would have done at once.
func (n *node) loadBook() {
	if n.controls != nil && n.hasOldBook {
		n.hasOldBook = false
		must(n.controls.Accounts.Ledger().Status(n.world.ctx, theCredential, false))
	}
}

func (n *node) book() *book.Book { return n.controls.Accounts.Ledger().Book(theCredential) }

func (n *node) use() {
	n.loadBook()
	n.lastUsed = time.Now()
}

func (n *node) isSeparated() bool { return !n.separated.IsZero() }

func (n *node) catchUp() {
	for log := n.world.cluster.log; !n.isSeparated() && n.store.Applied() < uint64(len(log)); {
		must(n.store.Apply(n.store.Applied()+1, log[n.store.Applied():][:1]))
	}
}

// Propose implements [kv.Log].
func (n *node) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if err := n.Barrier(ctx); err != nil {
		return nil, err
	}
	c := n.world.cluster
	fault := c.nextFault
	c.nextFault, c.hadFault = keystoretest.None, c.hadFault || fault != keystoretest.None
	if fault == keystoretest.NotDone {
		n.world.truth.lostWrite = time.Now()
		return nil, keystoretest.ErrNotDone
	}
	c.log = append(c.log, slices.Clone(entry))
	results := must(c.store.Apply(uint64(len(c.log)), c.log[len(c.log)-1:]))
	for _, each := range c.nodes {
		each.catchUp()
		each.hasOldBook = each.hasOldBook || each != n || fault != keystoretest.None
	}
	if fault == keystoretest.DoneButFailed {
		return nil, keystoretest.ErrUnknown
	}
	return results[0], nil
}

// Barrier implements [kv.Log]. With the methods below, it implements [outage.Cluster].
func (n *node) Barrier(context.Context) error {
	if n.isSeparated() {
		return access.ErrStale
	}
	return nil
}

func (n *node) SinceContact() time.Duration { return n.Staleness() }

func (n *node) Staleness() time.Duration {
	if n.isSeparated() {
		return patience + time.Since(n.separated)
	}
	return 0
}

func (n *node) Members(context.Context) (members []raft.Member, err error) {
	for _, each := range n.world.cluster.nodes {
		members = append(members, raft.Member{ID: each.name})
	}
	return members, nil
}

func (n *node) Descriptions(context.Context) map[string][]byte {
	answers := map[string][]byte{}
	for _, each := range n.world.cluster.nodes {
		if each.controls != nil && !each.isSeparated() {
			answers[each.name] = must(json.Marshal(upgrade.Description{Applied: each.store.Applied(), HasSales: each.hasLocalSales()}))
		}
	}
	return answers
}

func (n *node) hasLocalSales() bool { return n.world.cluster.hasOwnStores && outage.HasSales(n.dir) }

func newCluster(w *world, h history, dir string) *cluster {
	c := &cluster{hasOwnStores: slices.ContainsFunc(h.steps, func(s step) bool { return s.verb == "separate" })}
	c.hasOwnStores = c.hasOwnStores || h.setup.ending().name == withoutQuorum
	if !c.hasOwnStores {
		dir = filepath.Join(dir, "missing")
	}
	for i := range 1 + h.setup.Peers {
		name := fmt.Sprint("node-", i)
		c.nodes = append(c.nodes, &node{world: w, name: name, dir: filepath.Join(dir, name)})
	}
	return c
}

func (w *world) node(s step) *node { return w.cluster.nodes[s.Node%len(w.cluster.nodes)] }

// crash kills a node's process, and starts a new one after the time For.
func (w *world) crash(s step) {
	n := w.node(s)
	if n.controls == nil {
		return
	}
	w.reach("fault: crash")
	w.cluster.useAll()
	w.disturb(s.For)
	w.forget(n)
	w.truth.doubtAllowances()
	n.controls = nil
	w.after(s.For, func() {
		if n.controls == nil {
			n.start()
		}
	})
}

// separate cuts a node off from the cluster for the time For.
func (w *world) separate(s step) {
	n := w.node(s)
	if n.isSeparated() {
		return
	}
	w.reach("fault: partition")
	w.cluster.useAll()
	w.disturb(s.For)
	if n.separated = time.Now(); !n.hasLocalSales() { // it has passed them on, also if a write of that tick has failed
		n.soldAlone = nil
	}
	for _, o := range n.unpublished {
		w.truth.doubtOrder(lostNode, o)
	}
	w.truth.doubtAllowances()
	w.after(s.For, n.rejoin)
}

func (n *node) rejoin() {
	n.separated, n.lastUsed, n.hasOldBook = time.Time{}, time.Now(), true
	n.catchUp()
	n.loadRules()
}

// refuse makes the next change of the store fail. With the type "done", the change is made nevertheless.
func (w *world) refuse(s step) {
	w.reach("fault: failed write")
	w.disturb(0)
	w.cluster.nextFault = keystoretest.NotDone
	if s.Type == "done" {
		w.cluster.nextFault = keystoretest.DoneButFailed
	}
}

func (w *world) backUp(step) {
	if !w.truth.isRestored && w.cluster.leader() != nil {
		w.cluster.backup = w.cluster.store.CloneInMemory()
		w.truth.noteBackup()
	}
}

// restore replaces the cluster by one from the backup. A history does that only once.
func (w *world) restore(step) {
	backup := w.cluster.backup
	if backup == nil {
		return
	}
	w.reach("fault: restore")
	w.disturb(0)
	for _, n := range w.cluster.nodes {
		w.forget(n)
	}
	w.cluster.backup, w.cluster.nextFault = nil, keystoretest.None
	w.cluster.begin(backup)
	n := w.cluster.leader()
	check(n.db.Update(w.ctx, func(tx *kv.Tx) error { return ledger.NoteRestore(tx, time.Now()) }))
	n.hasOldBook = true
	w.truth.noteRestore()
	w.limit, w.promised = must(n.controls.Limits.Get(w.ctx, theCredential, w.limit.Identity)), w.atRisk(n)
	for _, text := range w.haltReasons() { // they were checked before the backup
		w.heard[text] = true
	}
	w.truth.wasSelling = w.isSelling()
}
