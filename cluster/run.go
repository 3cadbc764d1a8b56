package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"warder/internal/wait"
)

const (
	pollInterval = 50 * time.Millisecond // time between two checks of the disk, the members and the log's size
	stopTimeout  = 10 * time.Second      // time limit for closing a node; a hanging write would block forever
)

// Run runs the node until ctx ends, and then closes it. A leader first transfers its leadership. Run returns an error early if a
// write fails, if stored data is damaged, or if the node's state differs from that of the other members.
func (n *Node) Run(ctx context.Context) error {
	if err := n.markStarted(); err != nil {
		return err
	}
	tasksCtx, stopTasks := context.WithCancel(context.Background())
	defer stopTasks()
	for _, task := range []func(context.Context){
		n.watchForDuplicateNode, n.storeOwnAddress, n.watchLeader, n.pollState, n.takeSnapshots, n.reconcileMembers, n.runPeriodicBarriers, n.watchClocks,
		n.storeTimes, n.storeContacts, n.watchStalls,
	} {
		n.tasks.Go(func() { task(tasksCtx) })
	}
	select {
	case <-ctx.Done():
	case <-n.failed:
	}
	err := n.stopWithTimeout(func() error {
		if n.firstFailure() == nil {
			n.transferLeadership()
		}
		stopTasks()
		return n.shutdown()
	})
	return errors.Join(n.firstFailure(), err)
}

// sleep waits for the duration d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	return wait.Sleep(ctx, d) == nil
}

// Close closes a node whose Run was not called.
func (n *Node) Close() error {
	if err := n.markStarted(); err != nil {
		return err
	}
	return n.stopWithTimeout(n.shutdown)
}

// stopWithTimeout calls stop. If a write hangs, it returns an error after a time limit; stop then continues when the write ends.
func (n *Node) stopWithTimeout(stop func() error) error {
	limit := stopTimeout + 3*n.cfg.Timing.electionTimeout() // transferLeadership can take three election timeouts
	stopped := make(chan error, 1)
	go func() { stopped <- stop() }()
	select {
	case err := <-stopped:
		return err
	case <-time.After(limit):
		return errors.Join(fmt.Errorf("node %s does not stop, probably because a write hangs", n.id), n.network.Close())
	}
}

func (n *Node) markStarted() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.started {
		return fmt.Errorf("node %s is already running or closed", n.id)
	}
	n.started = true
	return nil
}

// transferLeadership makes another voter the leader before this node stops. Without it, the cluster would have no leader until
// the next election.
func (n *Node) transferLeadership() {
	if !n.IsLeader() || n.countVoters() < 2 {
		return
	}
	term := n.raft.CurrentTerm()
	if err := n.leaveLeadership(); err != nil {
		n.logger.Warn("cannot transfer leadership before stopping", "error", err)
		return
	}
	n.awaitMembersLeaveTerm(term)
}

// awaitMembersLeaveTerm waits until every member that responds has a later term, but at most one election timeout. Until then, members
// forward proposals to this former leader. If it closed their streams, the outcome of these proposals could be unknown.
func (n *Node) awaitMembersLeaveTerm(term uint64) {
	ctx, cancel := context.WithTimeout(context.Background(), n.cfg.Timing.electionTimeout())
	defer cancel()
	var members sync.WaitGroup
	for _, id := range n.otherMembers() {
		members.Go(func() {
			for ctx.Err() == nil && n.requestTerm(ctx, id) == term {
				time.Sleep(n.cfg.Timing.CommitDelay)
			}
		})
	}
	members.Wait()
	sleep(ctx, n.cfg.Timing.RoundTrip) // for the proposals that are already on their way
}

// shutdown stops accepting requests, and then closes Raft, the streams and the files, in this order.
func (n *Node) shutdown() error {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	close(n.stopping)
	n.raftCalls.Wait() // when Raft shuts down, it does not complete the futures of entries that wait for the state machine
	future := n.raft.Shutdown()
	n.streams.setMuted(true) // closes the streams; Raft itself closes only unused ones
	err := future.Error()
	n.proposals.close()
	n.peers.close()
	n.queryPeers.close()
	n.localReads.close()
	n.leaderReads.close()
	n.serving.Wait() // until the last responses are sent
	err = errors.Join(err, n.transport.Close(), n.network.Close())
	n.accepting.Wait()
	n.tasks.Wait()
	return errors.Join(err, n.store.Close())
}

