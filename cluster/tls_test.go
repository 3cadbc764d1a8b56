package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/internal/testkit/memnet"
)

// TestOverTLS runs three nodes with the real transport.
//
//suite:race
func TestOverTLS(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		nodes, stop := startOverTLS(t, 3)
		ctx := contextFor(t, time.Minute)
		for i, one := range nodes {
			if err := one.propose(ctx, fmt.Appendf(nil, "put a %d", i)); err != nil {
				t.Fatal(err)
			}
			for _, other := range nodes {
				if err := other.node.Barrier(ctx); err != nil {
					t.Fatal(err)
				}
				if got := other.machine.Get("a"); got != fmt.Sprint(i) {
					t.Errorf("read %q, want %d", got, i)
				}
			}
		}
		big := append([]byte("put big "), make([]byte, 4<<20)...)
		if err := nodes[1].propose(ctx, big); err != nil {
			t.Errorf("entry of 4 MiB: %v", err)
		}
		stop(0) // the leader
		if err := nodes[2].propose(ctx, []byte("put b 1")); err != nil {
			t.Fatal(err)
		}
	})
}

// tlsNode is a node that communicates over TCP and TLS.
type tlsNode struct {
	node    *cluster.Node
	machine *clustertest.Machine
}

// propose retries until ctx ends, because a connection can end or the leader can change during the request.
func (r tlsNode) propose(ctx context.Context, entry []byte) error {
	for {
		_, err := r.node.Propose(ctx, entry)
		if !errors.Is(err, cluster.ErrOutcomeUnknown) && !errors.Is(err, cluster.ErrNoLeader) || ctx.Err() != nil {
			return err
		}
	}
}

func startOverTLS(t testing.TB, count int) (nodes []tlsNode, stop func(i int)) {
	t.Helper()
	nodes, stop = launchOverTLS(t, count, func(*cluster.Config) {})
	awaitVoters(t, nodes)
	return nodes, stop
}

// launchOverTLS does not wait until the nodes vote.
func launchOverTLS(t testing.TB, count int, configure func(*cluster.Config)) (nodes []tlsNode, stop func(i int)) {
	t.Helper()
	ca, dir := clustertest.NewCA(t, "example.test"), t.TempDir()
	var stops []func()
	for i := range count {
		id := fmt.Sprintf("n%d", i+1)
		listener := memnet.Listen(t)
		auth, machine := ca.NodeTLS(id), clustertest.NewMachine()
		cfg := cluster.Config{ID: id, Dir: filepath.Join(dir, id), Advertise: listener.Addr().String(),
			Machine: machine, Listener: listener, Dial: memnet.Of(t).DialFunc, TLS: auth, Bootstrap: i == 0}
		configure(&cfg)
		node, err := cluster.Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- node.Run(ctx) }()
		stops = append(stops, func() {
			cancel()
			if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("stop %s: got %v, want nil or %v", id, err, context.Canceled)
			}
			ended <- nil
		})
		nodes = append(nodes, tlsNode{node, machine})
		if i > 0 {
			if err := nodes[0].node.Admit(ctx, id, listener.Addr().String()); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Cleanup(func() {
		for _, one := range stops {
			one()
		}
	})
	return nodes, func(i int) { stops[i]() }
}

func awaitVoters(t testing.TB, nodes []tlsNode) {
	t.Helper()
	tick, limit := time.NewTicker(20*time.Millisecond), time.After(time.Minute)
	defer tick.Stop()
	for {
		voters := 0
		members, err := nodes[0].node.Members(context.Background())
		for _, one := range members {
			if one.Voter {
				voters++
			}
		}
		if err == nil && voters == len(nodes) {
			return
		}
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("not all nodes became voters in time: members %v, error %v", members, err)
		}
	}
}
