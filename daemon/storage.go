package daemon

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/erasure"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/internal/durable"
	"warder/internal/format0"
	"warder/keystore/kv"
)

// The folders in the data directory.
const (
	stateFolder   = "state"
	raftFolder    = "raft"
	auditFolder   = "audit"
	restoreFolder = "restore"
)

// storage contains a member's data on disk: the replicated state, the Raft log and the audit log.
type storage struct {
	*environment
	identity *identityFile
	audit    *audit.Log
	store    *kv.Store
	raft     *cluster.Node
	eraser   *erasure.Eraser

	stateConfig kv.StoreConfig // only what a start on a full disk changes
}

// stateMachine adapts kv.Store to the state machine interface of package cluster.
type stateMachine struct{ *kv.Store }

// Snapshot converts the result to the interface that the cluster package declares.
func (m stateMachine) Snapshot() (cluster.Snapshot, error) { return m.Store.Snapshot() }

// open opens the audit log, the state and the Raft log. If the state is damaged, open moves it away and rebuilds it from this
// node's Raft log. If the Raft log is damaged, open moves both away, and the other members send them again. A node without other
// members cannot be rebuilt: open returns an error. After an error, the caller must call close.
//
// config has the settings of the Raft node that come from the member. open adds those from the configuration and from node.json.
func (s *storage) open(config cluster.Config) (err error) {
	if s.audit, err = s.openAudit(*s.identity.saved.Load()); err != nil {
		return err
	}
	s.store, err = s.openState()
	if errors.Is(err, kv.ErrDamaged) {
		if err = s.quarantineFolder(stateFolder, err); err == nil {
			s.store, err = s.openState()
		}
	}
	if err == nil {
		err = s.erase()
	}
	if err != nil {
		return fmt.Errorf("open the state: %w", err)
	}
	s.raft, err = s.openRaft(config)
	if errors.Is(err, cluster.ErrDamaged) {
		if len(s.identity.saved.Load().Peers) == 0 {
			return fmt.Errorf("%w; this node is the only member, so nothing can rebuild it: restore its data directory from a backup", err)
		}
		if err = s.quarantineRaftAndState(err); err == nil {
			config.Bootstrap = false
			s.raft, err = s.openRaft(config)
		}
	}
	if err != nil {
		return fmt.Errorf("open the Raft log: %w", err)
	}
	return nil
}

func (e *environment) openAudit(saved seal.NodeIdentity) (*audit.Log, error) {
	mode, err := audit.ParseMode(e.cfg.Audit.Mode)
	if err != nil {
		return nil, err
	}
	if len(saved.AuditSeed) != ed25519.SeedSize {
		return nil, errors.New("the audit log's signing key in node.json has the wrong size")
	}
	return audit.Open(audit.Config{
		Dir: e.dataPath(auditFolder), Node: saved.Node, Key: ed25519.NewKeyFromSeed(saved.AuditSeed), Inputs: access.AuditAttributeKinds(), Mode: mode,
		Clock: e.program.Clock, Statfs: e.program.Statfs, Logger: e.logger,
	})
}

func (s *storage) openState() (*kv.Store, error) {
	config := s.stateConfig
	config.Dir, config.Logger, config.ConvertBatch = s.dataPath(stateFolder), s.logger, format0.Batch
	config.NoCompaction = s.program.NoCompaction
	if config.Free == nil {
		config.Free = s.freeBytes
	}
	return kv.OpenStore(config)
}

func (s *storage) openRaft(config cluster.Config) (*cluster.Node, error) {
	peers, err := listener.ListenTCP(s.program.Network, s.cfg.Cluster.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for other nodes on %s: %w", s.cfg.Cluster.Listen, err)
	}
	config.ID, config.Advertise, config.NonVoting = s.cfg.Node, s.cfg.Cluster.Advertise, s.cfg.Cluster.NonVoting
	config.Dir, config.Machine, config.Listener = s.dataPath(raftFolder), stateMachine{s.store}, peers
	config.Dial = s.program.Network.DialFunc
	config.Moved = func(node string) string { return s.settings().Cluster.MovedTo(node) }
	config.Clock, config.Logger = s.program.Clock, s.logger
	config.Timing = s.program.ClusterTiming
	config.Timing.ClockSkew = cmp.Or(s.program.MemberClockSkew, s.cfg.ClockSkew)
	config.Timing.RoundTrip, config.Timing.SnapshotEntries = s.cfg.Cluster.RoundTrip, uint64(s.cfg.Cluster.SnapshotEntries)
	config.TLS.Certificate, config.TLS.Roots, config.TLS.Pinned = s.identity.certificate.Load, s.identity.roots.Load, s.identity.isPinned
	return cluster.Open(config)
}

// quarantineRaftAndState moves the Raft log and the state away and creates an empty state. The state must go too, because it may be ahead of
// the new log. The other members do not count this node's vote until it has caught up.
func (s *storage) quarantineRaftAndState(damage error) error {
	if err := s.store.Close(); err != nil {
		s.logger.Warn("cannot close the damaged state", "error", err)
	}
	s.store = nil
	for _, folder := range []string{raftFolder, stateFolder} {
		if err := s.quarantineFolder(folder, damage); err != nil {
			return err
		}
	}
	var err error
	s.store, err = s.openState()
	return err
}

// quarantineFolder renames a damaged folder, so that somebody can examine it.
func (s *storage) quarantineFolder(folder string, damage error) error {
	aside := fmt.Sprintf("%s.damaged-%s", s.dataPath(folder), time.Now().UTC().Format("20060102T150405.000000000"))
	s.logger.Error("storage is damaged: it is set aside and rebuilt", "damage", damage, "moved_to", aside)
	if err := durable.Rename(s.dataPath(folder), aside); err != nil {
		return fmt.Errorf("%w; moving the damaged folder away failed: %w", damage, err)
	}
	return nil
}

// closeFiles closes the state and the audit log. Close the Raft log first. The fields keep their values, because other nodes
// and the local socket may still call the member.
func (s *storage) closeFiles() error {
	var errs []error
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	if s.audit != nil {
		errs = append(errs, s.audit.Close())
	}
	return errors.Join(errs...)
}
