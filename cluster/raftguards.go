package cluster

import (
	"errors"
	"runtime"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
)

// hashicorp/raft panics if it cannot store its term or vote, or cannot read an entry. The wrappers in this file prevent the
// panic: they report the failure, which stops the node, and end the goroutine that would panic. They do so only while Raft runs,
// because NewRaft reads the log in its caller's goroutine.

// guardedLog ends the calling goroutine if an entry is damaged. It also keeps Raft from deleting entries that are still needed.
type guardedLog struct {
	*logstore.Log
	raftRunning *atomic.Bool
	retention   *retention
	snapshotEnd *atomic.Pointer[raft.Log] // see installSnapshot
}

var _ raft.MonotonicLogStore = guardedLog{}

// GetLog ends the calling goroutine if the entry is damaged. The log has already reported the damage.
func (l guardedLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.Log.GetLog(index, entry)
	if err != nil && errors.Is(err, ErrDamaged) && l.raftRunning.Load() {
		runtime.Goexit()
	}
	if end := l.snapshotEnd.Load(); end != nil && end.Index == index && errors.Is(err, raft.ErrLogNotFound) {
		*entry = raft.Log{Index: index, Type: raft.LogNoop} // no entry has the term 0, so Raft replaces it
		return nil
	}
	return err
}

// StoreLogs leaves out the entry that stands for the end of a snapshot.
func (l guardedLog) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 1 && entries[0] == l.snapshotEnd.Load() {
		return nil
	}
	return l.Log.StoreLogs(entries)
}

// DeleteRange may delete fewer entries at the start of the log. It always deletes a range that reaches the end of the log, because the
// leader has replaced these entries.
func (l guardedLog) DeleteRange(lowest, highest uint64) error {
	last, err := l.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	if highest < last {
		return l.retention.compact(lowest, highest)
	}
	return l.Log.DeleteRange(lowest, highest)
}

// guardedStable ends the calling goroutine if a value cannot be stored. It stores no vote of an ineligible node.
type guardedStable struct {
	*logstore.Stable
	raftRunning *atomic.Bool
	ineligible  *atomic.Bool
	fail        func(error)
}

// Set ends the calling goroutine if the value cannot be stored.
func (s guardedStable) Set(key, value []byte) error { return s.goexitOnError(s.Stable.Set(key, value)) }

// SetUint64 ends the calling goroutine if the value cannot be stored. While this node is ineligible, it refuses to store a vote (errIneligible).
// Raft then cannot vote even for itself. Early log entries may list this node as the only member, so that one vote could make it the leader.
func (s guardedStable) SetUint64(key []byte, value uint64) error {
	if string(key) == "LastVoteTerm" && s.ineligible.Load() {
		return errIneligible
	}
	return s.goexitOnError(s.Stable.SetUint64(key, value))
}

// goexitOnError reports a non-nil err and ends the calling goroutine, if Raft is running. Otherwise it returns err.
func (s guardedStable) goexitOnError(err error) error {
	if err != nil && s.raftRunning.Load() {
		s.fail(err)
		runtime.Goexit()
	}
	return err
}
