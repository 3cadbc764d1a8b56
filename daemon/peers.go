package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"warder/cluster"
	"warder/daemon/pki"
	"warder/daemon/seal"
)

var errNotMember = errors.New("the node is not a member of this cluster, or its certificate belongs to another HSM or key")

// authorizePeer decides whether another node may connect, or stay connected. Its certificate is already verified, or its key is pinned.
//
// An unsealed and up-to-date node accepts exactly the cluster's members. A sealed node cannot read the members' records, and a
// stale node may not know that a new member has become the leader. So both accept every node with a valid certificate, except the
// removed nodes that node.json lists. A node that recovers from a lost quorum accepts nobody.
func (m *member) authorizePeer(id string, certificate *x509.Certificate) error {
	fingerprint, ok := pki.HSMFingerprint(certificate)
	if !ok || m.identity.saved.Load().RecoveringQuorum {
		return errNotMember
	}
	record, current := m.memberRecord(id)
	switch {
	case record != nil && record.HasKeys(fingerprint, publicKeyHash(certificate)):
		return nil
	case current, m.identity.saved.Load().EvictedSince(id, pki.IssuedAt(certificate)):
		return errNotMember
	}
	return nil
}

// memberRecord returns the record of a member, or nil if there is none or the node cannot read it. current reports whether the
// node is up to date, so that nil means that there is no such member.
func (m *member) memberRecord(id string) (record *seal.Member, current bool) {
	if !m.opened.Load() || m.keeper.Sealed() { // other nodes connect as soon as the Raft log is open, before openMember returns
		return nil, false
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	found, exists, err := m.keeper.Member(ctx, id)
	if err != nil {
		return nil, false
	}
	current = m.raft.Staleness() <= m.cfg.Staleness
	if !exists {
		return nil, current
	}
	return &found, current
}

// savePeersInterval is how often savePeersLoop reads the cluster's members. Membership changes send no notification.
const savePeersInterval = 5 * time.Second

// savePeersLoop keeps three lists in node.json up to date: the other members, from which this node could be rebuilt, their pinned TLS keys,
// and the removed nodes, which authorizePeer refuses.
func (m *member) savePeersLoop(ctx context.Context) error {
	changes := m.db.Watch(seal.EvictionsPrefix(), seal.MemberRecordsPrefix())
	defer changes.Close()
	tick := time.NewTicker(savePeersInterval)
	defer tick.Stop()
	for {
		if err := m.savePeers(ctx); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changes.C():
		case <-tick.C:
		}
	}
}

// savePeers writes the present members and removed nodes to node.json. It does nothing while the node is out of date.
func (m *member) savePeers(ctx context.Context) error {
	members, _ := m.raft.Members(ctx) // empty if the node is stopping
	if len(members) == 0 || m.raft.Staleness() > m.cfg.Staleness {
		return nil
	}
	evicted, sealed := m.keeper.Evictions(ctx)
	if sealed != nil {
		evicted = nil // a sealed node only sees who is missing from the Raft configuration
	}
	keys, sealed := m.keeper.TLSKeys(ctx)
	if sealed != nil {
		keys = m.identity.saved.Load().PeerKeys
	}
	return m.identity.update(func(saved *seal.NodeIdentity) {
		now, before := m.program.Clock(), saved.Peers
		saved.Peers = otherMembers(members, saved.Node)
		saved.SetPeerKeys(keys)
		saved.AddEvictions(removalTimes(before, saved.Peers, now), now)
		saved.AddEvictions(evicted, now)
	})
}

// otherMembers returns the ids of all members except self.
func otherMembers(members []cluster.Member, self string) []string {
	var ids []string
	for _, member := range members {
		if member.ID != self {
			ids = append(ids, member.ID)
		}
	}
	return ids
}

// removalTimes maps each node ID that is in before but not in after to the given time.
func removalTimes(before, after []string, at time.Time) map[string]time.Time {
	ids := map[string]time.Time{}
	for _, id := range before {
		if !slices.Contains(after, id) {
			ids[id] = at
		}
	}
	return ids
}
