//go:build e2e

package speed_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"warder/cluster"
	"warder/cluster/clustertest"
	"warder/internal/testkit/testcluster"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// TestStateMachine measures the Raft log and the state machine alone: transactions that each store one encrypted record of 300 bytes, on three
// nodes in this process, over mutual TLS. TestCluster measures the same with everything that a request needs.
func TestStateMachine(t *testing.T) {
	db := newReplicatedDB(t, 3)
	duration := time.Duration(shortOrLong(200, 1000)) * time.Millisecond
	r := &table{title: "Transactions of the state machine, three nodes, without requests", columns: []string{"writers", "per second", "of the disk baseline", "CPU of all nodes, µs", "p50 ms", "p99 ms", "p99.9 ms"}}
	var count atomic.Int64
	value := bytes.Repeat([]byte("x"), 300)
	for _, writers := range []int{1, 64} {
		var disk []float64
		var writes rounds
		for range shortOrLong(1, 5) {
			disk = append(disk, measureDisk(t, t.TempDir(), duration/3))
			writes = append(writes, measureFor(t, ownProcess(), writers, duration, func(int) error {
				return db.Update(context.Background(), func(tx *kv.Tx) error {
					tx.Put(kv.K("record", "bulk", fmt.Sprint(count.Add(1))), value)
					return nil
				})
			}))
		}
		r.add(fmt.Sprint(writers), spread(writes.values(perSecond)), spread(ratios(writes.values(perSecond), disk)), spread(writes.values(cpu)),
			writes.medianText(p50), writes.medianText(p99), writes.medianText(p999))
		r.add("disk baseline, 1 writer", spread(disk), "1", "", "", "", "")
	}
	r.publish(t)
}

// machine adapts kv.Store to the interface that package cluster needs.
type machine struct{ *kv.Store }

func (m machine) Snapshot() (cluster.Snapshot, error) { return m.Store.Snapshot() }

// newReplicatedDB starts a number of nodes and returns the first one's database. The first one is the leader.
func newReplicatedDB(t *testing.T, count int) *kv.DB {
	t.Helper()
	ring, err := keyring.New(rand.Reader)
	expectNoError(t, err)
	keys := &keyring.Holder{}
	keys.Set(ring)
	ca, dir := clustertest.NewCA(t, "example.test"), t.TempDir()
	var leader *cluster.Node
	var db *kv.DB
	for i := range count {
		id := fmt.Sprintf("n%d", i+1)
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		expectNoError(t, err)
		store, err := kv.OpenStore(kv.StoreConfig{Dir: filepath.Join(dir, id, "state")})
		expectNoError(t, err)
		node, err := cluster.Open(cluster.Config{ID: id, Dir: filepath.Join(dir, id, "raft"), Advertise: listener.Addr().String(),
			Machine: machine{store}, Listener: listener, TLS: ca.NodeTLS(id), Bootstrap: i == 0})
		expectNoError(t, err)
		runUntilCleanup(t, store.Run, store.Close)
		runUntilCleanup(t, node.Run, func() error { return nil })
		if i == 0 {
			leader, db = node, kv.New(store, node, keys)
		} else {
			expectNoError(t, leader.Admit(t.Context(), id, listener.Addr().String()))
		}
	}
	testcluster.Eventually(t, "all nodes are voters", time.Minute, func() error {
		members, err := leader.Members(t.Context())
		for _, member := range members {
			if !member.Voter {
				err = errors.Join(err, fmt.Errorf("node %s is not a voter yet", member.ID))
			}
		}
		return err
	})
	return db
}

// runUntilCleanup calls run in the background. At the end of the test, it cancels run's context, waits for it and calls closeFunc.
func runUntilCleanup(t *testing.T, run func(context.Context) error, closeFunc func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	finished := make(chan error, 1)
	go func() { finished <- run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := errors.Join(<-finished, closeFunc()); err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}
