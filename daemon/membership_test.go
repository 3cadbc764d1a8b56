package daemon_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/seal"
)

// eventually repeats ask until it returns nil.
func eventually(t *testing.T, what string, ask func() error) {
	t.Helper()
	tick, limit := time.NewTicker(20*time.Millisecond), time.After(testTimeout)
	defer tick.Stop()
	for {
		err := ask()
		if err == nil {
			return
		}
		select {
		case <-limit:
			t.Fatalf("%s: %v", what, err)
		case <-tick.C:
		}
	}
}

func (n *testNode) joinToken(t *testing.T, node, fingerprint string) string {
	t.Helper()
	answer, err := n.client.Cluster.CreateJoinToken(t.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: node, HsmFingerprint: fingerprint, Ttl: durationpb.New(time.Minute),
	})
	if err != nil {
		t.Fatal(err)
	}
	return answer.GetToken()
}

func (n *testNode) seal(t *testing.T) {
	t.Helper()
	if _, err := n.socketClient(t).System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
		t.Fatal(err)
	}
}

func (n *testNode) unseal(t *testing.T) {
	t.Helper()
	if _, err := n.socketClient(t).System.Unseal(t.Context(), &warderv1.UnsealRequest{}); err != nil {
		t.Fatal(err)
	}
}

// memberRoundTrip lets a leader stay the leader while a busy machine delays its heartbeats for seconds. With the default, it steps down
// after 330 ms, and the outcome of a change is then unknown. Single nodes keep the default, because it elects them sooner.
const memberRoundTrip = 250 * time.Millisecond

// newMember is like newTestNode, for a cluster of several nodes.
func newMember(t *testing.T, name string) *testNode {
	t.Helper()
	n := newTestNode(t, name)
	n.cfg.Cluster.RoundTrip = memberRoundTrip
	return n
}

// join makes the node a member of the cluster that another node belongs to.
func (n *testNode) join(t *testing.T, through *testNode) error {
	t.Helper()
	if n.cfg.Cluster.RoundTrip != memberRoundTrip || through.cfg.Cluster.RoundTrip != memberRoundTrip {
		t.Fatal("create the nodes of a cluster with newMember")
	}
	local := n.socketClient(t)
	status, err := local.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = local.System.JoinCluster(t.Context(), &warderv1.SystemServiceJoinClusterRequest{
		Token:     through.joinToken(t, n.cfg.Node, status.GetHsm().GetNodeKeyFingerprint()),
		Endpoints: []string{"https://" + through.cfg.API.Advertise}, CaCertificatePem: through.authority,
	})
	return err
}

// startTwoNodes starts two nodes that are the members of a new cluster. The caller ends the second one with run.
func startTwoNodes(t *testing.T) (one, two *testNode, run *running) {
	t.Helper()
	one, two = newMember(t, "one").startCluster(t), newMember(t, "two")
	run = two.launch(t)
	if err := two.join(t, one); err != nil {
		t.Fatalf("join: %v\n%s", err, two.output)
	}
	one.awaitVoters(t, 2)
	return one, two, run
}

func (n *testNode) status(t *testing.T) *warderv1.GetStatusResponse {
	t.Helper()
	status, err := n.socketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return status
}

func (n *testNode) awaitVoters(t *testing.T, want int) {
	t.Helper()
	eventually(t, "all nodes vote", func() error {
		members, err := n.client.Cluster.ListMembers(t.Context(), &warderv1.ListMembersRequest{})
		voters := 0
		for _, member := range members.GetMembers() {
			if member.GetVoter() {
				voters++
			}
		}
		if err == nil && voters != want {
			err = fmt.Errorf("%d vote", voters)
		}
		return err
	})
}

// TestSealedNodeFollowsTheCluster starts a member whose HSM has lost its keys. The node must stay sealed, but receive the cluster's
// changes.
func TestSealedNodeFollowsTheCluster(t *testing.T) {
	t.Parallel()
	one, two, run := startTwoNodes(t)
	if err := run.end(); err != nil {
		t.Fatal(err)
	}
	two.loseKeys(t)
	again := two.launch(t)
	eventually(t, "the sealed node follows", func() error {
		behind, ahead := two.status(t), one.status(t)
		if !behind.GetSealed() {
			t.Fatal("a node without its HSM is not sealed")
		}
		if behind.GetLeaderId() == "" || behind.GetAppliedIndex() < ahead.GetAppliedIndex() {
			return errors.New("the sealed node lacks changes")
		}
		return nil
	})
	if err := again.end(); err != nil {
		t.Error(err)
	}
}

// TestRestartedNodeFollowsUnknownLeader starts a member again after another node has joined and become the leader. The restarted member
// does not know that node yet, but must follow it.
func TestRestartedNodeFollowsUnknownLeader(t *testing.T) {
	t.Parallel()
	one, two, three, four := newMember(t, "one").startCluster(t), newMember(t, "two"), newMember(t, "three"), newMember(t, "four")
	runs := map[string]*running{}
	admit := func(n *testNode, voters int) {
		runs[n.cfg.Node] = n.launch(t)
		if err := n.join(t, one); err != nil {
			t.Fatalf("join: %v\n%s", err, n.output)
		}
		one.awaitVoters(t, voters)
	}
	admit(two, 2)
	admit(three, 3)
	if err := runs["three"].end(); err != nil {
		t.Fatal(err)
	}
	admit(four, 4)
	// Raft hands the lead to the first voter that is up to date. Without node two, that is the new member.
	if _, err := one.client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "two"}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the new member leads", func() error {
		if leader := four.status(t).GetLeaderId(); leader != "four" {
			_, err := one.client.Cluster.StepDown(t.Context(), &warderv1.StepDownRequest{})
			return errors.Join(errors.New("led by "+leader), err)
		}
		return nil
	})
	again := three.launch(t)
	eventually(t, "the restarted member is up to date", func() error {
		status := three.status(t)
		if status.GetLeaderId() != "four" || status.GetAppliedIndex() < four.status(t).GetAppliedIndex() || len(status.GetProblems()) > 0 {
			return errors.New(status.String())
		}
		return nil
	})
	for _, run := range []*running{again, runs["two"], runs["four"]} {
		if err := run.end(); err != nil {
			t.Error(err)
		}
	}
}

