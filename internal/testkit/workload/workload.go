package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload/history"
)

// namespace is the namespace of everything that the workload creates.
const namespace = "work"

// Workload is a set of clients that send requests to a cluster. Start starts them; Finish or Stop ends them.
type Workload struct {
	cluster *testcluster.Cluster
	history *history.Log
	random  *rand.Rand
	cancel  context.CancelFunc
	running sync.WaitGroup
	// The next three fields do not change after Start.
	fixtures
	registers          [registerCount]*register
	simulateViolations bool // see StartWithFakeViolations

	mu         sync.Mutex
	answered   map[string][]string  // guarded by mu: node ID -> IDs of the requests that the node answered
	violations []error              // guarded by mu: wrong responses that a client noticed itself
	failures   map[string]int       // guarded by mu: reason -> number of failed requests
	writes     int                  // guarded by mu: acknowledged writes of registers
	copies     []context.CancelFunc // guarded by mu: stop the clients of copied nodes, see UseCopiedNode

	rotationsPaused atomic.Bool
	firstValues     sync.Map // with simulateViolations: a credential's name -> the value that all its linearizable reads return
}

// Start creates the workload's identities, credentials and keys, and starts its clients. Together they send some tens of requests
// per second to each node.
func Start(t testing.TB, cluster *testcluster.Cluster) *Workload {
	t.Helper()
	return start(t, cluster, false)
}

// StartWithFakeViolations starts a workload whose history looks as if the nodes broke four promises: some linearizable reads are stale,
// revocations have no effect, tokens can be used once more than they allow, and some requests have no audit record. Tests use it to
// show that the checks find such faults.
func StartWithFakeViolations(t testing.TB, cluster *testcluster.Cluster) *Workload {
	t.Helper()
	return start(t, cluster, true)
}

func start(t testing.TB, cluster *testcluster.Cluster, simulateViolations bool) *Workload {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	w := &Workload{
		cluster: cluster, history: history.NewLog(), random: seedtest.Rand(t), cancel: cancel, simulateViolations: simulateViolations,
		answered: map[string][]string{}, failures: map[string]int{},
	}
	for i := range w.registers {
		w.registers[i] = &register{slot: i}
	}
	t.Cleanup(w.Stop)
	w.createFixtures(t)
	w.startReadersAndWriters(ctx)
	w.startDeleteClient(ctx)
	w.startLimitedUseTokens(ctx)
	w.startEnrolments(ctx)
	w.startRevocations(ctx)
	w.startSigners(ctx)
	w.startDevices(ctx)
	w.startRotations(ctx)
	return w
}

// repeat calls f until ctx ends, in its own goroutine. It waits between the calls, for interval on average.
func (w *Workload) repeat(ctx context.Context, interval time.Duration, f func(count int)) {
	w.running.Go(func() {
		for count := 0; sleep(ctx, interval/2+time.Duration(w.random.Int64N(int64(interval)))); count++ {
			f(count)
		}
	})
}

// sleep waits for the duration, and reports whether ctx is still active.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// reportViolation records a violation that a client noticed itself.
func (w *Workload) reportViolation(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.violations) < maxFindings {
		w.violations = append(w.violations, err)
	}
}

// record adds an operation to the history.
func (w *Workload) record(op history.Op) {
	w.history.Add(op)
	if op.Kind != history.Write || op.Outcome != history.Done {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes++
}

// Writes returns the number of writes that were acknowledged so far.
func (w *Workload) Writes() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.writes
}

// WaitForWrites waits until count more writes are acknowledged. This shows that the cluster is working.
func (w *Workload) WaitForWrites(t testing.TB, count int) {
	t.Helper()
	before := w.Writes()
	testcluster.Eventually(t, fmt.Sprintf("%d writes are acknowledged", count), max(time.Minute, time.Duration(count)*time.Second), func() error {
		if done := w.Writes() - before; done < count {
			return fmt.Errorf("only %d writes were acknowledged", done)
		}
		return nil
	})
}

// Stop stops all clients and waits for their last responses.
func (w *Workload) Stop() {
	w.cancel()
	w.mu.Lock()
	for _, cancel := range w.copies {
		cancel()
	}
	w.mu.Unlock()
	w.running.Wait()
}

// errSetup means that the workload could not create its fixtures, although no fault was injected yet.
var errSetup = errors.New("cannot set up the workload")
