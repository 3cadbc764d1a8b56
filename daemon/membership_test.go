package daemon_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/internal/testkit/testnode"
)

func unseal(t *testing.T, n *testnode.Node) {
	t.Helper()
	if _, err := n.SocketClient(t).System.Unseal(t.Context(), &warderv1.UnsealRequest{}); err != nil {
		t.Fatal(err)
	}
}

// TestSealedNodeFollowsTheCluster starts a member whose HSM has lost its keys. The node must stay sealed, but receive the cluster's
// changes.
func TestSealedNodeFollowsTheCluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, run := testnode.StartTwo(t)
		if err := run.End(); err != nil {
			t.Fatal(err)
		}
		loseKeys(t, two)
		again := two.Launch(t)
		testnode.Eventually(t, "the sealed node follows", func() error {
			behind, ahead := two.Status(t), one.Status(t)
			if !behind.GetSealed() {
				t.Fatal("a node without its HSM is not sealed")
			}
			if behind.GetLeaderId() == "" || behind.GetAppliedIndex() < ahead.GetAppliedIndex() {
				return errors.New("the sealed node lacks changes")
			}
			return nil
		})
		if err := again.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestRestartedNodeFollowsUnknownLeader starts a member again after another node has joined and become the leader. The restarted member
// does not know that node yet, but must follow it.
//
//suite:slow
func TestRestartedNodeFollowsUnknownLeader(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, three, four := testnode.NewMember(t, "one").StartCluster(t), testnode.NewMember(t, "two"), testnode.NewMember(t, "three"), testnode.NewMember(t, "four")
		runs := map[string]*testnode.Running{}
		admit := func(n *testnode.Node, voters int) {
			runs[n.Config.Node] = n.Launch(t)
			if err := n.Join(t, one); err != nil {
				t.Fatalf("join: %v\n%s", err, n.Output)
			}
			one.AwaitVoters(t, voters)
		}
		admit(two, 2)
		admit(three, 3)
		if err := runs["three"].End(); err != nil {
			t.Fatal(err)
		}
		admit(four, 4)
		// Raft hands the lead to the first voter that is up to date. Without node two, that is the new member.
		if _, err := one.Client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "two"}); err != nil {
			t.Fatal(err)
		}
		testnode.Eventually(t, "the new member leads", func() error {
			if leader := four.Status(t).GetLeaderId(); leader != "four" {
				_, err := one.Client.Cluster.StepDown(t.Context(), &warderv1.StepDownRequest{})
				return errors.Join(errors.New("led by "+leader), err)
			}
			return nil
		})
		again := three.Launch(t)
		testnode.Eventually(t, "the restarted member is up to date", func() error {
			status := three.Status(t)
			if status.GetLeaderId() != "four" || status.GetAppliedIndex() < four.Status(t).GetAppliedIndex() || len(status.GetProblems()) > 0 {
				return errors.New(status.String())
			}
			return nil
		})
		for _, run := range []*testnode.Running{again, runs["two"], runs["four"]} {
			if err := run.End(); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestRemovedNodeStopsServing removes a node while it runs, and then starts it again with its old data. It must refuse requests both
// times.
//
//suite:slow
func TestRemovedNodeStopsServing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, run := testnode.StartTwo(t)
		const list = "/warder.v1.ClusterService/ListMembers"
		if got := two.Post(t, one.Operator, list, `{}`); got.Status != http.StatusOK {
			t.Fatalf("a member: %d %s", got.Status, got.Body)
		}
		if _, err := one.Client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "two"}); err != nil {
			t.Fatal(err)
		}
		testnode.Eventually(t, "the removed node refuses", func() error {
			if got := two.Post(t, one.Operator, list, `{}`); got.Reason != "STALE" {
				return fmt.Errorf("the removed node answers %d %s", got.Status, got.Reason)
			}
			return nil
		})
		// It cannot know a token that was created after its removal, so it must not call the token invalid.
		fresh := one.JoinToken(t, "three", "sha256:"+strings.Repeat("0", 64))
		if got := two.Post(t, two.Caller(t, nil), "/warder.v1.ClusterService/JoinCluster", fmt.Sprintf(`{"token":%q}`, fresh)); got.Reason != "NO_LEADER" {
			t.Errorf("a join token created after the removal: %d %s", got.Status, got.Body)
		}
		if err := run.End(); err != nil {
			t.Fatal(err)
		}
		again := two.Launch(t)
		testnode.Eventually(t, "the node has tried to open the keyring", func() error { // it fails if the node still received the keyring without its key
			status := two.Status(t)
			if problems := strings.Join(status.GetProblems(), "\n"); status.GetSealed() && !strings.Contains(problems, "not sealed to this key") {
				return errors.New(problems)
			}
			return nil
		})
		for range 50 {
			if got := two.Post(t, one.Operator, list, `{}`); got.Status == http.StatusOK {
				t.Fatal("the removed node answers requests from its old data")
			}
		}
		if err := connectAsNode(t, one, certificateOnDisk(t, two)); err == nil {
			t.Error("a member answers the removed node")
		}
		got := one.Post(t, one.Operator, list, `{}`)
		if members, _, _ := strings.Cut(string(got.Body), "removedMembers"); got.Status != http.StatusOK || strings.Contains(members, `"two"`) {
			t.Errorf("the list of members: %d %s", got.Status, got.Body)
		}
		if err := again.End(); err != nil {
			t.Error(err)
		}
	})
}