// TestRemovedNodeStopsServing removes a node while it runs, and then starts it again with its old data. It must refuse requests both
// times.
func TestRemovedNodeStopsServing(t *testing.T) {
	t.Parallel()
	one, two, run := startTwoNodes(t)
	const list = "/warder.v1.ClusterService/ListMembers"
	if got := two.post(t, one.operator, list, `{}`); got.status != http.StatusOK {
		t.Fatalf("a member: %d %s", got.status, got.body)
	}
	if _, err := one.client.Cluster.RemoveMember(t.Context(), &warderv1.RemoveMemberRequest{NodeId: "two"}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the removed node refuses", func() error {
		if got := two.post(t, one.operator, list, `{}`); got.reason != "STALE" {
			return fmt.Errorf("the removed node answers %d %s", got.status, got.reason)
		}
		return nil
	})
	// It cannot know a token that was created after its removal, so it must not call the token invalid.
	fresh := one.joinToken(t, "three", "sha256:"+strings.Repeat("0", 64))
	if got := two.post(t, two.caller(t, nil), "/warder.v1.ClusterService/JoinCluster", fmt.Sprintf(`{"token":%q}`, fresh)); got.reason != "NO_LEADER" {
		t.Errorf("a join token created after the removal: %d %s", got.status, got.body)
	}
	if err := run.end(); err != nil {
		t.Fatal(err)
	}
	again := two.launch(t)
	eventually(t, "the node has tried to open the keyring", func() error { // it fails if the node still received the keyring without its key
		status := two.status(t)
		if problems := strings.Join(status.GetProblems(), "\n"); status.GetSealed() && !strings.Contains(problems, "not sealed to this key") {
			return errors.New(problems)
		}
		return nil
	})
	for range 50 {
		if got := two.post(t, one.operator, list, `{}`); got.status == http.StatusOK {
			t.Fatal("the removed node answers requests from its old data")
		}
	}
	if err := one.connectAsNode(t, two.certificateOnDisk(t)); err == nil {
		t.Error("a member answers the removed node")
	}
	if got := one.post(t, one.operator, list, `{}`); got.status != http.StatusOK || strings.Contains(string(got.body), `"two"`) {
		t.Errorf("the list of members: %d %s", got.status, got.body)
	}
	if err := again.end(); err != nil {
		t.Error(err)
	}
}

// certificateOnDisk returns the certificate in the node's node.json.
func (n *testNode) certificateOnDisk(t *testing.T) *tls.Certificate {
	t.Helper()
	identity, err := seal.LoadNodeIdentity(n.cfg.DataDir)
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
	t.Parallel()
	one, two, run := startTwoNodes(t)
	const remove = "/warder.v1.ClusterService/RemoveMember"
	if got := two.post(t, one.operator, remove, `{"nodeId":"two"}`); got.reason != "ILLEGAL_STATE" {
		t.Errorf("asking the node to remove itself: got %d %s, want ILLEGAL_STATE", got.status, got.body)
	}
	if got := one.post(t, one.operator, remove, `{"nodeId":"two"}`); got.status != http.StatusOK {
		t.Errorf("asking another node to remove it: got %d %s", got.status, got.body)
	}
	if got := one.post(t, one.operator, remove, `{"nodeId":"two"}`); got.reason != "NOT_FOUND" {
		t.Errorf("asking to remove it a second time: got %d %s, want NOT_FOUND", got.status, got.body)
	}
	if err := run.end(); err != nil {
		t.Error(err)
	}
}

// TestStatusWithoutLeaderHasNoStaleness starts only one of two members. It has had no contact with a leader since its start,
// so its status must not contain a staleness.
func TestStatusWithoutLeaderHasNoStaleness(t *testing.T) {
	t.Parallel()
	one, two := newMember(t, "one"), newMember(t, "two")
	runs := []*running{one.launch(t), two.launch(t)}
	one.initCluster(t)
	if err := two.join(t, one); err != nil {
		t.Fatalf("join: %v\n%s", err, two.output)
	}
	for _, n := range []*testNode{one, two} {
		if n.status(t).GetStaleness() == nil {
			t.Errorf("node %s reports ready although it cannot know whether it is up to date", n.cfg.Node)
		}
	}
	one.awaitVoters(t, 2)
	for _, run := range runs {
		if err := run.end(); err != nil {
			t.Fatal(err)
		}
	}
	alone := two.launch(t)
	eventually(t, "the node reports that it has no leader", func() error {
		status := two.status(t)
		problems := strings.Join(status.GetProblems(), "\n")
		if status.GetStaleness() != nil || strings.Contains(problems, "2562047h") {
			t.Fatalf("the status has a staleness of %s: %s", status.GetStaleness().AsDuration(), problems)
		}
		if !strings.Contains(problems, "no contact with a leader since it started") {
			return errors.New(problems)
		}
		return nil
	})
	if err := alone.end(); err != nil {
		t.Error(err)
	}
}
