package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// proposal is an entry that a caller wants to add to the log. It is either queued or being committed.
type proposal struct {
	entry []byte
	done  chan proposalOutcome // receives the outcome once; capacity 1
}

// proposalOutcome is the result of a proposal. Its log position (the field at) is valid only if err is nil.
type proposalOutcome struct {
	at     logPosition
	result []byte
	err    error
}

// proposalBatcher combines proposals into Raft entries. While maxGroupsInFlight entries are being committed, new proposals wait
// in the queue. They share the next entry.
type proposalBatcher struct {
	apply    func(data []byte) (logPosition, [][]byte, error) // see Node.apply
	observer Observer
	running  sync.WaitGroup

	mu          sync.Mutex // guards all below
	queue       []*proposal
	queuedBytes int
	inFlight    int // number of Raft entries that are being committed
	closed      bool
}

// submit proposes an entry and waits for its outcome. If ctx ends while the entry is queued, submit withdraws it and returns ErrOverloaded.
// If ctx ends after the entry has left the queue, submit returns ErrOutcomeUnknown.
func (b *proposalBatcher) submit(ctx context.Context, entry []byte) proposalOutcome {
	p := &proposal{entry: entry, done: make(chan proposalOutcome, 1)}
	if err := b.enqueue(p); err != nil {
		return proposalOutcome{err: err}
	}
	select {
	case result := <-p.done:
		return result
	case <-ctx.Done():
	}
	if b.withdraw(p) {
		return proposalOutcome{err: fmt.Errorf("%w: %w", ErrOverloaded, context.Cause(ctx))}
	}
	return proposalOutcome{err: fmt.Errorf("%w: %w", ErrOutcomeUnknown, context.Cause(ctx))}
}

// enqueue adds a proposal to the queue, and proposes it immediately if possible.
func (b *proposalBatcher) enqueue(p *proposal) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return ErrNoLeader
	}
	if len(b.queue) >= maxQueueEntries || b.queuedBytes+len(p.entry) > maxQueueBytes {
		return ErrOverloaded
	}
	b.queue = append(b.queue, p)
	b.queuedBytes += len(p.entry)
	b.startNext()
	return nil
}

// withdraw removes a proposal from the queue. It returns false if the proposal is no longer there.
func (b *proposalBatcher) withdraw(p *proposal) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	at := slices.Index(b.queue, p)
	if at < 0 {
		return false
	}
	b.queue = slices.Delete(b.queue, at, at+1)
	b.queuedBytes -= len(p.entry)
	return true
}

// close waits for the Raft entries in flight. Proposals in the queue fail with ErrNoLeader.
func (b *proposalBatcher) close() {
	b.mu.Lock()
	b.closed = true
	for _, p := range b.queue {
		p.done <- proposalOutcome{err: ErrNoLeader}
	}
	b.queue, b.queuedBytes = nil, 0
	b.mu.Unlock()
	b.running.Wait()
}

// startNext proposes groups until the queue is empty or maxGroupsInFlight is reached. The caller holds mu.
func (b *proposalBatcher) startNext() {
	for b.inFlight < maxGroupsInFlight && len(b.queue) > 0 {
		group := b.takeGroup()
		b.inFlight++
		b.running.Go(func() { b.proposeGroup(group) })
	}
}

// takeGroup removes the proposals of the next Raft entry from the queue.
func (b *proposalBatcher) takeGroup() []*proposal {
	size, count := 0, 0
	for count < len(b.queue) && count < maxGroupEntries {
		if size += len(b.queue[count].entry); count > 0 && size > maxGroupBytes {
			break
		}
		count++
	}
	group := slices.Clone(b.queue[:count])
	b.queue = slices.Delete(b.queue, 0, count)
	for _, p := range group {
		b.queuedBytes -= len(p.entry)
	}
	return group
}

// proposeGroup proposes one Raft entry, and sends each proposal its outcome.
func (b *proposalBatcher) proposeGroup(group []*proposal) {
	entries := make([][]byte, len(group))
	for i, p := range group {
		entries[i] = p.entry
	}
	data, start := encodeGroup(entries), time.Now()
	b.observer.GroupProposed(len(group), len(data))
	at, results, err := b.apply(data)
	if err == nil && len(results) != len(group) {
		err = fmt.Errorf("%d results for %d entries: %w", len(results), len(group), ErrOutcomeUnknown)
	}
	if err == nil {
		b.observer.GroupApplied(time.Since(start))
	}
	b.mu.Lock()
	b.inFlight--
	b.startNext()
	b.mu.Unlock()
	for i, p := range group {
		if err != nil {
			p.done <- proposalOutcome{err: err}
			continue
		}
		p.done <- proposalOutcome{at: at, result: results[i]}
	}
}

