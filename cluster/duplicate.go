package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

const duplicateCheckInterval = 5 * time.Second

// ErrDuplicate means that another process has this node's name and address, or that this node's address has changed without
// Config.Moved. The node stops.
var ErrDuplicate = errors.New("this node is a copy of another node, or was moved")

// errDuplicateUnchecked prevents a node from starting an election before it has checked for a duplicate process.
var errDuplicateUnchecked = errors.New("this node has not checked yet whether another process has its name")

// duplicateNodeDetector detects a second process that runs under this node's name on a copy of its disk. Only one of the two may vote.
// The real node is the one that answers at the address in the member list.
type duplicateNodeDetector struct {
	processID [16]byte    // random ID of this process
	done      atomic.Bool // whether the first check has passed
}

func newDuplicateNodeDetector() *duplicateNodeDetector {
	d := &duplicateNodeDetector{}
	rand.Read(d.processID[:])
	return d
}

// checkNoDuplicateNode connects to this node's own address, as the other members would, and compares the process IDs. It returns
// ErrDuplicate if another process responds. If nothing responds, the other members do not reach a duplicate either.
func (n *Node) checkNoDuplicateNode(ctx context.Context) error {
	known, ok := n.addressOf(n.id)
	if !ok || n.countVoters() < 2 {
		return nil
	}
	// An ineligible node cannot vote, and reads its former addresses while it replays the log.
	if known != n.cfg.Advertise && !n.mayMove() && !n.eligibility.ineligible.Load() {
		return fmt.Errorf("the members know node %s at %s, but its configured address is %s: %w: restore the address in the configuration; "+
			"if the node has moved and its old process has ended for good, set cluster.moved to [%[1]s=%[3]s] on all nodes",
			n.id, known, n.cfg.Advertise, ErrDuplicate)
	}
	body, err := n.peers.callWithTimeout(ctx, n.id, opProcessID, nil)
	n.peers.disconnect(n.id) // the next check needs a new connection, because another process may have the address by then
	if err == nil && len(body) == len(n.duplicateCheck.processID) && [16]byte(body) != n.duplicateCheck.processID {
		return fmt.Errorf("another process responds as node %s at %s: %w: stop one of them", n.id, known, ErrDuplicate)
	}
	return nil
}

// watchForDuplicateNode stops this node if it finds a duplicate.
func (n *Node) watchForDuplicateNode(ctx context.Context) {
	for {
		if err := n.checkNoDuplicateNode(ctx); err != nil {
			n.fail(err)
			return
		}
		n.duplicateCheck.done.Store(true)
		if !sleep(ctx, duplicateCheckInterval) {
			return
		}
	}
}
