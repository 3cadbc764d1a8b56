// Package deadman keeps the cancel-all timers of brokers armed while bots are connected. When the last bot of a credential is gone, the
// timers end, and the broker cancels the open orders.
//
// Each node writes into a replicated record when it has last seen a bot. Only the leader sets timers: brokers allow few such requests, and
// some need increasing nonces. It renews a timer only after a new sign of life. With the timeout T:
//
//	a node writes a sign of life   at most every T/6
//	the leader renews a timer      at most every T/3
//
// So the broker cancels between T and 1.5 T after the last sign of life, and a new leader has about T/2 to take over. A new leader does not
// know which signs were answered. It renews once if the last one is younger than T.
//
// The record also lists the timers that may be armed. A timer enters the list before its first request, so every later leader can disarm it.
// A node without quorum cannot change the list, so it renews only these timers.
package deadman

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/timing"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// Switch is what an operator has set for a credential. The zero value means that there is no switch.
type Switch struct {
	Timeout time.Duration
	// Markets and Symbols are those of the trading limit. They select the timers.
	Markets []trade.MarketKind
	Symbols []string
	// IsWithoutQuorum means that this node renews the timers by itself, for the bots that it sees.
	IsWithoutQuorum bool
}

// Renewals is how often the leader renews a timer within its timeout.
const Renewals = 3

// Config configures a Keeper. Every field is required.
type Config struct {
	DB *kv.DB
	// Switches returns the switches that are in force. After an error, the node does nothing, so the timers end.
	Switches func(context.Context) (map[credential.Handle]Switch, error)
	// Connected returns the credentials with which bots have open connections to this node.
	Connected func() []credential.Handle
	Profile   func(context.Context, credential.Handle) (*broker.Profile, error)
	// OpenAccount returns a client that can set a credential's timers.
	OpenAccount func(context.Context, credential.Handle) (account.Client, error)
	IsLeader    func() bool
	Clock       func() time.Time
	Logger      *slog.Logger
}

// Keeper is one node's part of the dead-man switches. It is safe for concurrent use.
type Keeper struct {
	cfg  Config
	mu   sync.Mutex
	seen map[credential.Handle]time.Time // the signs of life since the last tick; guarded by mu

	noRecords wait.Rest // only Run uses it
}

// New returns a keeper. Call [Keeper.Run].
func New(cfg Config) *Keeper { return &Keeper{cfg: cfg, seen: map[credential.Handle]time.Time{}} }

// NoteBot notes a sign of life of a bot that uses the credential.
func (k *Keeper) NoteBot(of credential.Handle) {
	now := k.cfg.Clock()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seen[of] = now
}

func (k *Keeper) takeSigns() map[credential.Handle]time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	seen := maps.Clone(k.seen)
	clear(k.seen)
	return seen
}

// watch is a node's state for one credential. Each credential has its own goroutine, so that a slow broker delays no other.
type watch struct {
	seen   time.Time   // the last sign of life on this node; only Run uses it
	isBusy atomic.Bool // a goroutine uses the fields below

	published time.Time // the last sign of life that this node has written
	wroteAt   time.Time
	attempts  map[accountspec.Timer]attempt
}

// Run publishes this node's signs of life, and sets the timers while the node leads. It returns ctx's error.
func (k *Keeper) Run(ctx context.Context) error {
	var steps sync.WaitGroup
	defer steps.Wait()
	watches := map[credential.Handle]*watch{}
	changes := k.cfg.DB.Watch(kv.K(prefix))
	defer changes.Close()
	for pause := timing.SwitchTick; ; {
		if err := wait.Sleep(ctx, wait.UntilTick(pause)); err != nil {
			return err
		}
		switches, err := k.switches(ctx, changes)
		if err != nil {
			continue // the node is sealed or behind, which it reports elsewhere
		}
		pause = timing.Tick // without a switch, no timer can run out
		if len(switches) > 0 {
			pause = timing.SwitchTick
			for _, of := range k.cfg.Connected() {
				k.NoteBot(of)
			}
		}
		signs := k.takeSigns()
		maps.DeleteFunc(watches, func(of credential.Handle, w *watch) bool {
			_, isWatched := switches[of]
			return !isWatched && !w.isBusy.Load()
		})
		for of, s := range switches {
			if watches[of] == nil {
				watches[of] = &watch{attempts: map[accountspec.Timer]attempt{}}
			}
			w := watches[of]
			if at, isSeen := signs[of]; isSeen {
				w.seen = at
			}
			if seen := w.seen; w.isBusy.CompareAndSwap(false, true) {
				steps.Go(func() {
					defer w.isBusy.Store(false)
					k.step(ctx, of, s, w, seen)
				})
			}
		}
	}
}

// switches returns the switches in force. On the leader, it adds a zero value for each removed switch that still has a record.
func (k *Keeper) switches(ctx context.Context, changes *kv.Watcher) (map[credential.Handle]Switch, error) {
	switches, err := k.cfg.Switches(ctx)
	if err != nil || !k.cfg.IsLeader() {
		return switches, err
	}
	var records []record
	k.noRecords.Do(changes.ChangeCount(), func() bool {
		records, err = k.records(ctx)
		return err == nil && len(records) == 0
	})
	all := make(map[credential.Handle]Switch, len(records))
	for _, r := range records {
		all[r.Credential] = Switch{}
	}
	maps.Copy(all, switches)
	return all, err
}

func (k *Keeper) step(ctx context.Context, of credential.Handle, s Switch, w *watch, seen time.Time) {
	if s.IsWithoutQuorum {
		k.renewAlone(ctx, of, s, w, seen)
		return
	}
	err := k.publish(ctx, of, s, w, seen)
	if err == nil && k.cfg.IsLeader() {
		err = k.setTimers(ctx, of, s, w)
	}
	if err != nil && ctx.Err() == nil {
		k.cfg.Logger.DebugContext(ctx, "cannot update the record of a dead-man switch", "credential", of, "error", err) // the next tick tries again
	}
}

// publish writes a sign of life that the record lacks, unless this node has just written one.
func (k *Keeper) publish(ctx context.Context, of credential.Handle, s Switch, w *watch, seen time.Time) error {
	now := k.cfg.Clock()
	if s.Timeout == 0 || seen.Equal(w.published) || now.Sub(w.wroteAt) < s.Timeout/Renewals/2 {
		return nil
	}
	err := k.update(ctx, of, func(r *record) {
		if seen.After(r.Seen) {
			r.Seen = seen
		}
	})
	if err == nil {
		w.published, w.wroteAt = seen, now
	}
	return err
}
