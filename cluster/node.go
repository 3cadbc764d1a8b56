package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"warder/cluster/logstore"
	"warder/cluster/transport"
)

// Node is one member of a cluster. Its methods are safe for concurrent use.
type Node struct {
	leadership leadership

	id       string
	cfg      Config
	logger   *slog.Logger
	observer Observer

	store       *logstore.Store
	retention   *retention
	eligibility *eligibility
	fsm         *fsm
	network     transport.Network
	streams     *raftStreams
	transport   *raftTransport
	raft        *raft.Raft
	peers       *peerClient
	raftRunning atomic.Bool // while it is true, guardedLog and guardedStable keep Raft from panicking

	proposals       *proposalBatcher
	localReads      *readBatcher              // reads on this node; their read index comes from the leader
	leaderReads     *readBatcher              // reads on all nodes while this node is the leader
	leaderReadyTerm atomic.Uint64             // the term in which this node can confirm reads as the leader
	deliveredCommit atomic.Uint64             // the highest index passed to advanceCommitIndex
	freshAt         atomic.Pointer[time.Time] // see Staleness; nil means never
	storedContact   time.Time                 // see contactFile; zero means none
	clock           *clockMonitor
	duplicateCheck  *duplicateNodeDetector

	queryPeers     *peerClient         // separate streams for Query
	runningQueries *semaphore.Weighted // limits the calls of Config.HandleQuery

	tasks     sync.WaitGroup // counts the goroutines that Run has started
	raftCalls sync.WaitGroup // counts the callers that wait for a Raft future
	accepting sync.WaitGroup // counts the goroutine of acceptStreams
	serving   sync.WaitGroup // counts the goroutines that serve streams with requests
	stopping  chan struct{}  // closed when the node stops
	removing  chan struct{}  // holds one value while this node, as the leader, removes a member

	mu            sync.Mutex    // guards all below
	leaderChanged chan struct{} // closed and replaced when the leader changes
	failure       error         // the first failure, which Run returns
	failed        chan struct{} // closed when failure is set
	started       bool          // Run or Close was called
	closed        bool
	removed       map[string]bool // IDs of former members
	lastMembers   map[string]bool
}

// Open reads and checks all files in the node's directory, and starts to communicate with the other members. An error that wraps
// ErrDamaged names the damaged file. The caller must then call Run or Close. If Open fails, it closes cfg.Listener and
// cfg.Network.
func Open(cfg Config) (*Node, error) {
	cfg, err := cfg.prepare()
	if err != nil {
		return nil, errors.Join(err, cfg.closeNetwork())
	}
	n := &Node{id: cfg.ID, cfg: cfg, logger: cfg.Logger, observer: cfg.Observer, network: cfg.Network,
		stopping: make(chan struct{}), removing: make(chan struct{}, 1), leaderChanged: make(chan struct{}), failed: make(chan struct{}),
		removed: map[string]bool{}, lastMembers: map[string]bool{}, clock: newClockMonitor(cfg.Clock, cfg.Timing.ClockSkew, readStoredTime(cfg.Dir)),
		duplicateCheck: newDuplicateNodeDetector()}
	if n.network == nil {
		if n.network, err = transport.New(cfg.Listener, cfg.Dial, cfg.TLS, cfg.Logger); err != nil {
			return nil, errors.Join(err, cfg.Listener.Close())
		}
	}
	n.network = &movingNetwork{Network: n.network, self: n.id, moved: cfg.Moved}
	if err := n.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("open node %s: %w", n.id, err), n.network.Close())
	}
	return n, nil
}