// certificateOnDisk returns the certificate in the node's node.json.
func certificateOnDisk(t *testing.T, n *testnode.Node) *tls.Certificate {
	t.Helper()
	identity, err := seal.LoadNodeIdentity(n.Config.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(identity.Certificate, identity.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return &pair
}

// TestNodeCannotRemoveItself asks a node to remove itself. It must refuse: after it has left the Raft configuration, it could not
// complete the removal.
func TestNodeCannotRemoveItself(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two, run := testnode.StartTwo(t)
		const remove = "/warder.v1.ClusterService/RemoveMember"
		if got := two.Post(t, one.Operator, remove, `{"nodeId":"two"}`); got.Reason != "ILLEGAL_STATE" {
			t.Errorf("asking the node to remove itself: got %d %s, want ILLEGAL_STATE", got.Status, got.Body)
		}
		if got := one.Post(t, one.Operator, remove, `{"nodeId":"two"}`); got.Status != http.StatusOK {
			t.Errorf("asking another node to remove it: got %d %s", got.Status, got.Body)
		}
		if got := one.Post(t, one.Operator, remove, `{"nodeId":"two"}`); got.Reason != "NOT_FOUND" {
			t.Errorf("asking to remove it a second time: got %d %s, want NOT_FOUND", got.Status, got.Body)
		}
		if err := run.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestStatusWithoutLeaderHasNoStaleness starts only one of two members. It has had no contact with a leader since its start,
// so its status must not contain a staleness.
func TestStatusWithoutLeaderHasNoStaleness(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two := testnode.NewMember(t, "one"), testnode.NewMember(t, "two")
		runs := []*testnode.Running{one.Launch(t), two.Launch(t)}
		one.InitCluster(t)
		if err := two.Join(t, one); err != nil {
			t.Fatalf("join: %v\n%s", err, two.Output)
		}
		for _, n := range []*testnode.Node{one, two} {
			if n.Status(t).GetStaleness() == nil {
				t.Errorf("node %s reports ready although it cannot know whether it is up to date", n.Config.Node)
			}
		}
		one.AwaitVoters(t, 2)
		for _, run := range runs {
			if err := run.End(); err != nil {
				t.Fatal(err)
			}
		}
		alone := two.Launch(t)
		testnode.Eventually(t, "the node reports that it has no leader", func() error {
			status := two.Status(t)
			problems := strings.Join(status.GetProblems(), "\n")
			if status.GetStaleness() != nil || strings.Contains(problems, "2562047h") {
				t.Fatalf("the status has a staleness of %s: %s", status.GetStaleness().AsDuration(), problems)
			}
			if !strings.Contains(problems, "no contact with a leader since it started") {
				return errors.New(problems)
			}
			return nil
		})
		if err := alone.End(); err != nil {
			t.Error(err)
		}
	})
}

//suite:slow
func TestRemovingTheFirstEndpointAsksAnotherNode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		var endpoints string
		for _, n := range f.Nodes {
			endpoints += " --endpoint https://" + n.Config.API.Listen[0]
		}
		f.Warder("operator remove one --yes"+endpoints, "node one is removed")
		f.Fails("operator remove one --yes --endpoint https://"+f.Nodes[1].Config.API.Listen[0], "NOT_FOUND")
	})
}
