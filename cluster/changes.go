package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Change contains the arguments of one call of Machine.Apply.
type Change struct {
	Index   uint64
	Time    time.Time // when the leader appended the entry, by its clock; it can go back when the leader changes
	Batches [][]byte  // must not be modified
}

// Changes calls yield, in order, for each change with after < index <= upTo. These changes turn the state at index after into the state at
// index upTo. The indexes have gaps, because Raft's own entries are left out.
//
// This node must have applied upTo. Changes returns the first error of yield. It returns ErrCompacted if the log lacks an entry, possibly
// after some calls of yield. See [Node.RetainAfter].
func (n *Node) Changes(after, upTo uint64, yield func(Change) error) error {
	if err := n.stopReason(); err != nil {
		return err
	}
	machineIndex, _ := n.cfg.Machine.StateHash() // ahead of lastApplied until Machine.Apply has returned
	if applied := max(machineIndex, n.fsm.lastApplied()); after > upTo || upTo > applied {
		return fmt.Errorf("invalid range of log entries: after %d up to %d, and this node has applied entry %d", after, upTo, applied)
	}
	for index := after + 1; index <= upTo; index++ {
		change, err := n.readChange(index)
		if err != nil {
			return fmt.Errorf("read log entry %d: %w", index, err)
		}
		if len(change.Batches) == 0 {
			continue
		}
		if err := yield(change); err != nil {
			return err
		}
	}
	return nil
}

// readChange returns a change without batches if the entry is not for the state machine.
func (n *Node) readChange(index uint64) (Change, error) {
	var entry raft.Log
	err := n.store.Log.GetLog(index, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return Change{}, ErrCompacted
	}
	if err != nil || entry.Type != raft.LogCommand {
		return Change{}, err
	}
	batches, err := decodeGroup(entry.Data)
	return Change{Index: index, Time: entry.AppendedAt.UTC(), Batches: batches}, err
}

// RetainAfter keeps the entries after index in this node's log, for [Node.Changes]. It replaces the index of an earlier call; 0 keeps no
// extra entries. The node deletes the entries anyway if its log exceeds Timing.RetainedBytes, or if it receives a snapshot from the
// leader. It forgets the index when it stops.
func (n *Node) RetainAfter(index uint64) { n.retention.retainAfter(index) }
