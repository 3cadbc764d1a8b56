package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// ErrNoSuccessor means that the leader stays, because no other voter could lead.
var ErrNoSuccessor = errors.New("no other voter can lead: each is down, is catching up, has not reached its HSM since it started, " +
	"or could not run the cluster's jobs; warder status shows their problems")

// StepDown makes the leader call [Node.HandOver]. It can be called on any member.
func (n *Node) StepDown(ctx context.Context) error {
	return n.runOnLeader(ctx, opStepDown, nil, n.HandOver)
}

// HandOver transfers this node's leadership to a voter that is fit, see Config.IsFit. It returns ErrNoLeader if this node is not the
// leader, and ErrNoSuccessor if no such voter can lead.
func (n *Node) HandOver() error {
	successors, err := n.prepareTransfer()
	if err != nil {
		return err
	}
	fit := slices.IndexFunc(successors, n.isFit)
	if fit < 0 {
		return fmt.Errorf("step down: %w", ErrNoSuccessor)
	}
	return n.transferTo(successors[fit])
}

// leaveLeadership is HandOver for a leader that stops or is removed. It prefers a fit successor, but an unfit one is better than none.
func (n *Node) leaveLeadership() error {
	successors, err := n.prepareTransfer()
	if err != nil {
		return err
	}
	fit := slices.IndexFunc(successors, n.isFit)
	return n.transferTo(successors[max(fit, 0)])
}

// prepareTransfer waits until a transfer may begin, and returns at least one successor.
func (n *Node) prepareTransfer() ([]raft.Server, error) {
	if err := n.checkLeader(); err != nil {
		return nil, err
	}
	if n.countVoters() < 2 {
		return nil, fmt.Errorf("step down: %w", ErrLastVoter)
	}
	if err := n.awaitLogCommitted(); err != nil {
		return nil, fmt.Errorf("step down: %w", err)
	}
	successors := n.successors()
	if len(successors) == 0 {
		return nil, fmt.Errorf("step down: %w", ErrNoSuccessor)
	}
	return successors, nil
}

// successors returns the other voters that respond and can lead, with the longest log first.
func (n *Node) successors() []raft.Server {
	states := n.memberStates(context.Background())
	var found []raft.Server
	for _, server := range n.servers() {
		if string(server.ID) == n.id || server.Suffrage != raft.Voter {
			continue
		}
		if state := states[string(server.ID)]; state.lastIndex > 0 && !state.ineligible && !state.unproven {
			found = append(found, server)
		}
	}
	slices.SortStableFunc(found, func(a, b raft.Server) int {
		return cmp.Compare(states[string(b.ID)].lastIndex, states[string(a.ID)].lastIndex)
	})
	return found
}

// isFit asks a member for its description, and passes that to Config.IsFit.
func (n *Node) isFit(member raft.Server) bool {
	description, err := n.peers.callWithTimeout(context.Background(), string(member.ID), opDescribe, nil)
	return err == nil && n.cfg.IsFit(description)
}

func (n *Node) transferTo(successor raft.Server) error {
	if !n.beginRaftCall() {
		return ErrNoLeader
	}
	defer n.raftCalls.Done()
	if err := n.raft.LeadershipTransferToServer(successor.ID, successor.Address).Error(); err != nil {
		return fmt.Errorf("step down: cannot transfer leadership to another voter: %w", err)
	}
	return nil
}
