package daemon_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/cluster/transport"
	"warder/daemon"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/custody/peerproof"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/hsm/softtoken"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// carelessProver sends what proof it has, and checks none.
type carelessProver struct{ *peerproof.Key }

func (carelessProver) Required() bool                                         { return false }
func (carelessProver) Verify(string, *x509.Certificate, []byte, []byte) error { return nil }

// rawPeer sends single messages to the port for nodes. Without a prover, it speaks the protocols of release 0.6.0.
type rawPeer struct {
	certificate *tls.Certificate
	prover      transport.Prover
}

// peerWithToken returns a peer with a member's files and the software token in dir, and that token's fingerprint.
func peerWithToken(t *testing.T, member *testnode.Node, dir string) (rawPeer, [32]byte) {
	token, err := softtoken.Open(softtoken.Config{Dir: dir})
	testnode.FailOn(t, err)
	defer token.Close()
	signer, err := token.NodeKey(t.Context())
	testnode.FailOn(t, err)
	key, saved := peerproof.NewKey(), savedIdentity(t, member)
	key.Endorse(t.Context(), token, peerproof.Subject{ClusterID: saved.ClusterID, Node: saved.Node, NodeKey: signer.Fingerprint()})
	testnode.FailOn(t, key.Err())
	return rawPeer{certificateOnDisk(t, member), carelessProver{key}}, signer.Fingerprint()
}

func savedIdentity(t *testing.T, n *testnode.Node) seal.NodeIdentity {
	saved, err := seal.LoadNodeIdentity(n.Config.DataDir)
	testnode.FailOn(t, err)
	return saved
}

// withFingerprint returns a certificate of another CA, for the same TLS key and another HSM.
func withFingerprint(t *testing.T, original *tls.Certificate, node string, fingerprint [32]byte) *tls.Certificate {
	ca, err := pki.NewCA(testnode.TrustDomain, "other", time.Now())
	testnode.FailOn(t, err)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, original.PrivateKey)
	testnode.FailOn(t, err)
	issued, err := ca.IssueNode(csr, node, []string{"127.0.0.1"}, fingerprint, time.Now())
	testnode.FailOn(t, err)
	block, _ := pem.Decode(issued.PEM)
	return &tls.Certificate{Certificate: [][]byte{block.Bytes}, PrivateKey: original.PrivateKey}
}

func (p rawPeer) dial(t *testing.T, to *testnode.Node, protocol transport.Protocol) net.Conn {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(savedIdentity(t, to).Roots)
	network, err := transport.New(memnet.Listen(t), memnet.Of(t).Dial, transport.TLS{
		Certificate: func() *tls.Certificate { return p.certificate }, Roots: func() *x509.CertPool { return roots }, Prover: p.prover,
	}, slog.New(slog.DiscardHandler))
	testnode.FailOn(t, err)
	t.Cleanup(func() { _ = network.Close() })
	conn, err := network.Dial(t.Context(), to.Config.Node, to.Config.Cluster.Advertise, protocol)
	if err != nil { // the refusal has come before this side's greeting
		conn, _ = net.Pipe()
		_ = conn.Close()
	}
	return conn
}

// answersRaft sends a Raft message whose fields are all empty, and reports whether a response arrives.
func answersRaft(conn net.Conn, kind byte) bool {
	const emptyMap = 0x80 // in MessagePack
	_, _ = conn.Write([]byte{kind, emptyMap})
	n, _ := conn.Read(make([]byte, 4096))
	return n > 0
}

// answeredRaftKinds also tries kinds that hashicorp/raft does not have yet.
func (p rawPeer) answeredRaftKinds(t *testing.T, to *testnode.Node) (answered []byte) {
	for kind := range byte(8) {
		if answersRaft(p.dial(t, to, transport.Raft), kind) {
			answered = append(answered, kind)
		}
	}
	return answered
}

// handledOperations requests every possible operation, and returns those that reach their handler.
func handledOperations(conn net.Conn) (handled []byte) {
	const statusUnproven = 11
	for operation := range 256 {
		_, _ = conn.Write([]byte{0, 0, 0, 9, byte(operation), 0, 0, 0, 0, 0, 0, 0, 1})
		var header [5]byte
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			break
		}
		_, _ = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(header[:]))-1)
		if header[4] != statusUnproven {
			handled = append(handled, byte(operation))
		}
	}
	return handled
}

// readOperations ask for the read index, the term, the state, the time, the process's ID and the description.
var readOperations = []byte{2, 3, 4, 10, 11, 13}

