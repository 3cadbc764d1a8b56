package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// entryPollInterval is the interval at which a follower checks whether a committed entry has arrived.
const entryPollInterval = 500 * time.Microsecond

// awaitCommitted waits until this node has applied an entry that the leader has committed. An idle leader informs its followers
// of a commit only after Timing.CommitDelay. To avoid this delay, awaitCommitted passes the commit index to this node's Raft
// itself.
func (n *Node) awaitCommitted(ctx context.Context, at logPosition) error {
	tick := time.NewTicker(entryPollInterval)
	defer tick.Stop()
	for n.raft.LastIndex() < at.index && n.fsm.lastApplied() < at.index {
		select {
		case <-tick.C: // a majority without this node has committed the entry, which arrives soon
		case <-n.stopping:
			return ErrClosed
		case <-ctx.Done():
			return fmt.Errorf("waiting for log entry %d from the leader: %w", at.index, context.Cause(ctx))
		}
	}
	if n.fsm.lastApplied() < at.index {
		n.advanceCommitIndex(at)
	}
	return n.fsm.awaitApplied(ctx, at.index)
}

// advanceCommitIndex gives this node's Raft the message that the leader would send next: an AppendEntries request without entries, but
// with the new commit index (Raft, section 5.3). Raft ignores the message if its log has another entry at this index, or if the
// term has changed. advanceCommitIndex does this only once for each index.
func (n *Node) advanceCommitIndex(at logPosition) {
	for delivered := n.deliveredCommit.Load(); ; delivered = n.deliveredCommit.Load() {
		if delivered >= at.index {
			return
		}
		if n.deliveredCommit.CompareAndSwap(delivered, at.index) {
			break
		}
	}
	term := n.raft.CurrentTerm()
	address, leader := n.raft.LeaderWithID()
	if leader == "" || string(leader) == n.id || n.raft.CurrentTerm() != term {
		return
	}
	n.transport.injectAppendEntries(&raft.AppendEntriesRequest{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: n.transport.EncodePeer(leader, address),
		Term: term, PrevLogEntry: at.index, PrevLogTerm: at.term, LeaderCommitIndex: at.index,
	})
}
