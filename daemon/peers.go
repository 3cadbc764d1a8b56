package daemon

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"time"

	"warder/cluster/transport"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/internal/wait"
)

var errNotMember = errors.New("the node is not a member of this cluster, or its certificate belongs to another HSM or key")

// authorizePeer decides whether another node may connect, or stay connected. Its certificate is already verified, or its key is pinned.
//
// An unsealed and up-to-date node accepts exactly the cluster's members. A sealed node cannot read the members' records, and a
// stale node may not know that a new member has become the leader. So both accept every node with a valid certificate, except the
// removed nodes that node.json lists. A node that recovers from a lost quorum accepts nobody.
func (m *member) authorizePeer(id string, certificate *x509.Certificate) error {
	fingerprint, ok := pki.HSMFingerprint(certificate)
	saved := m.identity.saved.Load()
	if !ok || saved.RecoveringQuorum || saved.ContradictsPin(id, fingerprint, publicKeyHash(certificate)) {
		return errNotMember
	}
	var removal error
	if saved.EvictedSince(id, pki.IssuedAt(certificate)) {
		removal = transport.ErrRemoved
	}
	if m.opened.Load() && !m.keeper.Sealed() { // other nodes connect as soon as the Raft log is open, before openMember returns
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		record, exists, err := m.keeper.Member(ctx, id)
		if err == nil && exists && record.HasKeys(fingerprint, publicKeyHash(certificate)) {
			return nil
		}
		if err == nil && m.raft.Staleness() <= m.cfg.Staleness {
			if removal != nil {
				return removal
			}
			return errNotMember
		}
	}
	return removal
}

// savePeersInterval is how often savePeersLoop reads the cluster's members. Membership changes send no notification.
const savePeersInterval = 5 * time.Second

// savePeersLoop keeps three lists in node.json up to date: the other members, from which this node could be rebuilt, their pinned keys,
// and the removed nodes, which authorizePeer refuses. It also records there that proofs are required.
func (m *member) savePeersLoop(ctx context.Context) error {
	changes := m.db.Watch(seal.EvictionsPrefix(), seal.MemberRecordsPrefix(), upgrade.StateKey())
	defer changes.Close()
	return wait.Repeat(ctx, savePeersInterval, changes.C(), func() error { return m.savePeers(ctx) })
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
	records, sealed := kvread.View(ctx, m.db, seal.Members)
	requiresProofs, _ := kvread.View(ctx, m.db, upgrade.RequiresProofs) // false on a sealed node
	return m.identity.update(func(saved *seal.NodeIdentity) {
		now, removed := m.program.Clock(), map[string]time.Time{}
		for _, id := range saved.Peers {
			removed[id] = now
		}
		saved.Peers = nil
		for _, member := range members {
			if member.ID != saved.Node {
				saved.Peers = append(saved.Peers, member.ID)
				delete(removed, member.ID)
			}
		}
		if sealed == nil {
			saved.Pin(records)
			saved.ProofsRequired = saved.ProofsRequired || requiresProofs
		}
		saved.UnpinFormerPeers()
		saved.AddEvictions(removed, now)
		saved.AddEvictions(evicted, now)
	})
}

// answerQuery passes a member's query to the feature that it names. A query without a name asks for audit records to back up.
func (m *member) answerQuery(ctx context.Context, request []byte) ([]byte, error) {
	if !m.opened.Load() {
		return nil, errors.New("the node is starting")
	}
	for _, parts := range m.parts {
		if rest, isNamed := bytes.CutPrefix(request, []byte(parts.Name+"\n")); isNamed && parts.HandleQuery != nil {
			return parts.HandleQuery(ctx, rest)
		}
	}
	return backup.AnswerQuery(m.audit, *m.identity.saved.Load(), request)
}
