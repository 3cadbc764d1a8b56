package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
)

// fsm applies Raft's entries to the machine. It records the last applied index itself, because raft.AppliedIndex is ahead of the
// machine.
type fsm struct {
	machine       Machine
	fail          func(error) // stops the node
	samples       stateSamples
	onSnapshot    func(bytes int64, took time.Duration) // called for each saved snapshot
	applyingSince atomic.Pointer[time.Time]             // start of the running Machine.Apply; nil if none is running

	mu             sync.Mutex    // guards all below
	machineIndex   uint64        // last index that the machine has applied
	appliedIndex   uint64        // last processed index; includes Raft's internal entries
	appliedChanged chan struct{} // closed and replaced when appliedIndex changes
	failed         error         // the error that stopped the state machine; no entry is applied afterwards
}

var _ raft.BatchingFSM = (*fsm)(nil)

func newFSM(machine Machine, fail func(error)) *fsm {
	index := machine.Applied()
	return &fsm{machine: machine, fail: fail, machineIndex: index, appliedIndex: index, appliedChanged: make(chan struct{})}
}

// appliedGroup is the result of a Raft entry. The leader receives it from the entry's raft.ApplyFuture.
type appliedGroup struct {
	term    uint64 // the term in which the entry was proposed
	results [][]byte
	err     error
}

func (f *fsm) Apply(entry *raft.Log) any { return f.ApplyBatch([]*raft.Log{entry})[0] }

func (f *fsm) ApplyBatch(entries []*raft.Log) []any {
	out := make([]any, len(entries))
	for i, entry := range entries {
		results, err := f.apply(entry)
		out[i] = appliedGroup{entry.Term, results, err}
	}
	return out
}

// apply applies one Raft entry, unless the entry is already applied or is internal to Raft.
func (f *fsm) apply(entry *raft.Log) ([][]byte, error) {
	f.mu.Lock()
	machineIndex, failed := f.machineIndex, f.failed
	f.mu.Unlock()
	if failed != nil {
		return nil, failed
	}
	if entry.Type != raft.LogCommand || entry.Index <= machineIndex {
		f.advanceIndexes(entry.Index, machineIndex)
		return nil, nil
	}
	results, err := f.applyGroup(entry)
	if err != nil {
		return nil, f.failWith(fmt.Errorf("apply log entry %d: %w", entry.Index, err))
	}
	f.samples.sampleIfDue(f.machine, machineIndex, entry.Index)
	f.advanceIndexes(entry.Index, entry.Index)
	return results, nil
}

// applyGroup passes the proposals in one Raft entry to the state machine, and returns one result for each.
func (f *fsm) applyGroup(entry *raft.Log) ([][]byte, error) {
	group, err := decodeGroup(entry.Data)
	if err != nil || len(group) == 0 {
		return nil, err
	}
	start := time.Now()
	f.applyingSince.Store(&start)
	defer f.applyingSince.Store(nil)
	results, err := f.machine.Apply(entry.Index, group)
	if err == nil && len(results) != len(group) {
		err = fmt.Errorf("the machine returned %d results for %d entries", len(results), len(group))
	}
	return results, err
}

// advanceIndexes records the new indexes, and wakes the callers of awaitApplied.
func (f *fsm) advanceIndexes(appliedIndex, machineIndex uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.machineIndex = max(f.machineIndex, machineIndex)
	if appliedIndex > f.appliedIndex {
		f.appliedIndex = appliedIndex
		close(f.appliedChanged)
		f.appliedChanged = make(chan struct{})
	}
}

// failWith stops the node. All later entries fail with err, because nothing may be applied after a failed write.
func (f *fsm) failWith(err error) error {
	f.mu.Lock()
	f.failed = err
	f.mu.Unlock()
	f.fail(err)
	return err
}

// lastApplied returns the index up to which all entries are applied.
func (f *fsm) lastApplied() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.appliedIndex
}

// awaitApplied waits until all entries up to index are applied.
func (f *fsm) awaitApplied(ctx context.Context, index uint64) error {
	for {
		f.mu.Lock()
		applied, changed, failed := f.appliedIndex, f.appliedChanged, f.failed
		f.mu.Unlock()
		if applied >= index {
			return nil
		}
		if failed != nil {
			return failed
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("waiting until this node has applied log entry %d: %w", index, context.Cause(ctx))
		}
	}
}

func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	snapshot, err := f.machine.Snapshot()
	if err != nil {
		return nil, fmt.Errorf("create a snapshot: %w", err)
	}
	return fsmSnapshot{snapshot, f.onSnapshot}, nil
}

// Restore restores a snapshot, at the node's start or after the leader has sent one. The snapshot store has verified its hash.
func (f *fsm) Restore(reader io.ReadCloser) error {
	stored := reader
	if wrapped, ok := reader.(raft.ReadCloserWrapper); ok {
		stored = wrapped.WrappedReadCloser()
	}
	body, ok := stored.(*logstore.SnapshotBody)
	if !ok {
		return f.failWith(errors.New("the snapshot is not from this node's snapshot store"))
	}
	if err := f.machine.Restore(reader); err != nil {
		return f.failWith(fmt.Errorf("restore the snapshot of log entry %d: %w", body.Index, err))
	}
	f.advanceIndexes(max(body.Index, f.machine.Applied()), f.machine.Applied())
	return nil
}

type fsmSnapshot struct {
	Snapshot
	onSaved func(int64, time.Duration)
}

func (s fsmSnapshot) Persist(sink raft.SnapshotSink) error {
	start := time.Now()
	size, err := s.WriteTo(sink)
	if err != nil {
		return errors.Join(fmt.Errorf("write a snapshot: %w", err), sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.onSaved(size, time.Since(start))
	return nil
}

func (s fsmSnapshot) Release() { _ = s.Close() } // closing after reading cannot lose data