func (n *Node) open() (err error) {
	n.store, err = logstore.Open(logstore.Config{Dir: n.cfg.Dir, SegmentBytes: n.cfg.Timing.SegmentBytes, OnFailure: n.fail})
	if err != nil {
		return err
	}
	n.storedContact = readStoredContact(n.cfg.Dir, n.cfg.Machine.Applied())
	n.retention = &retention{store: n.store, maxBytes: n.cfg.Timing.RetainedBytes, lagging: map[string]uint64{}}
	if err := n.openRaft(); err != nil {
		return errors.Join(err, n.store.Close())
	}
	n.peers = newPeerClient(n.network, n.addressOf)
	n.queryPeers, n.runningQueries = newPeerClient(n.network, n.addressOf), semaphore.NewWeighted(maxRunningQueries)
	n.proposals = &proposalBatcher{observer: n.observer, apply: n.apply}
	n.localReads = &readBatcher{run: n.requestReadIndex}
	n.leaderReads = &readBatcher{run: n.confirmReadIndex}
	if servers := n.servers(); len(servers) == 1 && string(servers[0].ID) == n.id {
		n.readMemberClocks(context.Background()) // sends no request; the only member can lead before Run reads the clocks
	}
	n.accepting.Go(n.acceptStreams)
	return nil
}

func (n *Node) openRaft() error {
	if err := n.store.CheckCoversIndex(n.cfg.Machine.Applied()); err != nil {
		return err
	}
	empty, err := n.store.IsEmpty()
	if err != nil {
		return err
	}
	if n.eligibility, err = openEligibility(n.cfg.Dir, empty, n.cfg.Bootstrap); err != nil {
		return err
	}
	if n.cfg.ContinueAlone {
		if err := n.becomeOnlyVoter(); err != nil {
			return fmt.Errorf("continue without the other members: %w", err)
		}
	}
	local := raftAddress(n.id, n.cfg.Advertise)
	conf := n.cfg.raftConfig()
	if n.eligibility.ineligible.Load() {
		conf.ElectionTimeout = ineligibleElectionTimeout
	}
	n.streams = newRaftStreams(n.network, local)
	n.transport = n.newRaftTransport(conf.Logger)
	if empty && n.cfg.Bootstrap {
		err = n.store.Bootstrap(conf, raft.Server{ID: raft.ServerID(n.id), Address: local}, n.transport)
	}
	if err == nil {
		err = n.startRaft(conf)
	}
	if err != nil {
		return errors.Join(err, n.transport.Close())
	}
	return nil
}

// startRaft starts hashicorp/raft. If the library panics on an entry that it cannot read or decode, startRaft returns ErrDamaged.
func (n *Node) startRaft(conf *raft.Config) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("cannot read the log in %s: %v: %w", n.cfg.Dir, reason, ErrDamaged)
		}
	}()
	n.fsm = newFSM(n.cfg.Machine, n.fail)
	n.fsm.onSnapshot = n.observer.SnapshotSaved
	log := guardedLog{n.store.Log, &n.raftRunning, n.retention, &n.transport.snapshotEnd}
	stable := guardedStable{n.store.Stable, &n.raftRunning, &n.eligibility.ineligible, n.fail}
	n.raft, err = raft.NewRaft(conf, n.fsm, log, stable, n.store.Snapshots, n.transport)
	n.raftRunning.Store(true)
	n.transport.members.Store(n.raft)
	if err != nil {
		return errors.Join(err, n.firstFailure())
	}
	return nil
}

// fail stops the node. Run returns the first error that was passed to fail.
func (n *Node) fail(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failure == nil {
		n.failure = err
		close(n.failed)
	}
}

func (n *Node) firstFailure() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failure
}

// Err returns an error that wraps ErrClosed if the node has failed or stopped. It then stores no further change.
func (n *Node) Err() error { return n.stopReason() }

// stopReason returns an error that wraps ErrClosed if the node has stopped or is stopping.
func (n *Node) stopReason() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failure != nil {
		return errors.Join(ErrClosed, n.failure)
	}
	if n.closed {
		return ErrClosed
	}
	return nil
}

// leaderChange returns a channel that is closed when the leader changes, or when a new leader is ready.
func (n *Node) leaderChange() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leaderChanged
}

func (n *Node) notifyLeaderChange() {
	n.mu.Lock()
	defer n.mu.Unlock()
	close(n.leaderChanged)
	n.leaderChanged = make(chan struct{})
}

func (n *Node) isRemoved(id string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.removed[id]
}
