package cluster_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
)

func handleTestQuery(ctx context.Context, id string, request []byte) ([]byte, error) {
	switch string(request) {
	case "name":
		return []byte(id), nil
	case "largest":
		return make([]byte, cluster.MaxQuery), nil
	case "too large":
		return make([]byte, cluster.MaxQuery+1), nil
	case "wait":
		<-ctx.Done()
	}
	return nil, errors.New("unknown request")
}

func TestQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 2, clustertest.WithQueryHandler(handleTestQuery))
		node := c.Node("n1")
		for _, id := range c.IDs() {
			if got, err := node.Query(t.Context(), id, []byte("name")); err != nil || string(got) != id {
				t.Errorf("query %s: got %q, %v", id, got, err)
			}
			for request, want := range map[string]string{"other": id + ": unknown request", "too large": "at most"} {
				if _, err := node.Query(t.Context(), id, []byte(request)); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("query %q on %s: got %v, want an error with %q", request, id, err, want)
				}
			}
		}
		if _, err := node.Query(t.Context(), "n3", nil); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("query an unknown node: got %v, want ErrNotMember", err)
		}
		var waiting sync.WaitGroup
		waiting.Go(func() { _, _ = node.Query(t.Context(), "n2", []byte("wait")) })
		synctest.Wait()
		c.Stop("n2") // fails the test if the running handler keeps the node from stopping
		waiting.Wait()
		c.StopAll()
	})
}

func TestQueryDoesNotDelayOtherRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t, 2, clustertest.WithQueryHandler(handleTestQuery))
		c.Network.LimitRate("n2", 1<<20)
		var querying sync.WaitGroup
		querying.Go(func() {
			if got, err := c.Node("n2").Query(t.Context(), "n1", []byte("largest")); err != nil || len(got) != cluster.MaxQuery {
				t.Errorf("got %d bytes, %v", len(got), err)
			}
		})
		time.Sleep(100 * time.Millisecond)
		start := time.Now()
		put(t, c, "n2", "a", "1")
		checkRead(t, c, "n2", "a", "1")
		if took := time.Since(start); took > 100*time.Millisecond {
			t.Errorf("a write and a read took %v during a query", took)
		}
		querying.Wait()
		c.StopAll()
	})
}
