package cluster

import "github.com/hashicorp/raft"

// SetHeartbeatHandler ignores Raft's handler. That handler changes the term beside Raft's main loop, so that a former leader can append
// entries in its successor's term (hashicorp/raft issue 695).
func (t *raftTransport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat passes a heartbeat to Raft's main loop. If it has the current term, the response does not wait for that loop, because a
// slow write would then cost the leader its leadership. Such a response acknowledges no entry.
func (t *raftTransport) handleHeartbeat(rpc raft.RPC) {
	if refuseOldGeneration(rpc, t.stable) {
		return
	}
	running := t.members.Load()
	request, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || running == nil || request.Term != running.CurrentTerm() {
		result := t.askRaft(rpc)
		rpc.Respond(result.Response, result.Error)
		return
	}
	select {
	case t.heartbeats <- request:
	default: // one waits already
	}
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: request.Term, LastLog: running.LastIndex(), Success: true}, nil)
}
