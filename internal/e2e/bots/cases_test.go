package bots_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
)

// noon is when most bots begin: on a Monday, and far from a change of the day.
var noon = time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)

// sample returns all cases. With -short, the seed chooses one of them.
func sample[T any](t *testing.T, cases []T) []T {
	t.Helper()
	if len(cases) == 0 {
		t.Fatal("the test has no case")
	}
	if testing.Short() {
		return []T{pick(seedtest.Rand(t), cases...)}
	}
	return cases
}

// quick returns all cases. With -short, it returns the named ones.
func quick[T any](t *testing.T, cases map[string]T, names ...string) map[string]T {
	t.Helper()
	if !testing.Short() {
		return cases
	}
	maps.DeleteFunc(cases, func(name string, _ T) bool { return !slices.Contains(names, name) })
	if len(cases) != len(names) {
		t.Fatalf("one of %q is no case", names)
	}
	return cases
}

// longFormOf skips a test with -short. Its argument is the quick test of the same promise.
func longFormOf(t *testing.T, _ func(*testing.T)) {
	t.Helper()
	if testing.Short() {
		t.Skip("only in the long form")
	}
}

// step runs a part of a test, and names it if it fails. Virtual time allows no subtests.
func step(t *testing.T, name string, run func()) {
	t.Helper()
	hadFailed := t.Failed()
	defer func() {
		if t.Failed() && !hadFailed {
			t.Logf("the step %q has failed", name)
		}
	}()
	run()
}

// withNode runs a parallel test in virtual time, with a node that reaches all simulated exchanges.
func withNode(t *testing.T, test func(*testing.T, *fixture)) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.startNode(t)
		test(t, f)
	})
}

// forEachInVirtualTime calls runInVirtualTime for a sample of the exchanges.
func forEachInVirtualTime(t *testing.T, exchanges []*exchange, test func(*testing.T, *fixture, *exchange)) {
	for _, e := range sample(t, exchanges) {
		runInVirtualTime(t, e.name, e, test)
	}
}

// runInVirtualTime runs a subtest with a virtual node that reaches one exchange. Its fixture runs neither commands nor agents.
func runInVirtualTime(t *testing.T, name string, e *exchange, test func(*testing.T, *fixture, *exchange)) {
	t.Run(name, func(t *testing.T) {
		memnet.TestAt(t, noon.Add(3*time.Hour), func(t *testing.T) {
			stub, err := stubexchange.New(stubexchange.Key{})
			must(t, err)
			node := startVirtualNode(t, 1, stub)
			test(t, &fixture{stubs: map[string]*stubexchange.Server{e.name: stub}, latency: 10 * time.Millisecond, operator: node.owner, bot: node.bot}, e)
		})
	})
}