// enqueueTimeout is how long Raft may take to accept an entry or a configuration change. It accepts none while a write hangs, or after
// its main goroutine has ended (raftguards.go).
const enqueueTimeout = 3 * time.Second

// apply adds a Raft entry to the log and waits until it is applied. It returns ErrNoLeader only if the entry will not be applied.
func (n *Node) apply(data []byte) (logPosition, [][]byte, error) {
	if !n.beginRaftCall() {
		return logPosition{}, nil, ErrNoLeader
	}
	defer n.raftCalls.Done()
	at, results, err := awaitResult(n.raft.Apply(data, enqueueTimeout))
	if errors.Is(err, ErrNoLeader) {
		n.transport.replication.refused.Store(true)
	}
	return at, results, err
}

// beginRaftCall returns false if the node is stopping. Otherwise the caller must call raftCalls.Done when its Raft future is
// complete.
func (n *Node) beginRaftCall() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.closed {
		n.raftCalls.Add(1)
	}
	return !n.closed
}

// awaitResult waits until a Raft entry is applied. It returns ErrNoLeader only if the entry never reached Raft's log.
// After any other error, the entry may still be applied.
func awaitResult(future raft.ApplyFuture) (logPosition, [][]byte, error) {
	err := future.Error()
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return logPosition{}, nil, ErrNoLeader
	case err != nil:
		return logPosition{}, nil, fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	applied, ok := future.Response().(appliedGroup)
	if !ok {
		return logPosition{}, nil, fmt.Errorf("%w: the state machine returned no result", ErrOutcomeUnknown)
	}
	if applied.err != nil {
		return logPosition{}, nil, fmt.Errorf("%w: %w", ErrOutcomeUnknown, applied.err)
	}
	return logPosition{future.Index(), applied.term}, applied.results, nil
}

// Propose adds an entry to the log and waits until this node has applied it. It returns the machine's result. The caller must not
// modify entry before Propose returns.
//
// After ErrNoLeader, ErrClock, ErrOverloaded and ErrTooLarge, the entry was not proposed. After ErrOutcomeUnknown, it may have
// been applied, or may still be.
func (n *Node) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if len(entry) > MaxEntry {
		return nil, fmt.Errorf("%w: it has %d bytes, and at most %d are allowed", ErrTooLarge, len(entry), MaxEntry)
	}
	var proposed proposalOutcome // has a result only if it has no error
	err := n.retryUntilLeader(ctx, func() error {
		if err := n.CheckClock(); err != nil && (ctx.Value(usesNowKey{}) == nil || !n.HasConfirmedTime()) { // a node with a wrong clock could delete data that has not expired
			return err
		}
		proposed = n.proposeOnce(ctx, entry)
		return proposed.err
	})
	return proposed.result, err
}

// proposeOnce proposes the entry here if this node is the leader, and otherwise forwards it to the leader.
func (n *Node) proposeOnce(ctx context.Context, entry []byte) proposalOutcome {
	if n.IsLeader() {
		return n.proposals.submit(ctx, entry)
	}
	response, err := n.callLeader(ctx, opPropose, entry)
	if err != nil {
		return proposalOutcome{err: err}
	}
	at, result, err := decodePosition(response)
	if err == nil {
		err = n.awaitCommitted(ctx, at)
	}
	if err != nil {
		return proposalOutcome{err: fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)}
	}
	return proposalOutcome{at: at, result: result}
}

// callLeader sends a request to the current leader. After ErrNoLeader, the request had no effect.
func (n *Node) callLeader(ctx context.Context, operation byte, body []byte) ([]byte, error) {
	id, _ := n.Leader()
	if id == "" || id == n.id {
		return nil, ErrNoLeader
	}
	response, err := n.peers.call(ctx, id, operation, body)
	switch _, hasStatus := statusOf(err); {
	case errors.Is(err, errNotSent):
		return nil, fmt.Errorf("%w: %w", ErrNoLeader, err)
	case err != nil && !hasStatus:
		return nil, fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return response, err
}

// retryUntilLeader calls try again while it returns ErrNoLeader or ErrClock. It gives up after Timing.leaderWaitTimeout,
// or when ctx ends.
func (n *Node) retryUntilLeader(ctx context.Context, try func() error) error {
	limit := time.NewTimer(n.cfg.Timing.leaderWaitTimeout())
	defer limit.Stop()
	for {
		changed := n.leaderChange()
		if err := n.stopReason(); err != nil {
			return errors.Join(ErrNoLeader, err)
		}
		err := try()
		if !errors.Is(err, ErrNoLeader) && !errors.Is(err, ErrClock) {
			return err
		}
		select {
		case <-changed:
		case <-time.After(n.cfg.Timing.CommitDelay):
		case <-n.stopping:
		case <-limit.C:
			return err
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
	}
}
