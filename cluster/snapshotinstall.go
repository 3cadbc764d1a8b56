package cluster

import (
	"github.com/hashicorp/raft"
)

// installSnapshot passes a snapshot to Raft, and then corrects Raft's record of its last entry.
//
// raft v1.7.3 deletes the whole log after a snapshot, but still remembers the last entry. If that lies beyond the snapshot, Raft looks
// for the deleted entries and refuses all new ones (hashicorp/raft issue 697). Only appending changes that record. So installSnapshot
// appends an entry with the snapshot's index and term, which guardedLog does not store.
func (t *raftTransport) installSnapshot(rpc raft.RPC, request *raft.InstallSnapshotRequest) {
	result := t.askRaft(rpc)
	if response, ok := result.Response.(*raft.InstallSnapshotResponse); ok && response.Success {
		end := &raft.Log{Index: request.LastLogIndex, Term: request.LastLogTerm, Type: raft.LogNoop}
		t.snapshotEnd.Store(end)
		// Raft refuses this in a later term. If the record is wrong, the new leader then sends its own snapshot.
		appended := t.askRaft(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader, Term: request.Term, Entries: []*raft.Log{end}}})
		if appended.Response != nil { // otherwise the node stops, and Raft may still be appending
			t.snapshotEnd.Store(nil)
		}
	}
	rpc.Respond(result.Response, result.Error)
}

// askRaft passes a message to this node's Raft, and waits for the response.
func (t *raftTransport) askRaft(rpc raft.RPC) raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	rpc.RespChan = responses
	select {
	case t.incoming <- rpc:
	case <-t.stop:
	}
	select {
	case response := <-responses:
		return response
	case <-t.stop:
		return raft.RPCResponse{Error: raft.ErrTransportShutdown}
	}
}
