package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
)

// SeedConfig configures [Seed]. All fields are required, and mean the same as in [Config].
type SeedConfig struct {
	Dir       string
	ID        string
	Advertise string
	Machine   Machine
}

// Seed creates a new cluster in an empty directory, with this node as the only voter. The cluster starts from the state machine's current
// state.
// [Open] then starts the node without Config.Bootstrap, and the log continues after the machine's last index.
// An interrupted Seed can be repeated.
func Seed(cfg SeedConfig) error {
	if err := (Config{Dir: cfg.Dir, ID: cfg.ID, Advertise: cfg.Advertise, Machine: cfg.Machine}).validate(); err != nil {
		return err
	}
	store, err := logstore.Open(logstore.Config{Dir: cfg.Dir})
	if err == nil {
		err = errors.Join(seedStore(store, cfg), store.Close())
	}
	if err != nil {
		return fmt.Errorf("create a cluster in %s: %w", cfg.Dir, err)
	}
	return nil
}

// seedStore saves the snapshot last, because the store counts as empty until then.
func seedStore(store *logstore.Store, cfg SeedConfig) error {
	empty, err := store.IsEmpty()
	if err != nil {
		return err
	}
	if !empty {
		return errors.New("the directory already contains a log or a snapshot")
	}
	snapshot, err := cfg.Machine.Snapshot()
	if err != nil {
		return fmt.Errorf("create a snapshot: %w", err)
	}
	defer snapshot.Close()
	if snapshot.Index() == 0 {
		return errors.New("the state is empty")
	}
	if _, err := openEligibility(cfg.Dir, true, true); err != nil {
		return err
	}
	term := nextGeneration(0)
	if err := store.Stable.SetUint64([]byte(currentTermKey), term); err != nil {
		return err
	}
	sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, snapshot.Index(), term, onlyVoter(cfg.ID, cfg.Advertise), snapshot.Index(), nil)
	if err != nil {
		return err
	}
	return fsmSnapshot{snapshot, noObserver{}.SnapshotSaved}.Persist(sink)
}

// currentTermKey is the key under which hashicorp/raft stores its term.
const currentTermKey = "CurrentTerm"

// onlyVoter returns the configuration of a cluster with one member.
func onlyVoter(id, hostPort string) raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(id), Address: raftAddress(id, hostPort)}}}
}
