package daemon

import (
	"context"
	"crypto/x509"
	"slices"
	"strings"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/peerproof"
	"warder/hsm"
)

// peerProver makes and checks the proofs of connections between members. It needs only node.json, so it works on a sealed node.
type peerProver struct {
	*peerproof.Key
	identity *identityFile
}

func (p peerProver) Required() bool { return p.identity.saved.Load().ProofsRequired }

// Verify takes the HSM's key from the certificate. Either the CA has signed that, or authorizePeer has compared it with the pinned key.
func (p peerProver) Verify(id string, certificate *x509.Certificate, challenge, proof []byte) error {
	return peerproof.Verify(p.subject(id, certificate), challenge, proof)
}

func (p peerProver) endorse(ctx context.Context, token hsm.Token) {
	p.Endorse(ctx, token, p.subject(p.identity.saved.Load().Node, p.identity.certificate.Load().Leaf))
}

func (p peerProver) subject(id string, certificate *x509.Certificate) peerproof.Subject {
	fingerprint, _ := pki.HSMFingerprint(certificate) // without one, no key matches
	return peerproof.Subject{ClusterID: p.identity.saved.Load().ClusterID, Node: id, NodeKey: fingerprint}
}

// proofFaults says how missing proofs keep this node from working. Its own counts even before proofs are required. The node is then not
// ready, so an upgrade cannot begin to require what an HSM does not give.
func (m *member) proofFaults() (found []attention.Condition) {
	members, _ := m.raft.Members(context.Background()) // empty if the node is stopping
	if len(members) < 2 {
		return nil
	}
	if err := m.peerKey.Err(); err != nil && !m.keeper.Sealed() {
		found = append(found, attention.Condition{
			Problem: "the node cannot prove its HSM's key to the other members: " + err.Error(),
			Remedy:  "let the HSM sign with the node key; the node retries", IsFault: true,
		})
	}
	leader, _ := m.raft.Leader()
	if voters := m.raft.UnprovenVoters(); leader == "" && len(voters) > 0 {
		slices.Sort(voters)
		found = append(found, attention.Condition{
			Problem: "there is no leader, and a node that has restarted without its HSM can neither lead nor vote for a shorter log: " +
				strings.Join(voters, ", "),
			Remedy:  "repair that HSM, or start the stopped nodes; if both are lost for good, see warder operator recover-quorum --help",
			IsFault: true,
		})
	}
	return found
}
