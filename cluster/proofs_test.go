package cluster_test

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/cluster/transport"
	"warder/internal/testkit/memnet"
)

// fakeProver has a proof once ready is closed.
type fakeProver struct {
	ready    chan struct{}
	required atomic.Bool
}

func (p *fakeProver) Ready() <-chan struct{}                               { return p.ready }
func (p *fakeProver) Required() bool                                       { return p.required.Load() }
func (*fakeProver) Verify(string, *x509.Certificate, []byte, []byte) error { return nil }

func (p *fakeProver) Prove(challenge []byte) []byte {
	select {
	case <-p.ready:
		return challenge
	default:
		return nil
	}
}

// launchWithProvers starts nodes that neither have nor require proofs yet. The first one leads.
func launchWithProvers(t *testing.T, count int) (nodes []tlsNode, provers []*fakeProver) {
	nodes, _ = launchOverTLS(t, count, func(cfg *cluster.Config) {
		prover := &fakeProver{ready: make(chan struct{})}
		cfg.TLS.Prover, provers = prover, append(provers, prover)
		cfg.HandleQuery = func(context.Context, []byte) ([]byte, error) { return nil, nil }
	})
	return nodes, provers
}

func TestAMemberWithoutAProofGetsNoVote(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		nodes, provers := launchWithProvers(t, 2)
		close(provers[0].ready)
		provers[0].required.Store(true)
		time.Sleep(3 * time.Second)
		if members, err := nodes[1].node.Members(t.Context()); err != nil || len(members) != 2 || members[1].Voter {
			t.Fatalf("want a member with the log and without a vote, got %v, %v", members, err)
		}
		close(provers[1].ready)
		awaitVoters(t, nodes)
	})
}

func TestReportsWithoutAProofDoNotCount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		nodes, provers := launchWithProvers(t, 3)
		close(provers[0].ready)
		awaitVoters(t, nodes)
		provers[0].required.Store(true)
		leader := nodes[0].node
		if _, err := leader.Query(t.Context(), "n2", nil); !errors.Is(err, transport.ErrUnproven) {
			t.Errorf("a query: got %v, want %v", err, transport.ErrUnproven)
		}
		nodes[0].machine.Corrupt() // as if the others had agreed on a made-up hash
		if err := nodes[0].propose(contextFor(t, time.Minute), []byte("put a 1")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		if got := leader.UnprovenVoters(); leader.Err() != nil || !slices.Equal(got, []string{"n2", "n3"}) {
			t.Errorf("the leader has the error %v, and knows no proof of %v", leader.Err(), got)
		}
	})
}

func TestALeaderWithoutAProofConfirmsNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		nodes, provers := launchWithProvers(t, 2)
		awaitVoters(t, nodes)
		if err := nodes[1].node.Barrier(t.Context()); err != nil {
			t.Fatal(err)
		}
		provers[1].required.Store(true)
		if err := nodes[1].node.Barrier(t.Context()); !errors.Is(err, cluster.ErrNoLeader) {
			t.Errorf("got %v, want %v", err, cluster.ErrNoLeader)
		}
	})
}

func TestAResponseCannotUseUpTheTerms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 3)
		c.Stop("n3")
		network := c.Network.Connect("n3")
		defer network.Close()
		go func() {
			for stream, err := network.Accept(); err == nil; stream, err = network.Accept() {
				if stream.Protocol == transport.Raft {
					_, _ = stream.Read(make([]byte, 4096))
					_, _ = stream.Write([]byte("\xa0\x81\xa4Term\xcf\xff\xff\xff\xff\xff\xff\xff\x00")) // MessagePack: no error, and a term
					time.Sleep(time.Millisecond)
				}
				_ = stream.Close()
			}
		}()
		c.Kill("n1")
		time.Sleep(2 * time.Second) // n2 asks for votes
		c.Start("n1")
		c.Leader()
		time.Sleep(time.Second)
		if term := max(c.Node("n1").Term(), c.Node("n2").Term()); term > 100 {
			t.Errorf("the term is %d", term)
		}
		c.StopAll()
	})
}
