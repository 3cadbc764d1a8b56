package transport_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"warder/cluster/clustertest"
	"warder/cluster/transport"
	"warder/internal/testkit/memnet"
)

func TestOnlyAPinnedKeyMayHaveAnExpiredCertificate(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := clustertest.NewCA(t, "example.test")
		auth, past := ca.NodeTLS("n2"), ca.WithTime(time.Now().Add(-48*time.Hour))
		member, impostor := past.NodeTLS("n1"), past.NodeTLS("n1")
		auth.Pinned = func(id string, cert *x509.Certificate) bool {
			return id == "n1" && bytes.Equal(cert.RawSubjectPublicKeyInfo, member.Certificate().Leaf.RawSubjectPublicKeyInfo)
		}
		dial := func(from, to transport.TLS) error {
			client, _ := listen(t, from)
			_, addr := listen(t, to)
			_, err := client.Dial(contextFor(t), "n1", addr, transport.Raft)
			return err
		}
		if err := dial(auth, member); err != nil {
			t.Errorf("the pinned key: %v", err)
		}
		if err := dial(auth, impostor); !errors.Is(err, transport.ErrPeer) {
			t.Errorf("another key: %v", err)
		}
		if err := dial(withAdmitRefusing(auth), member); !errors.Is(err, transport.ErrPeer) {
			t.Errorf("a pinned key that Admit refuses: %v", err)
		}
	})
}

func TestOpenConnectionEndsWithTheTrustInItsCA(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ca := clustertest.NewCA(t, "example.test")
		var roots atomic.Pointer[x509.CertPool]
		roots.Store(ca.NodeTLS("n1").Roots())
		server, addr := listen(t, clustertest.WithRoots(ca.NodeTLS("n1"), roots.Load))
		client, _ := listen(t, ca.NodeTLS("n2"))
		conn, err := client.Dial(contextFor(t), "n1", addr, transport.Raft)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write([]byte("ab")); err != nil {
			t.Fatal(err)
		}
		stream, err := server.Accept()
		if err != nil {
			t.Fatal(err)
		}
		roots.Store(roots.Load().Clone())
		if _, err := stream.Conn.Read(make([]byte, 1)); err != nil {
			t.Errorf("with new roots that contain the CA: %v", err)
		}
		roots.Store(x509.NewCertPool())
		if n, err := stream.Conn.Read(make([]byte, 1)); n != 0 || !errors.Is(err, transport.ErrPeer) {
			t.Errorf("read without the CA: got %d bytes, %v", n, err)
		}
		if _, err := stream.Conn.Write([]byte("c")); !errors.Is(err, transport.ErrPeer) {
			t.Errorf("write without the CA: %v", err)
		}
	})
}

// TestOpenConnectionEndsWhenAdmitRefuses connects while the server admits every valid certificate, as a node does until it is unsealed.
func TestOpenConnectionEndsWhenAdmitRefuses(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		ca := clustertest.NewCA(t, "example.test")
		var knowsMembers atomic.Bool
		auth := ca.NodeTLS("n1")
		auth.Admit = func(id string, _ *x509.Certificate) error {
			if knowsMembers.Load() && id != "member" {
				return errors.New("not a member")
			}
			return nil
		}
		server, addr := listen(t, auth)
		accepted := map[string]transport.Stream{}
		for _, id := range []string{"member", "intruder"} {
			client, _ := listen(t, ca.NodeTLS(id))
			_, err := client.Dial(contextFor(t), "n1", addr, transport.Raft)
			if err == nil {
				accepted[id], err = server.Accept()
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := accepted["intruder"].SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
			t.Fatal(err)
		}
		knowsMembers.Store(true)
		if _, err := accepted["intruder"].Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
			t.Errorf("the intruder's connection: got %v; want %v", err, net.ErrClosed)
		}
		if _, err := accepted["member"].Write([]byte("a")); err != nil {
			t.Errorf("the member's connection: %v", err)
		}
	})
}
