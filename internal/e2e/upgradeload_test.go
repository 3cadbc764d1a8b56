//go:build e2e

package e2e_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
)

// limitLoad writes and reads trading limits through api/client. Every error fails the test: the load repeats no request.
type limitLoad struct {
	cluster       *testcluster.Cluster
	nodes         []*testcluster.Node
	clients       [6]atomic.Pointer[client.Client]
	rounds        [6]atomic.Int64 // completed by each client; a round is one write and two reads
	failed        atomic.Int64
	stopAndReport func()
}

func startLimitLoad(t *testing.T, c *testcluster.Cluster) *limitLoad {
	t.Helper()
	l := &limitLoad{cluster: c, nodes: slices.Clone(c.Nodes)}
	l.spreadOverNodes(t)
	var stopped atomic.Bool
	var running sync.WaitGroup
	l.stopAndReport = sync.OnceFunc(func() {
		stopped.Store(true)
		running.Wait()
		var rounds int64
		for i := range l.rounds {
			rounds += l.rounds[i].Load()
		}
		t.Logf("%d writes and %d reads succeeded, %d requests failed", rounds, 2*rounds, l.failed.Load())
	})
	t.Cleanup(l.stopAndReport)
	ctx := context.WithoutCancel(t.Context()) // the last requests must complete too
	for i := range l.clients {
		name := fmt.Sprintf("load-%d", i)
		putStaticCredential(t, c, name)
		running.Go(func() {
			for value := 1; !stopped.Load() && l.failed.Load() < 20; value++ {
				if err := writeAndReadLimit(ctx, l.clients[i].Load(), name, value); err != nil {
					l.failed.Add(1)
					t.Errorf("%s: %v", time.Now().UTC().Format(time.StampMilli), err)
				} else {
					l.rounds[i].Add(1)
				}
			}
		})
	}
	return l
}

// spreadOverNodes gives each node the same number of clients. A client that has left a restarting node does not return by itself.
func (l *limitLoad) spreadOverNodes(t *testing.T) {
	t.Helper()
	for i := range l.clients {
		first := i % len(l.nodes)
		l.clients[i].Store(l.cluster.Dial(t, slices.Concat(l.nodes[first:], l.nodes[:first])...))
	}
}

// awaitProgress waits until every node has served some rounds.
func (l *limitLoad) awaitProgress(t *testing.T) {
	t.Helper()
	l.spreadOverNodes(t)
	for i := range l.rounds {
		want := l.rounds[i].Load() + 3
		testcluster.Eventually(t, "the load makes progress", time.Minute, func() error {
			if got := l.rounds[i].Load(); got < want {
				return fmt.Errorf("client %d has completed %d rounds; want %d", i, got, want)
			}
			return nil
		})
	}
}

// putStaticCredential stores a credential whose secret is its name.
func putStaticCredential(t *testing.T, c *testcluster.Cluster, name string) {
	t.Helper()
	_, err := c.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{
		Namespace: "default", Name: name, Profile: "static", Fields: []*warderv1.SecretField{{Name: "secret", Value: []byte(name)}},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// writeAndReadLimit sets a credential's limit, reads the limit back, and reads the credential.
func writeAndReadLimit(ctx context.Context, c *client.Client, name string, value int) error {
	// Linearizable, because another node may have stored the credential a moment ago.
	_, err := c.Risk.SetLimit(client.Linearizable(ctx), &warderv1.SetLimitRequest{
		Limit: &warderv1.TradingLimit{Namespace: "default", Name: name, Symbols: []string{"BTCUSDT"}, MaxOrderValue: fmt.Sprint(value)},
	})
	if err != nil {
		return err
	}
	if _, err := readLimit(ctx, c, name, value); err != nil {
		return err
	}
	_, err = c.Credentials.RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: "default", Name: name})
	return err
}

// readLimit returns the revision of a limit, or an error if the limit does not have the wanted value.
func readLimit(ctx context.Context, c *client.Client, name string, want int) (revision uint64, err error) {
	read, err := c.Risk.GetLimit(client.Linearizable(ctx), &warderv1.GetLimitRequest{Namespace: "default", Name: name})
	if got := read.GetLimit().GetMaxOrderValue(); err == nil && got != fmt.Sprint(want) {
		err = fmt.Errorf("the limit of %s is %s, but %d was acknowledged", name, got, want)
	}
	return read.GetLimit().GetRevision(), err
}
