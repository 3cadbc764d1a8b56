package testnode

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
)

func (n *Node) JoinToken(t *testing.T, node, fingerprint string) string {
	t.Helper()
	answer, err := n.Client.Cluster.CreateJoinToken(t.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: node, HsmFingerprint: fingerprint, Ttl: durationpb.New(time.Minute),
	})
	if err != nil {
		t.Fatal(err)
	}
	return answer.GetToken()
}

func (n *Node) Seal(t *testing.T) {
	t.Helper()
	if _, err := n.SocketClient(t).System.Seal(t.Context(), &warderv1.SealRequest{}); err != nil {
		t.Fatal(err)
	}
}

// memberRoundTrip makes heartbeats rare, so that a second of virtual time costs little. Single nodes keep the default.
const memberRoundTrip = 500 * time.Millisecond

// memberStaleness outlasts an election. It is shorter than Timeout, because tests wait for it to pass after they have cut a member off.
const memberStaleness = 15 * time.Second

// NewMember is like New, for a cluster of several nodes.
func NewMember(t *testing.T, name string) *Node {
	t.Helper()
	n := New(t, name)
	n.Config.Cluster.RoundTrip, n.Config.Staleness = memberRoundTrip, memberStaleness
	return n
}

// Join makes the node a member of the cluster that another node belongs to.
func (n *Node) Join(t *testing.T, through *Node) error {
	t.Helper()
	if n.Config.Cluster.RoundTrip != through.Config.Cluster.RoundTrip {
		t.Fatal("create the nodes of a cluster with newMember")
	}
	local := n.SocketClient(t)
	status, err := local.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = local.System.JoinCluster(t.Context(), &warderv1.SystemServiceJoinClusterRequest{
		Token:     through.JoinToken(t, n.Config.Node, status.GetHsm().GetNodeKeyFingerprint()),
		Endpoints: []string{"https://" + through.Config.API.Advertise}, CaCertificatePem: through.Authority,
	})
	return err
}

// StartTwo starts two nodes that are the members of a new cluster. The caller ends the second one with run.
func StartTwo(t *testing.T) (one, two *Node, run *Running) {
	t.Helper()
	one, two = NewMember(t, "one").StartCluster(t), NewMember(t, "two")
	run = two.Launch(t)
	if err := two.Join(t, one); err != nil {
		t.Fatalf("join: %v\n%s", err, two.Output)
	}
	one.AwaitVoters(t, 2)
	return one, two, run
}

func (n *Node) Status(t *testing.T) *warderv1.GetStatusResponse {
	t.Helper()
	status, err := n.SocketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return status
}

func (n *Node) AwaitVoters(t *testing.T, want int) {
	t.Helper()
	Eventually(t, "all nodes vote", func() error {
		members, err := n.Client.Cluster.ListMembers(t.Context(), &warderv1.ListMembersRequest{})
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

// StateHash returns the hash of the cluster's state.
func (n *Node) StateHash(t testing.TB) []byte {
	t.Helper()
	status, err := n.SocketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return status.GetStateHash()
}

// AwaitReady waits until the node is ready.
func (n *Node) AwaitReady(t testing.TB) {
	t.Helper()
	local := n.SocketClient(t)
	Eventually(t, "the node becomes ready", func() error {
		status, err := local.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if len(status.GetProblems()) > 0 || err != nil {
			return errors.Join(err, fmt.Errorf("%v\n%s", status.GetProblems(), n.Output))
		}
		return nil
	})
}

// clusterFixture is a cluster of several nodes, which the tests use through the command line.
type clusterFixture struct {
	*Fixture
	Nodes []*Node
	Runs  map[*Node]*Running
}

// NewClusterFixture starts a cluster of count nodes. prepare may change their configurations before they start.
func NewClusterFixture(t *testing.T, count int, prepare func(nodes []*Node)) *clusterFixture {
	f := &clusterFixture{Fixture: &Fixture{T: t, Dir: t.TempDir()}, Runs: map[*Node]*Running{}}
	for _, name := range []string{"one", "two", "three"} {
		f.Nodes = append(f.Nodes, NewMember(t, name))
	}
	prepare(f.Nodes)
	f.Node = f.Nodes[0]
	f.Start(f.Node)
	f.Warder("operator init --socket $SOCKET")
	for _, n := range f.Nodes[1:count] {
		f.Add(n)
	}
	f.Nodes = f.Nodes[:count]
	f.AwaitMembers()
	return f
}

func (f *clusterFixture) Start(n *Node) {
	f.Runs[n] = n.Launch(f.T)
	n.SocketClient(f.T)
}

func (f *clusterFixture) Add(n *Node) {
	f.Start(n)
	endpoint := " --endpoint https://" + f.Node.Config.API.Listen[0]
	token := f.Warder("operator join-token " + n.Config.Node + " " + n.Status(f.T).GetHsm().GetNodeKeyFingerprint() + endpoint)
	f.Pipe(token, "operator join --join-token - --socket "+filepath.Join(n.Config.DataDir, "warder.sock")+endpoint)
}

// AwaitMembers waits until each node is ready, and knows all nodes as voters at their configured addresses.
func (f *clusterFixture) AwaitMembers() {
	f.T.Helper()
	for _, asked := range f.Nodes {
		local := asked.SocketClient(f.T)
		Eventually(f.T, asked.Config.Node+" knows all members", func() error {
			diagnosis, err := local.Diagnosis.Diagnose(f.T.Context(), &warderv1.DiagnoseRequest{})
			for _, n := range f.Nodes {
				if !slices.ContainsFunc(diagnosis.GetMembers(), func(m *warderv1.Member) bool {
					return m.GetId() == n.Config.Node && m.GetVoter() && m.GetClusterAddress() == n.Config.Cluster.Advertise && m.GetApiAddress() == "https://"+n.Config.API.Advertise
				}) {
					return errors.Join(err, fmt.Errorf("node %s differs in %v", n.Config.Node, diagnosis.GetMembers()))
				}
			}
			if problems := asked.Status(f.T).GetProblems(); len(problems) > 0 {
				return fmt.Errorf("problems: %q", problems)
			}
			return nil
		})
	}
}
