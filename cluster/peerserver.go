package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"warder/cluster/transport"
)

// maxPendingBytes limits the memory that one member's unfinished requests can use.
const maxPendingBytes = 32 << 20

// acceptStreams accepts streams from other members. It passes Raft streams to Raft and serves all other streams itself.
func (n *Node) acceptStreams() {
	for {
		stream, err := n.network.Accept()
		if err != nil {
			return
		}
		switch {
		case n.isRemoved(stream.Peer):
			_ = stream.Close()
		case stream.Protocol == transport.Raft:
			select {
			case n.streams.accepted <- stream.Conn:
			case <-n.stopping:
				_ = stream.Close()
			}
		default:
			n.startServing(stream)
		}
	}
}

// startServing serves a stream in a new goroutine. If the node is stopping, it closes the stream instead, because shutdown already
// waits for the open streams.
func (n *Node) startServing(stream transport.Stream) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		_ = stream.Close()
		return
	}
	n.serving.Go(func() { n.serveStream(stream) })
}

// drainTimeout is the time in which a stopping node must send its last responses to a member.
const drainTimeout = 500 * time.Millisecond

// serveStream processes one member's requests, several at a time. When the node stops, it still responds to the requests that it
// has read. Then it sends statusGoodbye, so that the member knows that all other requests had no effect.
func (n *Node) serveStream(stream transport.Stream) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer stream.Close()
	send := make(chan []byte, 64)
	var writer, handlers sync.WaitGroup
	writer.Go(func() { defer cancel(); writeFrames(stream, send, ctx.Done()) })
	writer.Go(func() { n.drainAtStop(ctx, stream) })
	n.readRequests(ctx, stream, send, &handlers)
	if n.stopReason() == nil {
		cancel() // the member closed the stream and does not wait for responses
	}
	handlers.Wait()
	sendResponse(ctx, send, frame{kind: statusGoodbye})
	close(send)
	writer.Wait()
}

// drainAtStop stops the reading of requests when the node stops, and limits the time for sending the last responses.
func (n *Node) drainAtStop(ctx context.Context, stream transport.Stream) {
	select {
	case <-n.stopping:
		_ = stream.SetWriteDeadline(time.Now().Add(drainTimeout))
		_ = stream.SetReadDeadline(time.Now())
	case <-ctx.Done():
		_ = stream.Close()
	}
}

func (n *Node) readRequests(ctx context.Context, stream transport.Stream, send chan<- []byte, handlers *sync.WaitGroup) {
	in, budget := bufio.NewReaderSize(stream, 64<<10), semaphore.NewWeighted(maxPendingBytes)
	for {
		request, weight, err := readRequest(ctx, in, budget)
		if err != nil {
			return
		}
		handlers.Go(func() {
			defer budget.Release(weight)
			response := frame{kind: statusUnproven, id: request.id}
			if transport.IsProven(stream.Conn) || !senderNeedsProof(request.kind) {
				response.kind, response.body = encodeResponse(n.handle(ctx, stream.Peer, request))
			}
			sendResponse(ctx, send, response)
		})
	}
}

func sendResponse(ctx context.Context, send chan<- []byte, response frame) {
	select {
	case send <- appendFrame(make([]byte, 0, frameHeaderSize+len(response.body)), response):
	case <-ctx.Done():
	}
}

// readRequest reads one request. Before it reads the body, it waits to reserve memory from budget. weight is the number of bytes reserved.
func readRequest(ctx context.Context, in io.Reader, budget *semaphore.Weighted) (request frame, weight int64, err error) {
	request, length, err := readFrameHeader(in)
	if err != nil {
		return frame{}, 0, err
	}
	weight = int64(length + 4096) // 4096 bytes cover the fixed overhead of each request
	if err := budget.Acquire(ctx, weight); err != nil {
		return frame{}, 0, err
	}
	request.body = make([]byte, length)
	_, err = io.ReadFull(in, request.body)
	return request, weight, err
}

// handle processes one request of the member peer, and returns the body of the response.
func (n *Node) handle(ctx context.Context, peer string, request frame) ([]byte, error) {
	switch request.kind {
	case opPropose:
		return n.handlePropose(ctx, request.body)
	case opReadIndex:
		if !n.IsLeader() {
			return nil, ErrNoLeader
		}
		at, err := n.leaderReads.awaitReadIndex(ctx)
		return at.encode(), err
	case opTerm:
		return encodeIndex(n.raft.CurrentTerm()), nil
	case opClock:
		return encodeIndex(uint64(n.clock.now().UnixNano())), nil
	case opProcessID:
		return n.duplicateCheck.processID[:], nil
	case opDescribe:
		return n.cfg.Describe(), nil
	case opState:
		return n.ownState().encode(), nil
	case opDemoted:
		return nil, n.handleDemoted(request.body)
	case opAdmit:
		id, hostPort, err := decodeAdmit(request.body)
		if err != nil {
			return nil, err
		}
		if _, isMember := n.findServer(id); id == peer && !isMember { // a moved node must not undo its removal
			return nil, ErrNotMember
		}
		return nil, n.admitAsLeader(id, hostPort)
	case opRemove:
		return nil, n.removeMemberOnLeader(ctx, string(request.body))
	case opStepDown:
		return nil, n.HandOver()
	case opQuery:
		return n.handleQuery(ctx, request.body)
	case opDiverged:
		return nil, n.handleDiverged(peer, request.body)
	}
	return nil, fmt.Errorf("node %s does not know the operation %d", n.id, request.kind)
}

// handlePropose proposes an entry that another member has forwarded to this leader.
func (n *Node) handlePropose(ctx context.Context, entry []byte) ([]byte, error) {
	if len(entry) > MaxEntry {
		return nil, ErrTooLarge
	}
	if !n.IsLeader() {
		return nil, ErrNoLeader
	}
	outcome := n.proposals.submit(ctx, entry)
	if outcome.err != nil {
		return nil, outcome.err
	}
	return append(outcome.at.encode(), outcome.result...), nil
}

// handleDemoted records that the leader has made this node a non-voter.
func (n *Node) handleDemoted(body []byte) error {
	if len(body) != 16+8 {
		return errMalformedFrame
	}
	return n.eligibility.recordDemotion([16]byte(body), binary.BigEndian.Uint64(body[16:]))
}
