//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

// TestRollingUpgrade upgrades three nodes of the last release under load, one by one, goes back while they are held, and then finishes.
// No request may fail. The test does not run in parallel with others, because an overloaded machine causes elections.
func TestRollingUpgrade(t *testing.T) {
	old, next := buildLastRelease(t), thisRelease()
	t.Setenv(testcluster.BinaryEnv, old.path)
	softHSM := testcluster.NewSoftHSMWithoutProxy(t)
	c := testcluster.New(t, testcluster.Options{
		RoundTrip: "150ms", SnapshotEntries: 512,
		Config: func(t testing.TB, n *testcluster.Node) string {
			if n.ID == "n4" { // it tries to join under load, and SoftHSM would need much processor time to generate its keys
				return "dev: true\n"
			}
			return softHSM.Config(t, n)
		},
	})
	putStaticCredential(t, c, "written-once")
	u := rollingUpgrade{Cluster: c, old: old, next: next, load: startLimitLoad(t, c)}
	defer u.load.stopAndReport()
	u.oldFeatures = awaitFeaturesOf(t, u, old.release)
	plan := next.awaitCheckPasses(t, c)
	t.Logf("the plan:\n%s", plan)
	wantPhrases(t, plan, old.release+" -> "+next.release, "pkcs11-oaep-", "holds while one node restarts",
		"first run warder upgrade hold "+old.release)
	next.run(t, c, 0, "upgrade", "hold", old.release)
	for round := range shortOrLong(1, 5) {
		u.installOnAll(t, next)
		if err := writeAndReadLimit(t.Context(), c.Client, "written-once", 7+round); err != nil {
			t.Fatal(err)
		}
		old.awaitCheckPasses(t, c)
		u.installOnAll(t, old)
		u.readOnEveryNode(t, "written-once", 7+round)
	}
	u.installOnAll(t, next)
	next.run(t, c, 0, "upgrade", "finish", "--yes")
	u.awaitFeatures(t, version.Current().FeatureNames())

	wantPhrases(t, next.run(t, c, 2, "upgrade", "hold", old.release), "cannot be switched off")
	u.checkOldNodeCannotJoin(t)
	refused := u.downgradeTooLate(t)
	refused.Program = next.path
	refused.Start(t)
	c.WaitReady(t, refused)
	u.finish(t, next)
}

// finish stops the load, and checks the nodes' audit logs and data directories.
func (u rollingUpgrade) finish(t *testing.T, program releaseProgram) {
	t.Helper()
	u.load.stopAndReport()
	program.run(t, u.Cluster, 0, "audit", "verify")
	for _, n := range u.Nodes {
		if aside, _ := filepath.Glob(filepath.Join(n.Data, "*.damaged-*")); len(aside) > 0 {
			t.Errorf("node %s has treated its data as damaged: %v", n.ID, aside)
		}
	}
}

type rollingUpgrade struct {
	*testcluster.Cluster
	old, next    releaseProgram
	oldFeatures  []string // of the program old
	load         *limitLoad
	afterRestart func() // if set, installOnAll calls it after each node
}

// installOnAll restarts the nodes that run another program. It takes the leader whenever it can, because that is the hardest order.
func (u rollingUpgrade) installOnAll(t *testing.T, program releaseProgram) {
	t.Helper()
	for {
		u.load.awaitProgress(t)
		order := append([]*testcluster.Node{u.Leader(t)}, u.Nodes...)
		at := slices.IndexFunc(order, func(n *testcluster.Node) bool { return n.Program != program.path })
		if at < 0 {
			return
		}
		if on := u.features(t); !slices.Equal(on, u.oldFeatures) {
			t.Fatalf("the features %v are on, although a node runs release %s", on, u.old.release)
		}
		n := order[at]
		t.Logf("%s: %s gets %s (leader: %t)", time.Now().UTC().Format(time.StampMilli), n.ID, program.release, at == 0)
		n.Stop()
		n.Program = program.path
		n.Start(t)
		u.WaitReady(t, n)
		status, err := u.Dial(t, n).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if err != nil || status.GetVersion() != program.release {
			t.Fatalf("node %s reports the version %q, want %s: %v", n.ID, status.GetVersion(), program.release, err)
		}
		n.Metric(t, fmt.Sprintf("warder_build_info{goversion=%q,version=%q}", runtime.Version(), program.release)) // fails if it is missing
		if u.afterRestart != nil {
			u.afterRestart()
		}
	}
}

