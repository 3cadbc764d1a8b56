package cluster

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"warder/cluster/transport"
	"warder/internal/wait"
)

// moveInterval is the time between two requests of a moved node to store its new address.
const moveInterval = 250 * time.Millisecond

// mayMove reports whether this node may replace its address in the member list. A copy of the node's disk must never do that, and
// only an operator can tell a copy from a moved node. The only voter needs no such statement, because it has no majority to confuse.
func (n *Node) mayMove() bool {
	voters := n.voters()
	return n.cfg.Moved(n.id) == n.cfg.Advertise || len(voters) == 1 && voters[0] == n.id
}

// storeOwnAddress keeps the node's address in the member list equal to Config.Advertise, if the node may move. It asks all members, because
// a leader that cannot reach this node has not made itself known.
func (n *Node) storeOwnAddress(ctx context.Context) {
	for sleep(ctx, wait.UntilTick(moveInterval)) {
		known, ok := n.addressOf(n.id)
		if !ok || known == n.cfg.Advertise || !n.duplicateCheck.done.Load() || n.stopReason() != nil || !n.mayMove() {
			continue
		}
		var stored bool
		if n.IsLeader() {
			stored = n.admitAsLeader(n.id, n.cfg.Advertise) == nil
		} else {
			request := encodeAdmit(n.id, n.cfg.Advertise)
			stored = len(n.callOthers(func(id string) ([]byte, error) { return n.peers.callWithTimeout(ctx, id, opAdmit, request) })) > 0
		}
		if stored {
			n.logger.Info("the cluster has stored this node's new address", "old", known, "new", n.cfg.Advertise)
		}
	}
}

// movingNetwork connects to a member at its address in the member list, or at the address to which it has moved. After all nodes
// have moved, they need the new addresses to elect the leader that stores them.
type movingNetwork struct {
	transport.Network
	self     string
	moved    func(id string) string
	hasMoved sync.Map // the IDs of the members that last answered at their new address
}

// Dial tries first the address at which the member last answered. The other address gets half of the time, because packets to an old
// address are often dropped.
func (m *movingNetwork) Dial(ctx context.Context, id, listed string, protocol transport.Protocol) (net.Conn, error) {
	moved := m.moved(id)
	if moved == "" || moved == listed || id == m.self { // the check for a duplicate must ask the listed address
		return m.Network.Dial(ctx, id, listed, protocol)
	}
	addresses := []string{listed, moved}
	if _, ok := m.hasMoved.Load(id); ok {
		addresses = []string{moved, listed}
	}
	limit := quickCallTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	var failures error
	for _, address := range addresses {
		attempt, cancel := context.WithTimeout(ctx, limit/2)
		conn, err := m.Network.Dial(attempt, id, address, protocol)
		cancel()
		if failures = errors.Join(failures, err); err != nil {
			continue
		}
		if address == moved {
			m.hasMoved.Store(id, true)
		} else {
			m.hasMoved.Delete(id)
		}
		return conn, nil
	}
	return nil, failures
}