func socketFlag(n *testnode.Node) string {
	return " --socket " + filepath.Join(n.Config.DataDir, "warder.sock")
}

func awaitProblem(t *testing.T, n *testnode.Node, text string) {
	t.Helper()
	testnode.Eventually(t, "node "+n.Config.Node+" reports its problem", func() error {
		return wantText(errors.New(strings.Join(n.Status(t).GetProblems(), "\n")), text)
	})
}

func awaitLeader(t *testing.T, n *testnode.Node, allowed ...string) {
	t.Helper()
	testnode.Eventually(t, fmt.Sprint("the leader is one of ", allowed), func() error {
		if leader := n.Status(t).GetLeaderId(); !slices.Contains(allowed, leader) {
			return fmt.Errorf("node %s follows %q", n.Config.Node, leader)
		}
		return nil
	})
}

//suite:slow
func TestADiskAloneOriginatesNoChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		leader, follower, copied := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		testnode.Eventually(t, "the keys are pinned", func() error {
			if len(savedIdentity(t, leader).PeerKeys)+len(savedIdentity(t, follower).PeerKeys) < 4 {
				return errors.New("not yet")
			}
			return nil
		})
		f.Check(f.Runs[copied].End())
		genuine, _ := peerWithToken(t, copied, filepath.Join(copied.Config.DataDir, "software-token"))
		otherHSM, fingerprint := peerWithToken(t, copied, "")
		peers := map[string]struct {
			rawPeer
			want []byte
		}{
			"the earlier protocol":       {rawPeer{genuine.certificate, nil}, readOperations},
			"no proof":                   {rawPeer{genuine.certificate, carelessProver{peerproof.NewKey()}}, readOperations},
			"another HSM":                {otherHSM, nil},
			"a certificate for that HSM": {rawPeer{withFingerprint(t, genuine.certificate, "three", fingerprint), otherHSM.prover}, nil},
		}
		check := func(role string, n *testnode.Node) {
			for name, peer := range peers {
				if got := handledOperations(peer.dial(t, n, transport.Forward)); !slices.Equal(got, peer.want) {
					t.Errorf("%s, a peer with %s: handled the operations %v, want %v", role, name, got, peer.want)
				}
				if got := peer.answeredRaftKinds(t, n); got != nil {
					t.Errorf("%s, a peer with %s: answered the Raft messages %v", role, name, got)
				}
			}
			if got := genuine.answeredRaftKinds(t, n); len(got) != 5 {
				t.Errorf("%s, a peer with the HSM: answered the Raft messages %v, want all five", role, got)
			}
		}
		check("the leader", leader)
		check("a follower", follower)
		leader.Seal(t)
		check("the sealed leader", leader)
		f.Check(f.Runs[follower].End())
		loseKeys(t, follower)
		f.Start(follower)
		check("a node that started without its HSM", follower)
		if got := handledOperations(genuine.dial(t, follower, transport.Forward)); len(got) != 256 {
			t.Errorf("a peer with the HSM: handled only the operations %v", got)
		}
	})
}

// stoppableToken fails while it is stopped. It can also refuse only to sign.
type stoppableToken struct {
	hsm.Token
	*tokenSwitches
}

type tokenSwitches struct{ isStopped, cannotSign atomic.Bool }

func (s *tokenSwitches) attach(nodes ...*testnode.Node) {
	for _, n := range nodes {
		n.ChangeProgram = func(p *daemon.Program) {
			p.WrapToken = func(token hsm.Token) hsm.Token { return stoppableToken{token, s} }
		}
	}
}

func (s stoppableToken) Check(ctx context.Context) error {
	_, err := s.NodeKey(ctx)
	return err
}

func (s stoppableToken) NodeKey(ctx context.Context) (hsm.Signer, error) {
	if s.isStopped.Load() {
		return nil, hsm.ErrUnavailable
	}
	signer, err := s.Token.NodeKey(ctx)
	return stoppableSigner{signer, s.tokenSwitches}, err
}

type stoppableSigner struct {
	hsm.Signer
	*tokenSwitches
}

func (s stoppableSigner) Sign(ctx context.Context, digest []byte) ([]byte, error) {
	if s.isStopped.Load() || s.cannotSign.Load() {
		return nil, hsm.ErrUnavailable
	}
	return s.Signer.Sign(ctx, digest)
}