// features returns the names of the features that the cluster uses.
func (u rollingUpgrade) features(t *testing.T) (names []string) {
	t.Helper()
	status, err := u.Client.Upgrades.GetUpgradeStatus(client.Linearizable(t.Context()), &warderv1.GetUpgradeStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, feature := range status.GetFeatures() {
		names = append(names, feature.GetName())
	}
	return names
}

// awaitFeatures waits until exactly these features are on.
func (u rollingUpgrade) awaitFeatures(t *testing.T, want []string) {
	t.Helper()
	testcluster.Eventually(t, "the new features are on", time.Minute, func() error {
		if got := u.features(t); !slices.Equal(got, want) {
			return fmt.Errorf("%v are on; want %v", got, want)
		}
		return nil
	})
	u.load.awaitProgress(t)
}

// readOnEveryNode checks a limit's value on every node.
func (u rollingUpgrade) readOnEveryNode(t *testing.T, name string, want int) {
	t.Helper()
	for _, n := range u.Nodes {
		if _, err := readLimit(t.Context(), u.Dial(t, n), name, want); err != nil {
			t.Fatal(err)
		}
	}
}

func (u rollingUpgrade) checkOldNodeCannotJoin(t *testing.T) {
	t.Helper()
	late := u.Add(t)
	defer u.UntrackNode(late)
	defer late.Stop()
	wantPhrases(t, u.old.run(t, u.Cluster, 2, "operator", "join", "--socket", late.Socket()), "too old", "install Warder "+u.next.release)
}

// downgradeTooLate starts the old program on a follower while the new format is in use. It returns the node, which must have stopped.
func (u rollingUpgrade) downgradeTooLate(t *testing.T) *testcluster.Node {
	t.Helper()
	wantPhrases(t, u.old.run(t, u.Cluster, 2, "upgrade", "check"), "cannot be switched off")
	n := u.Others(u.Leader(t))[0]
	n.Stop()
	n.Program = u.old.path
	n.Launch(t)
	testcluster.Eventually(t, "the old program refuses the data", time.Minute, func() error {
		if n.Exited() == nil {
			return errors.New("it still runs")
		}
		return nil
	})
	_, message, _ := strings.Cut(n.LogTail(), "warder server: ")
	t.Logf("the old program says: %s", message)
	wantPhrases(t, message, "too old", "install Warder "+u.next.release, "restore a backup")
	return n
}

func wantPhrases(t *testing.T, text string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			t.Errorf("%q is missing in:\n%s", phrase, text)
		}
	}
}

// TestRollingUpgradeStopsUnderAnOlderHold upgrades one node of a cluster whose formats are held at the release before the last.
func TestRollingUpgradeStopsUnderAnOlderHold(t *testing.T) {
	earlier, old, next := testcluster.BuildRelease080(t), buildLastRelease(t), thisRelease()
	t.Setenv(testcluster.BinaryEnv, earlier)
	c := testcluster.New(t, testcluster.Options{RoundTrip: "150ms"})
	c.Run(t, "upgrade", "hold", "0.8.0")
	install := func(n *testcluster.Node, program releaseProgram) {
		n.Stop()
		n.Program = program.path
		n.Start(t)
	}
	for _, n := range c.Nodes {
		install(n, old)
		c.WaitReady(t, n)
	}
	wantPhrases(t, next.run(t, c, 2, "upgrade", "check"), "run warder upgrade finish")
	first := c.Nodes[0]
	install(first, next)
	awaitMigrationProblem(t, c, first, "the formats are held at 0.8.0")

	// The node runs no job, so it must not keep the leadership.
	testcluster.Eventually(t, "the waiting node has led", time.Minute, func() error {
		if strings.Contains(first.FullLog(t), "hands the leadership over") {
			return nil
		}
		if leader := c.Leader(t); leader != first { // only an election can make it the leader
			leader.Kill()
			leader.Start(t)
			c.WaitReady(t, leader)
		}
		return errors.New(first.LogTail())
	})
	testcluster.Eventually(t, "another node leads", time.Minute, func() error {
		if c.Leader(t) == first {
			return errors.New("the waiting node does")
		}
		return nil
	})
	old.run(t, c, 0, "secret", "put", "shop/db", "--generate", "password")
	next.run(t, c, 0, "upgrade", "finish", "--yes", "--endpoint", first.Endpoint())
	c.WaitReady(t, first)
	next.run(t, c, 0, "secret", "show", "shop/db", "--endpoint", first.Endpoint())
}
