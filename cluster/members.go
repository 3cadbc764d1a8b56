package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
	"golang.org/x/crypto/cryptobyte"

	"warder/cluster/transport"
)

// Member is a member of the cluster.
type Member struct {
	ID     string
	Addr   string // host:port
	Voter  bool   // false until the member is up to date
	Leader bool
}

// Members returns all members that this node knows, sorted by ID.
func (n *Node) Members(context.Context) ([]Member, error) {
	if err := n.stopReason(); err != nil {
		return nil, err
	}
	leader, _ := n.Leader()
	var found []Member
	for _, server := range n.servers() {
		id, hostPort := splitRaftAddress(server.Address)
		found = append(found, Member{ID: id, Addr: hostPort, Voter: server.Suffrage == raft.Voter, Leader: id == leader})
	}
	slices.SortFunc(found, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return found, nil
}

// Term returns Raft's current term, counted from the start of its generation. Every election increases it.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() % termsPerGeneration }

// Leader returns the leader's ID and address. Both are empty if this node knows no leader.
func (n *Node) Leader() (id, addr string) {
	address, _ := n.raft.LeaderWithID()
	return splitRaftAddress(address)
}

// IsLeader reports whether this node considers itself the leader. Another node can already be a newer leader; use [Node.Barrier]
// to be certain.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// servers returns the members of the newest configuration, even if it is not committed yet.
func (n *Node) servers() []raft.Server {
	return n.raft.GetConfiguration().Configuration().Servers
}

func (n *Node) findServer(id string) (raft.Server, bool) {
	for _, server := range n.servers() {
		if string(server.ID) == id {
			return server, true
		}
	}
	return raft.Server{}, false
}

func (n *Node) addressOf(id string) (string, bool) {
	server, ok := n.findServer(id)
	_, hostPort := splitRaftAddress(server.Address)
	return hostPort, ok
}

// Admit adds a node to the cluster, or changes a member's address. The other members connect to it at addr, which is host:port.
// When the new member is up to date, the leader makes it a voter. Admit can be called on any member.
func (n *Node) Admit(ctx context.Context, id, addr string) error {
	if !transport.ValidID(id) {
		return fmt.Errorf("admit node %q: invalid ID", id)
	}
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return fmt.Errorf("admit node %s: invalid address %q: want host:port: %w", id, addr, err)
	}
	return n.runOnLeader(ctx, opAdmit, encodeAdmit(id, addr), func() error { return n.admitAsLeader(id, addr) })
}

func encodeAdmit(id, hostPort string) []byte { return append([]byte{byte(len(id))}, id+hostPort...) }

func decodeAdmit(body []byte) (id, hostPort string, err error) {
	rest, name := cryptobyte.String(body), cryptobyte.String(nil)
	ok := rest.ReadUint8LengthPrefixed(&name)
	if _, _, err := net.SplitHostPort(string(rest)); !ok || err != nil || !transport.ValidID(string(name)) {
		return "", "", errMalformedFrame
	}
	return string(name), string(rest), nil
}

func (n *Node) admitAsLeader(id, hostPort string) error {
	address := raftAddress(id, hostPort)
	if server, ok := n.findServer(id); ok && server.Address == address {
		return n.checkLeader()
	}
	// For a voter, AddNonvoter changes only the address.
	return n.changeConfiguration(func() raft.IndexFuture { return n.raft.AddNonvoter(raft.ServerID(id), address, 0, enqueueTimeout) })
}

// Remove removes a node from the cluster and closes its connections. It returns ErrMajority if fewer than a majority of the other
// voters respond. Remove can be called on any member.
func (n *Node) Remove(ctx context.Context, id string) error {
	return n.runOnLeader(ctx, opRemove, []byte(id), func() error { return n.removeMemberOnLeader(ctx, id) })
}

