package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"warder/cluster/transport"
)

const (
	// MaxEntry is the maximum size of a proposed entry in bytes.
	MaxEntry = 5 << 20

	maxGroupBytes     = 1 << 20  // size of the proposals in one Raft entry; a single larger proposal is allowed
	maxGroupEntries   = 1024     // number of proposals in one Raft entry
	maxGroupsInFlight = 2        // number of Raft entries that are not committed yet
	maxQueueBytes     = 64 << 20 // size of the proposals that wait for the next Raft entry
	maxQueueEntries   = 64 << 10 // number of proposals that wait for the next Raft entry
)

// Machine is the replicated state machine. The node calls Apply, Snapshot and Restore from one goroutine. Other goroutines may
// call Applied, StateHash and Snapshot.WriteTo at the same time.
type Machine interface {
	// Apply applies the entries of one log index in order, and returns one result for each. Indexes only increase, and are above
	// Applied. The results and the new state must depend only on the entries and the old state. If Apply returns an error, the
	// node stops: a write has failed.
	Apply(index uint64, entries [][]byte) (results [][]byte, err error)
	// Applied returns the index of the last log entry whose changes are on disk, or 0.
	Applied() uint64
	// StateHash returns a hash of the whole state, and the last index that it includes.
	StateHash() (index uint64, hash [32]byte)
	// Snapshot returns the current state.
	Snapshot() (Snapshot, error)
	// Restore replaces the state with that of a snapshot, unless the machine already includes the snapshot.
	Restore(r io.Reader) error
}

// Snapshot is a state of a Machine that later calls of Apply do not change.
type Snapshot interface {
	WriteTo(w io.Writer) (int64, error) // may run at the same time as Apply
	Index() uint64                      // the last log index that the snapshot includes
	Close() error
}

// TLS configures the authentication between members.
type TLS = transport.TLS

// Config configures a node. ID, Dir, Advertise, Machine, Listener and TLS are required.
type Config struct {
	ID        string // a-z, 0-9 and single dashes inside, 1 to 63 bytes; the node's certificate must contain it
	Dir       string // directory of the log, the vote and the snapshots; created if it does not exist
	Advertise string // host:port at which the other members reach Listener
	Machine   Machine

	Listener net.Listener       // Open takes ownership of it
	Dial     transport.DialFunc // if set, it opens the connections to other members instead of a net.Dialer
	TLS      TLS
	// Network is for tests. If it is set, Listener and TLS are not needed.
	Network transport.Network

	// Bootstrap creates a new cluster with this node as its only member, if Dir is empty. Set it only for the first start of the
	// first node. A node that lost its Dir would otherwise create a second cluster.
	Bootstrap bool

	// ContinueAlone removes all other members without asking them, and commits this node's whole log. Entries that only the others have
	// are lost. Set it only after [Node.ConfirmLostQuorum], and only until the node has become the leader.
	ContinueAlone bool

	// NonVoting means that the node never becomes a voter. It has all data and serves requests, but never counts toward a majority. A node
	// that is a voter already stays one.
	NonVoting bool

	// Moved returns the host:port to which an operator has moved a member, or "". The node tries it besides the address in the member list. If
	// it returns Advertise for this node, the node replaces its own address in the list. It may be nil.
	Moved func(id string) string
	// Clock is the wall clock, which the node compares with those of the other members. The default is time.Now. Raft does not
	// use it.
	Clock func() time.Time

	// HandleQuery responds to [Node.Query]. Several calls can run at the same time, and must return when ctx ends. It may be nil.
	HandleQuery func(ctx context.Context, request []byte) ([]byte, error)
	// Describe returns what the node publishes about itself, see [Node.Descriptions]. It must not block. It may be nil.
	Describe func() []byte
	// IsFit reports whether a member with this description can do the leader's work, see [Node.HandOver]. By default, every member can.
	IsFit func(description []byte) bool

	Timing   Timing
	Logger   *slog.Logger // default: discard
	Observer Observer     // may be nil
}

// Timing contains the settings that depend on the network and the load. Zero values mean the defaults.
type Timing struct {
	// RoundTrip is the longest expected time between a request to another member and the response. The default is 30 ms. With it, a
	// cluster has a new leader 0.7 s after the old one was killed.
	RoundTrip time.Duration
	// CommitDelay is the longest time until an idle leader informs its followers of a commit. The default is 20 ms.
	CommitDelay time.Duration
	// ClockSkew is the largest allowed difference to the clocks of a majority, see [Node.CheckClock]. The default is 30 s.
	ClockSkew time.Duration
	// A node saves a snapshot when its log has grown by SnapshotBytes or SnapshotEntries. The defaults are 64 MiB and 8192.
	// A quarter of the last snapshot's size replaces SnapshotBytes if it is larger.
	SnapshotBytes   uint64
	SnapshotEntries uint64
	// TrailingEntries is the number of entries that stay in the log after a snapshot. A follower that lacks older entries needs the
	// whole snapshot. The default is an eighth of SnapshotEntries.
	TrailingEntries uint64
	// RetainedBytes is the size of the log up to which [Node.RetainAfter] has an effect. The default is 512 MiB.
	RetainedBytes uint64
	// SegmentBytes is the size of the log's files, which the node allocates in advance. The default is 16 MiB.
	SegmentBytes int
	// FreshnessInterval is the time between two checks that a node has all acknowledged changes. The default is 200 ms.
	FreshnessInterval time.Duration
	// ReconcileInterval is how often the leader checks the state of the members. The default is 250 ms.
	ReconcileInterval time.Duration
}

