package cluster

import (
	"context"
	"math"
	"reflect"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// IsEligible reports whether the node may take part in elections.
func (n *Node) IsEligible() bool { return !n.eligibility.ineligible.Load() }

// AdvanceIneligible does what the leader does when a member reports that it is up to date, but may not take part in elections yet.
func (n *Node) AdvanceIneligible(ctx context.Context, id string) {
	server, _ := n.findServer(id)
	n.advanceTowardVoter(ctx, server, memberState{ineligible: true, demotedAt: 1, lastIndex: math.MaxUint64}, 1)
}

// LeaveTransferUnfinished sets the flag that a blocked transfer of leadership leaves in Raft for good.
func (n *Node) LeaveTransferUnfinished() {
	flag := reflect.ValueOf(n.raft).Elem().FieldByName("leaderState").FieldByName("leadershipTransferInProgress")
	atomic.StoreInt32((*int32)(flag.Addr().UnsafePointer()), 1)
}

// TransferTo makes a certain voter the leader.
func (n *Node) TransferTo(id string) error {
	server, _ := n.findServer(id)
	return n.raft.LeadershipTransferToServer(server.ID, server.Address).Error()
}

// BlockMainLoop holds Raft's main loop up, as a slow write does.
func (n *Node) BlockMainLoop() (release func()) {
	response := make(chan raft.RPCResponse)
	n.transport.incoming <- raft.RPC{Command: &raft.AppendEntriesRequest{}, RespChan: response}
	return func() { <-response }
}

// SendHeartbeat sends the heartbeat that this node would send as the leader of a term.
func (n *Node) SendHeartbeat(to string, term uint64) error {
	server, _ := n.findServer(to)
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.id), Addr: []byte(n.streams.local)}
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term}
	return n.transport.AppendEntries(server.ID, server.Address, heartbeat, &raft.AppendEntriesResponse{})
}
