package daemon_test

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cluster/transport"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/services/lifecycle"
	"warder/hsm/hsmtest"
	"warder/hsm/softtoken"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/internal/version"
)

// authorizePeer admits a node to the cluster that has keys but no daemon. It returns the node's certificate.
func admitNode(t *testing.T, n *testnode.Node, name string) *tls.Certificate {
	t.Helper()
	token, err := softtoken.Open(softtoken.Config{NewRSAKey: hsmtest.NewRSAKey})
	if err != nil {
		t.Fatal(err)
	}
	signer, err := token.NodeKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(signer.Public())
	if err != nil {
		t.Fatal(err)
	}
	root, err := seal.NewRootKey(t.Context(), token, 0)
	if err != nil {
		t.Fatal(err)
	}
	key, csr := testnode.NewCSR(t)
	asked := seal.JoinRequest{
		Token: n.JoinToken(t, name, signer.Fingerprint().String()), Node: name, Address: "127.0.0.1:1",
		Endpoint: "https://127.0.0.1:2", CSR: csr, Root: root, NodeKey: public, AuditKey: make([]byte, ed25519.PublicKeySize),
	}
	if asked.Signature, err = signer.Sign(t.Context(), asked.SigningDigest()); err != nil {
		t.Fatal(err)
	}
	message := lifecycle.FromJoinRequest(asked)
	message.Features = version.Current().FeatureNames()
	answer, err := n.Client.Cluster.JoinCluster(t.Context(), message)
	if err != nil {
		t.Fatal(err)
	}
	return testnode.CertificateOf(t, answer.GetNodeCertificatePem(), key)
}

// connectAsNode connects to the node's port for other nodes, and requests the Raft term.
func connectAsNode(t *testing.T, n *testnode.Node, certificate *tls.Certificate) error {
	t.Helper()
	listener, err := memnet.Of(t).Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	network, err := transport.New(listener, memnet.Of(t).Dial, transport.TLS{
		Certificate: func() *tls.Certificate { return certificate }, Roots: func() *x509.CertPool { return n.Roots },
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer network.Close()
	ctx, cancel := context.WithTimeout(t.Context(), testnode.Timeout)
	defer cancel()
	conn, err := network.Dial(ctx, n.Config.Node, n.Config.Cluster.Advertise, transport.Forward)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.Write([]byte{0, 0, 0, 9, 3, 0, 0, 0, 0, 0, 0, 0, 1}); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

// TestSealedNodeRefusesRemovedNode connects with the certificate of a removed node, which is still valid. A sealed node must refuse it,
// although it cannot read the list of members.
func TestSealedNodeRefusesRemovedNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		remaining, removed := admitNode(t, n, "stays"), admitNode(t, n, "goes")
		for _, one := range []*tls.Certificate{remaining, removed} {
			if err := connectAsNode(t, n, one); err != nil {
				t.Fatalf("a member: %v", err)
			}
		}
		if _, err := n.Client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "goes"}); err != nil {
			t.Fatal(err)
		}
		if err := connectAsNode(t, n, removed); err == nil {
			t.Error("an unsealed node answers the removed node")
		}
		testnode.Eventually(t, "a sealed node refuses the removed node", func() error {
			n.Seal(t)
			defer unseal(t, n)
			if err := connectAsNode(t, n, remaining); err != nil {
				t.Fatalf("a sealed node refuses a member: %v", err)
			}
			if err := connectAsNode(t, n, removed); err == nil {
				return errors.New("the sealed node answers the removed node")
			}
			return nil
		})
	})
}

// TestRemovedNodeCannotPoseAsItsReplacement removes a node and admits another one with the same name. The certificate of the removed
// node must still be refused, also by a sealed member.
func TestRemovedNodeCannotPoseAsItsReplacement(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		removed := admitNode(t, n, "two")
		if _, err := n.Client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "two"}); err != nil {
			t.Fatal(err)
		}
		testnode.Eventually(t, "the member remembers the removal", func() error { // for a second, because certificates contain their time in seconds
			identity, err := seal.LoadNodeIdentity(n.Config.DataDir)
			if err == nil && !time.Now().After(identity.Evicted["two"].Add(time.Second)) || len(identity.Evicted) == 0 {
				err = errors.New("the member has not recorded the removal, or did so less than a second ago")
			}
			return err
		})
		testnode.Eventually(t, "the rotation after the removal is done", func() error {
			got, err := n.Client.Cluster.GetRotation(t.Context(), &warderv1.GetRotationRequest{})
			if phase := got.GetRotation().GetPhase(); err == nil && phase != warderv1.RotationPhase_ROTATION_PHASE_DONE {
				err = errors.New(phase.String())
			}
			return err
		})
		successor := admitNode(t, n, "two")
		// Because of the removal, the member may still be closing connections of nodes with this name.
		testnode.Eventually(t, "the successor is answered", func() error { return connectAsNode(t, n, successor) })
		if err := connectAsNode(t, n, removed); err == nil {
			t.Error("the removed node is accepted as the new node with its name")
		}
		n.Seal(t)
		if err := connectAsNode(t, n, removed); err == nil {
			t.Error("a sealed member accepts the removed node as the new node with its name")
		}
		unseal(t, n)
	})
}

// TestNodeAndCallerCertificatesAreNotInterchangeable connects to the port for nodes with callers' certificates, and calls the API with a
// node's certificate.
func TestNodeAndCallerCertificatesAreNotInterchangeable(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		if err := connectAsNode(t, n, n.Operator.Certificate); err == nil {
			t.Error("an operator's certificate is accepted as a node's")
		}
		if err := connectAsNode(t, n, n.Workload(t, "default", "node").Certificate); err == nil {
			t.Error("a workload's certificate is accepted as a node's")
		}
		got := n.Post(t, n.Caller(t, admitNode(t, n, "two")), "/warder.v1.ClusterService/ListMembers", `{}`)
		if got.Reason != "CERTIFICATE_UNKNOWN" {
			t.Errorf("a node's certificate is accepted from a caller: %d %s", got.Status, got.Reason)
		}
	})
}