// watchLeader reacts to changes of the leader. It informs callers that wait for a leader, ends requests that still wait for a former
// one, and prepares this node if it is the new leader.
func (n *Node) watchLeader(ctx context.Context) {
	events := make(chan raft.Observation, 16)
	observer := raft.NewObserver(events, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	})
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)
	var disconnecting sync.WaitGroup
	defer disconnecting.Wait()
	leader := ""
	for {
		if current, _ := n.Leader(); current != leader {
			if former := leader; former != "" {
				disconnecting.Go(func() { n.disconnectFormerLeader(ctx, former) })
			}
			leader = current
			n.observer.LeaderChanged(current)
		}
		n.LeadsFor() // notes the beginning of a term
		n.notifyLeaderChange()
		n.commitTermNoop(ctx)
		select {
		case <-ctx.Done():
			return
		case <-events:
		case <-time.After(n.cfg.Timing.electionTimeout()): // check regularly, because Raft can drop an event
		}
	}
}

// disconnectFormerLeader ends the requests that still wait for a response of a former leader, with an unknown outcome. It first
// gives a leader that still works time to respond.
func (n *Node) disconnectFormerLeader(ctx context.Context, former string) {
	if !sleep(ctx, n.cfg.Timing.electionTimeout()) {
		return
	}
	if current, _ := n.Leader(); current != former {
		n.peers.disconnect(former)
	}
}

// poll calls step after each pollInterval, until ctx ends. An idle node calls it only once a second, or when it has applied an entry.
func (n *Node) poll(ctx context.Context, step func()) {
	for sleep(ctx, pollInterval) {
		applied := n.fsm.lastApplied()
		step()
		if !n.eligibility.ineligible.Load() {
			idle, cancel := context.WithTimeout(ctx, wait.UntilTick(time.Second))
			_ = n.fsm.awaitApplied(idle, applied+1) // a timeout also ends the pause
			cancel()
		}
	}
}

// pollState regularly checks what raft does not report: whether this node may take part in elections again, and
// which members were removed.
func (n *Node) pollState(ctx context.Context) {
	n.poll(ctx, func() {
		if err := n.restoreEligibility(); err != nil {
			n.fail(err)
		}
		n.disconnectRemoved()
	})
}

// restoreEligibility lets an ineligible node take part in elections again as soon as that is safe, see eligibility.restoreIfCaughtUp.
func (n *Node) restoreEligibility() error {
	if !n.eligibility.ineligible.Load() {
		return nil
	}
	if err := n.eligibility.restoreIfCaughtUp(n.raft.CommitIndex()); err != nil || n.eligibility.ineligible.Load() {
		return err
	}
	settings := n.raft.ReloadableConfig()
	settings.ElectionTimeout = n.cfg.Timing.electionTimeout()
	return n.raft.ReloadConfig(settings)
}

// takeSnapshots saves a snapshot when the log has grown by enough bytes. Raft itself counts only the entries, but an
// entry can have 5 MiB.
func (n *Node) takeSnapshots(ctx context.Context) {
	sizeAtSnapshot := uint64(0)
	n.poll(ctx, func() {
		if size := n.store.Log.AppendedBytes(); n.isSnapshotDue(size - sizeAtSnapshot) {
			sizeAtSnapshot = size
			if err := n.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
				n.logger.Warn("cannot save a snapshot", "error", err)
			}
		}
	})
}

// isSnapshotDue reports whether the log has grown by Timing.SnapshotBytes, and by a quarter of the last snapshot. With only the fixed limit, a
// node would write gigabytes of state again for each 64 MiB of changes.
func (n *Node) isSnapshotDue(growth uint64) bool {
	if growth <= n.cfg.Timing.SnapshotBytes {
		return false
	}
	saved, err := n.store.Snapshots.List()
	return err != nil || len(saved) == 0 || growth > uint64(saved[0].Size)/4
}

// disconnectRemoved closes the connections to members that were removed.
func (n *Node) disconnectRemoved() {
	present := map[string]bool{}
	for _, server := range n.servers() {
		present[string(server.ID)] = true
	}
	for _, id := range n.updateRemoved(present) {
		n.peers.disconnect(id)
		n.network.Disconnect(id)
		n.retention.forgetMember(id)
	}
}

// updateRemoved returns the members that were removed since the last call.
func (n *Node) updateRemoved(present map[string]bool) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var newlyRemoved []string
	for id := range n.lastMembers {
		if !present[id] && id != n.id {
			newlyRemoved = append(newlyRemoved, id)
			n.removed[id] = true
		}
	}
	for id := range present {
		delete(n.removed, id)
	}
	n.lastMembers = present
	return newlyRemoved
}