//suite:slow
func TestALeaderIsElectedWhileAllHSMsAreStopped(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var tokens tokenSwitches
		link := memnet.NewLink(t)
		f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
			tokens.attach(nodes...)
			wrap := nodes[0].ChangeProgram
			nodes[0].ChangeProgram = func(p *daemon.Program) { wrap(p); p.Network.DialFunc = link.Dial }
		})
		tokens.isStopped.Store(true)
		f.Nodes[2].Seal(t)
		link.Cut() // so the leader cannot hand over
		f.Check(f.Runs[f.Nodes[0]].End())
		awaitLeader(t, f.Nodes[1], "two", "three")
		f.Retry("identity create workload:default/after --endpoint https://" + f.Nodes[1].Config.API.Advertise)
	})
}

//suite:slow
func TestOnlyProvenVotersAreHandedTheLead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var token tokenSwitches
		f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) { token.attach(nodes[1]) })
		one, two, three := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		f.Check(f.Runs[two].End())
		token.cannotSign.Store(true)
		f.Start(two)
		awaitProblem(t, two, "cannot prove its HSM's key to the other members: sign with the node key")
		awaitLeader(t, two, "one")
		f.Warder("operator step-down --yes")
		awaitLeader(t, two, "three")
		f.Check(f.Runs[three].End())
		awaitLeader(t, two, "one")
		f.Fails("operator step-down --yes", "no other voter can lead")
		token.cannotSign.Store(false)
		two.AwaitReady(t)
		f.Retry("operator step-down --yes")
		awaitLeader(t, one, "two")
	})
}

//suite:slow
func TestNoLeaderWhileTheLongerLogLacksItsHSM(t *testing.T) {
	for _, ending := range []string{"repair", "recover"} {
		t.Run(ending, func(t *testing.T) {
			testnode.Test(t, func(t *testing.T) {
				var token tokenSwitches
				f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) { token.attach(nodes[1]) })
				down, longer, shorter := f.Nodes[0], f.Nodes[1], f.Nodes[2]
				f.Check(f.Runs[shorter].End())
				f.Warder("identity create workload:default/latest")
				f.Check(errors.Join(f.Runs[down].End(), f.Runs[longer].End()))
				token.isStopped.Store(true)
				f.Start(longer)
				f.Start(shorter)
				for _, n := range []*testnode.Node{longer, shorter} {
					awaitProblem(t, n, "restarted without its HSM can neither lead nor vote for a shorter log: two")
				}
				f.Fails("diagnose"+socketFlag(shorter), "restarted without its HSM")
				list := "identity list -n default --linearizable --endpoint https://" + shorter.Config.API.Advertise
				if ending == "repair" {
					token.isStopped.Store(false)
					f.Await(list, "latest")
					return
				}
				f.WantExit(2, "operator recover-quorum --yes"+socketFlag(shorter), `would lose the entries \d+ to \d+`, "repair the HSM of node two")
				f.Says("operator recover-quorum --yes --lose-changes"+socketFlag(shorter), "three is the only member")
				f.Warder(list, "!latest")
			})
		})
	}
}

func TestAVoterWithoutItsHSMStillElectsOthers(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 2, func([]*testnode.Node) {})
		one, two := f.Nodes[0], f.Nodes[1]
		f.Check(errors.Join(f.Runs[two].End(), f.Runs[one].End()))
		loseKeys(t, two)
		f.Start(two)
		f.Start(one)
		f.Warder("operator unseal" + socketFlag(one))
		f.Fails("operator recover-quorum --yes"+socketFlag(one), "has not lost its quorum")
		one.AwaitReady(t)
		f.Warder("operator remove two --yes")
	})
}

func TestASoleVoterNeedsNoProof(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		var token tokenSwitches
		f := testnode.NewClusterFixture(t, 1, func(nodes []*testnode.Node) { token.attach(nodes[0]) })
		f.Check(f.Runs[f.Node].End())
		token.cannotSign.Store(true)
		f.Start(f.Node)
		f.Node.AwaitReady(t)
		f.Warder("identity create workload:default/after")
	})
}

// Otherwise a copy of the sole voter's disk could write to the standby.
func TestAStandbyFollowsNoSoleVoterWithoutItsHSM(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, standby := testnode.NewClusterFixture(t, 1, func([]*testnode.Node) {}), testnode.NewMember(t, "standby")
		standby.Config.Cluster.NonVoting = true
		f.Add(standby)
		f.Check(f.Runs[f.Node].End())
		loseKeys(t, f.Node)
		f.Start(f.Node)
		awaitLeader(t, f.Node, "one")
		awaitProblem(t, standby, "restarted without its HSM")
		f.Warder("operator recover-quorum --yes --lose-changes"+socketFlag(standby), "standby is the only member")
	})
}