func (n *Node) removeMemberOnLeader(ctx context.Context, id string) error {
	// One removal at a time: otherwise each could count on the vote of the node that the other one removes.
	select {
	case n.removing <- struct{}{}:
		defer func() { <-n.removing }()
	case <-ctx.Done():
		return fmt.Errorf("remove node %s: wait for another removal: %w", id, ctx.Err())
	}
	if err := n.checkLeader(); err != nil {
		return err
	}
	server, ok := n.findServer(id)
	if !ok {
		return fmt.Errorf("remove node %s: %w", id, ErrNotMember)
	}
	if server.Suffrage == raft.Voter && n.countVoters() == 1 {
		return fmt.Errorf("remove node %s: %w", id, ErrLastVoter)
	}
	if server.Suffrage == raft.Voter && !n.hasMajorityWithout(ctx, id) {
		return fmt.Errorf("remove node %s: %w", id, ErrMajority)
	}
	if id == n.id { // the next leader removes this node, when the caller retries
		return errors.Join(ErrNoLeader, n.leaveLeadership())
	}
	return n.changeConfiguration(func() raft.IndexFuture { return n.raft.RemoveServer(raft.ServerID(id), 0, enqueueTimeout) })
}

// hasMajorityWithout reports whether a majority of the voters other than id responds.
// If not, removing id would leave the cluster unable to commit anything, even a change that undoes the removal.
func (n *Node) hasMajorityWithout(ctx context.Context, id string) bool {
	states := n.memberStates(ctx)
	others, responding := slices.DeleteFunc(n.voters(), func(voter string) bool { return voter == id }), 0
	for _, voter := range others {
		if _, ok := states[voter]; ok {
			responding++
		}
	}
	return responding > len(others)/2
}

// voters returns the IDs of the members that vote.
func (n *Node) voters() (ids []string) {
	for _, server := range n.servers() {
		if server.Suffrage == raft.Voter {
			ids = append(ids, string(server.ID))
		}
	}
	return ids
}

func (n *Node) countVoters() int { return len(n.voters()) }

// otherMembers returns the IDs of all members except this node.
func (n *Node) otherMembers() (ids []string) {
	for _, server := range n.servers() {
		if string(server.ID) != n.id {
			ids = append(ids, string(server.ID))
		}
	}
	return ids
}

// callOthers sends a request to all other members at the same time, and returns their responses by ID. Members whose call fails are missing.
func (n *Node) callOthers(call func(id string) ([]byte, error)) map[string][]byte {
	responses := map[string][]byte{}
	var mu sync.Mutex // guards responses
	var calls sync.WaitGroup
	for _, id := range n.otherMembers() {
		calls.Go(func() {
			if response, err := call(id); err == nil {
				mu.Lock()
				defer mu.Unlock()
				responses[id] = response
			}
		})
	}
	calls.Wait()
	return responses
}

// checkLeader returns ErrNoLeader if this node is not the leader.
func (n *Node) checkLeader() error {
	if !n.IsLeader() {
		return ErrNoLeader
	}
	return nil
}

// runOnLeader calls asLeader if this node is the leader. Otherwise it sends the leader a request, whose handler calls the same
// function there.
func (n *Node) runOnLeader(ctx context.Context, operation byte, body []byte, asLeader func() error) error {
	return n.retryUntilLeader(ctx, func() error {
		if n.IsLeader() {
			return asLeader()
		}
		_, err := n.callLeader(ctx, operation, body)
		return err
	})
}

// changeConfiguration changes the cluster's membership and waits until the change is committed. Then it commits an empty group of proposals:
// Raft does not report configuration changes to the state machine, so callers that wait for this index would otherwise wait until
// the next proposal.
func (n *Node) changeConfiguration(start func() raft.IndexFuture) error {
	if !n.beginRaftCall() {
		return ErrNoLeader
	}
	defer n.raftCalls.Done()
	err := start().Error()
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return ErrNoLeader
	case err != nil:
		return fmt.Errorf("change the cluster's members: %w: %w", ErrOutcomeUnknown, err)
	}
	_, _, err = awaitResult(n.raft.Apply(encodeGroup(nil), enqueueTimeout))
	return err
}
