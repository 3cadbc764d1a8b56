//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/workload"
)

// killDuringJoin adds a node, and kills the new node or the leader while it joins. The new node must become a member and have all data. At
// the end, killDuringJoin removes it again, so that the cluster does not grow.
func killDuringJoin(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, random *rand.Rand) []*testcluster.Node {
	t.Helper()
	added := cluster.Add(t)
	victim := []*testcluster.Node{added, cluster.Leader(t)}[random.IntN(2)]
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		_, _ = cluster.TryRun("operator", "join", "--socket", added.Socket()) // it may fail; tryJoin checks the result
	}()
	testcluster.Sleep(t, time.Duration(random.IntN(400))*time.Millisecond)
	victim.Kill()
	<-finished
	victim.Start(t)
	joinUnderLoad(t, cluster, load, added)
	load.RecordReadsFrom(t, added)
	verifyAuditLog(t, cluster, added, cluster.Others(added))
	testcluster.Eventually(t, "node "+added.ID+" is removed", time.Minute, func() error { return tryRemove(t, cluster, added) })
	cluster.UntrackNode(added)
	added.Kill()
	return nil
}

func joinUnderLoad(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, added *testcluster.Node) {
	t.Helper()
	resume := load.PauseRotations()
	defer resume()
	testcluster.Eventually(t, "node "+added.ID+" is a member", time.Minute, func() error { return tryJoin(t, cluster, added) })
}

// tryJoin does the next thing that an operator would do to make n a member. It returns nil once n is a member and ready.
//
// If n was killed during its first attempt, the cluster may know n while n does not know the cluster. The cluster must then remove n
// first. In the opposite case, n must start again with an empty disk.
func tryJoin(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node) error {
	member, err := isMember(t, cluster, n)
	if err != nil || member && testcluster.CheckReady(t, cluster.Dial(t, n)) == nil {
		return err
	}
	out, err := cluster.TryRun("operator", "join", "--socket", n.Socket())
	switch {
	case err != nil && strings.Contains(out, "is a member already"):
		out, err = cluster.TryRun("operator", "remove", n.ID, "--yes", "--no-wait")
	case err != nil && strings.Contains(out, "belongs to a cluster already"):
		if member, checkErr := isMember(t, cluster, n); member || checkErr != nil { // it may have become a member since the first check
			break
		}
		n.Kill()
		if err := os.RemoveAll(n.Data); err != nil {
			return err
		}
		n.Start(t)
	}
	return fmt.Errorf("the node is not ready yet: %w", errors.Join(err, errors.New(out)))
}

// verifyAuditLog verifies the audit logs through a node. If a joining node had to start again with an empty disk, its first log is
// lost. A removed node may have lost its last entries. verifyAuditLog acknowledges both, as an operator would.
func verifyAuditLog(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node, mustKeepLogs []*testcluster.Node) {
	t.Helper()
	acknowledge := regexp.MustCompile(`warder (audit acknowledge warder/audit/(\w+)/\S+ --entries \d+)`)
	testcluster.Eventually(t, "the audit log of node "+n.ID+" is proved", 5*time.Minute, func() error { // each attempt reads all logs
		out, err := cluster.TryRun("audit", "verify", "--endpoint", n.Endpoint())
		if err == nil {
			return nil
		}
		for _, next := range acknowledge.FindAllStringSubmatch(out, -1) {
			if !slices.ContainsFunc(mustKeepLogs, func(member *testcluster.Node) bool { return member.ID == next[2] }) {
				cluster.Run(t, append(strings.Fields(next[1]), "--reason", "killed while it joined or left")...)
			}
		}
		return fmt.Errorf("%w: %s", err, out)
	})
}

// isMember reports whether the other nodes know n as a member.
func isMember(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node) (bool, error) {
	others := cluster.Dial(t, cluster.Others(n)...)
	members, err := others.Cluster.ListMembers(client.Linearizable(t.Context()), &warderv1.ListMembersRequest{})
	return slices.ContainsFunc(members.GetMembers(), func(m *warderv1.Member) bool { return m.GetId() == n.ID }), err
}

// killDuringRemoval adds a node and removes another one, and kills one of the remaining nodes meanwhile. The removed node must not
// answer clients any more.
func killDuringRemoval(t *testing.T, cluster *testcluster.Cluster, load *workload.Workload, random *rand.Rand) []*testcluster.Node {
	t.Helper()
	added := cluster.Add(t)
	joinUnderLoad(t, cluster, load, added)
	cluster.WaitReady(t, added)
	verifyAuditLog(t, cluster, added, cluster.Others(added))
	removed := cluster.Nodes[random.IntN(3)]
	remaining := cluster.Others(removed)
	victim := remaining[random.IntN(len(remaining))]
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		_, _ = cluster.TryRun("operator", "remove", removed.ID, "--yes", "--no-wait") // it may fail; tryRemove checks the result
	}()
	testcluster.Sleep(t, time.Duration(random.IntN(200))*time.Millisecond)
	victim.Kill()
	<-finished
	victim.Start(t)
	testcluster.Eventually(t, "node "+removed.ID+" is removed", time.Minute, func() error { return tryRemove(t, cluster, removed) })
	testcluster.Eventually(t, "node "+removed.ID+" stops answering clients", time.Minute, func() error {
		if testcluster.CheckReady(t, cluster.Dial(t, removed)) == nil {
			return errors.New("the removed node still says that it is ready")
		}
		return nil
	})
	cluster.UntrackNode(removed)
	return nil
}

// tryRemove returns nil once n is not a member any more. Until then it tries again to remove n, through another node.
func tryRemove(t testing.TB, cluster *testcluster.Cluster, n *testcluster.Node) error {
	member, err := isMember(t, cluster, n)
	if err != nil || !member {
		return err
	}
	_, err = cluster.TryRun("operator", "remove", n.ID, "--yes", "--no-wait", "--endpoint", cluster.Others(n)[0].Endpoint())
	return fmt.Errorf("the node is still a member: %w", err)
}