const (
	// stallTimeout is the time after which a node whose disk or state machine hangs stops sending Raft messages, so that the others elect a new leader.
	stallTimeout = 3 * time.Second
	// ineligibleElectionTimeout is the time between two elections that an ineligible node starts. It cannot win them, but each one
	// increases its term, and a higher term than the leader's forces the others to elect a new leader.
	ineligibleElectionTimeout = time.Hour
)

// electionTimeout returns the time without contact after which a follower starts an election and a leader steps down.
func (t Timing) electionTimeout() time.Duration { return 11 * t.RoundTrip }

// LongestElectionDelay returns how long a node without a leader waits at most until it starts an election.
func (t Timing) LongestElectionDelay() time.Duration { return 2 * t.electionTimeout() }

// leaderWaitTimeout returns the time for which Propose and Barrier wait for a leader.
func (t Timing) leaderWaitTimeout() time.Duration {
	return max(3*time.Second, 30*t.RoundTrip)
}

// Observer receives a node's events, for metrics and alerts. Its methods must return immediately.
type Observer interface {
	// GroupProposed reports a new Raft entry, with the number of proposals in it.
	GroupProposed(entries, bytes int)
	// GroupApplied reports that a Raft entry was applied, and the time since it was proposed.
	GroupApplied(took time.Duration)
	// LeaderChanged reports the ID of the new leader, or "" if there is none.
	LeaderChanged(id string)
	// Diverged reports members whose state differs from that of the others. On these members, Run returns ErrDiverged.
	Diverged(index uint64, members []string)
	SnapshotSaved(bytes int64, took time.Duration)
}

func (t Timing) withDefaults() Timing {
	t.RoundTrip = cmp.Or(t.RoundTrip, 30*time.Millisecond)
	t.CommitDelay = cmp.Or(t.CommitDelay, 20*time.Millisecond)
	t.ClockSkew = cmp.Or(t.ClockSkew, 30*time.Second)
	t.FreshnessInterval = cmp.Or(t.FreshnessInterval, 200*time.Millisecond)
	t.ReconcileInterval = cmp.Or(t.ReconcileInterval, 250*time.Millisecond)
	t.SnapshotBytes = cmp.Or(t.SnapshotBytes, 64<<20)
	t.SnapshotEntries = cmp.Or(t.SnapshotEntries, 8192)
	t.TrailingEntries = cmp.Or(t.TrailingEntries, t.SnapshotEntries/8, 1)
	t.RetainedBytes = cmp.Or(t.RetainedBytes, 512<<20)
	return t
}

// prepare sets defaults and returns an error for an invalid configuration.
func (c Config) prepare() (Config, error) {
	c.Timing = c.Timing.withDefaults()
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.Clock == nil {
		c.Clock = time.Now
	}
	c.TLS.Clock = c.Clock
	if c.IsFit == nil {
		c.IsFit = func([]byte) bool { return true }
	}
	if c.Describe == nil {
		c.Describe = func() []byte { return nil }
	}
	if c.Moved == nil {
		c.Moved = func(string) string { return "" }
	}
	if c.Observer == nil {
		c.Observer = noObserver{}
	}
	if err := c.validate(); err != nil {
		return c, err
	}
	if c.Network == nil && c.Listener == nil {
		return c, errors.New("invalid node configuration: Listener is missing")
	}
	return c, nil
}

// validate checks the fields that both Open and Seed need.
func (c Config) validate() error {
	switch {
	case !transport.ValidID(c.ID):
		return fmt.Errorf("invalid node ID %q: use 1 to 63 characters of a-z and 0-9, with single dashes between them", c.ID)
	case c.Dir == "":
		return errors.New("invalid node configuration: Dir is missing")
	case c.Machine == nil:
		return errors.New("invalid node configuration: Machine is missing")
	}
	if _, _, err := net.SplitHostPort(c.Advertise); err != nil {
		return fmt.Errorf("invalid advertised address %q: want host:port: %w", c.Advertise, err)
	}
	return nil
}

// closeNetwork closes Listener and Network, if they are set.
func (c Config) closeNetwork() (err error) {
	if c.Listener != nil {
		err = c.Listener.Close()
	}
	if c.Network != nil {
		err = errors.Join(err, c.Network.Close())
	}
	return err
}

func (c Config) raftConfig() *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(c.ID)
	conf.HeartbeatTimeout = c.Timing.electionTimeout()
	conf.ElectionTimeout = c.Timing.electionTimeout()
	conf.LeaderLeaseTimeout = c.Timing.electionTimeout()
	conf.CommitTimeout = c.Timing.CommitDelay
	conf.SnapshotThreshold = c.Timing.SnapshotEntries
	conf.SnapshotInterval = time.Duration(c.Timing.SnapshotEntries) * 2500 * time.Microsecond // a busy cluster appends 400 entries per second
	conf.TrailingLogs = c.Timing.TrailingEntries
	conf.MaxAppendEntries = 16 // most entries have at most 1 MiB
	conf.ShutdownOnRemove = false
	conf.NoLegacyTelemetry = true
	conf.Logger = newHCLog(c.Logger)
	return conf
}

type noObserver struct{}

func (noObserver) GroupProposed(int, int)             {}
func (noObserver) GroupApplied(time.Duration)         {}
func (noObserver) LeaderChanged(string)               {}
func (noObserver) Diverged(uint64, []string)          {}
func (noObserver) SnapshotSaved(int64, time.Duration) {}
