package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
)

// Erase removes the log entries up to index, and all earlier snapshots, from the files in a stopped node's directory. The machine must have
// applied index. The later entries stay for [Node.Changes]; a member that lacks earlier ones gets a snapshot.
// An error or a crash loses nothing, and Erase can be repeated.
func Erase(dir string, machine Machine, index uint64) error {
	store, err := logstore.Open(logstore.Config{Dir: dir})
	if err != nil {
		return err
	}
	if err := ensureSnapshot(store, machine, index); err != nil {
		return errors.Join(err, store.Close())
	}
	return store.EraseAndClose(index)
}

// ensureSnapshot saves a snapshot of the machine, unless the newest one includes index.
func ensureSnapshot(store *logstore.Store, machine Machine, index uint64) error {
	saved, err := store.Snapshots.List()
	if err != nil {
		return err
	}
	var meta raft.SnapshotMeta
	if len(saved) > 0 {
		meta = *saved[0]
	}
	if meta.Index >= index {
		return nil
	}
	snapshot, err := machine.Snapshot()
	if err != nil {
		return fmt.Errorf("create a snapshot: %w", err)
	}
	defer snapshot.Close()
	if snapshot.Index() < index {
		return fmt.Errorf("the node has not applied log entry %d yet", index)
	}
	for meta.Index < snapshot.Index() { // finds the term and the members at the snapshot's end
		var entry raft.Log
		if err := store.Log.GetLog(meta.Index+1, &entry); err != nil {
			return fmt.Errorf("read log entry %d: %w", meta.Index+1, err)
		}
		meta.Index, meta.Term = entry.Index, entry.Term
		if entry.Type == raft.LogConfiguration {
			meta.Configuration, meta.ConfigurationIndex = raft.DecodeConfiguration(entry.Data), entry.Index
		}
	}
	sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		return err
	}
	return fsmSnapshot{snapshot, noObserver{}.SnapshotSaved}.Persist(sink)
}
