package daemon_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// slowLog delays the first change for longer than the node allows a request of the API.
type slowLog struct {
	kv.Log
	hasDelayed atomic.Bool
}

func (l *slowLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if !l.hasDelayed.Swap(true) {
		time.Sleep(1200 * time.Millisecond)
	}
	return l.Log.Propose(ctx, entry)
}

// An HSM can need a long time to generate keys. So the time limit for requests of the API does not apply to the creation of a cluster.
func TestInitMayTakeLongerThanOtherRequests(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		n.Config.Limits.RequestTimeout = time.Second
		n.WrapLog = func(inner kv.Log) kv.Log { return &slowLog{Log: inner} }
		run := n.Launch(t)
		n.InitCluster(t)
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// TestInitWaitsForTheElectionOfDistantNodes has the longest cluster.round_trip. Raft then chooses a delay of 11 to 22 seconds at random.
//
//suite:slow
func TestInitWaitsForTheElectionOfDistantNodes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		for range 15 {
			n := testnode.New(t, "one")
			n.Config.Cluster.RoundTrip = time.Second
			run := n.Launch(t)
			n.InitCluster(t)
			testnode.FailOn(t, run.End())
		}
	})
}

// TestFailedInitCanBeRepeated creates a cluster while node.json cannot be written. The node must stop. After the next start, the operator
// can repeat the request, and no key of the first attempt is left in the HSM.
func TestFailedInitCanBeRepeated(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		obstacle := filepath.Join(n.Config.DataDir, "node.json.new")
		if err := os.Mkdir(obstacle, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := n.TryInitCluster(t); err == nil {
			t.Fatal("init succeeded without node.json")
		}
		select {
		case err := <-run.Ended:
			if err == nil || !strings.Contains(err.Error(), "operator init") {
				t.Errorf("the node ended with %v", err)
			}
		case <-time.After(testnode.Timeout):
			t.Fatal("the node did not stop")
		}
		if err := os.Remove(obstacle); err != nil {
			t.Fatal(err)
		}
		again := n.Launch(t)
		n.InitCluster(t)
		if keys, err := filepath.Glob(filepath.Join(n.Config.DataDir, "software-token", "root-*")); err != nil || len(keys) != 1 {
			t.Errorf("the token holds the root keys %v, %v; want one", keys, err)
		}
		if err := again.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestAdmittedNodeThatCannotStartIsMemberAtNextStart lets a node join whose port for other nodes is in use. The node must stop, and be a
// member after its next start.
func TestAdmittedNodeThatCannotStartIsMemberAtNextStart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two := testnode.NewMember(t, "one").StartCluster(t), testnode.NewMember(t, "two")
		taken, err := memnet.Of(t).Listen("tcp", two.Config.Cluster.Listen)
		if err != nil {
			t.Fatal(err)
		}
		run := two.Launch(t)
		if err := two.Join(t, one); err == nil {
			t.Fatal("the node joined although its port is in use")
		}
		select {
		case err := <-run.Ended:
			if err == nil {
				t.Error("the node stopped without an error")
			}
		case <-time.After(testnode.Timeout):
			t.Fatal("the node did not stop")
		}
		if err := taken.Close(); err != nil {
			t.Fatal(err)
		}
		again := two.Launch(t)
		testnode.Eventually(t, "the node is a member", func() error {
			if two.Status(t).GetSealed() {
				return errors.New("sealed")
			}
			return nil
		})
		if err := again.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestInitAndJoinReportUsedPort creates and joins clusters while another program uses the node's API port. The error must say so.
func TestInitAndJoinReportUsedPort(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		other := testnode.NewMember(t, "one").StartCluster(t)
		for name, request := range map[string]func(n *testnode.Node) error{
			"init": func(n *testnode.Node) error { return n.TryInitCluster(t) },
			"join": func(n *testnode.Node) error { return n.Join(t, other) },
		} {
			n := testnode.NewMember(t, name)
			used, err := memnet.Of(t).Listen("tcp", n.Config.API.Listen[0])
			if err != nil {
				t.Fatal(err)
			}
			run := n.Launch(t)
			if err := request(n); err == nil || !strings.Contains(err.Error(), "address already in use") {
				t.Errorf("%s: %v; want the reason", name, err)
			}
			if err := <-run.Ended; err == nil {
				t.Errorf("%s: the node stopped without an error", name)
			}
			used.Close()
		}
	})
}

// TestInitDoesNotOverwriteMemberData removes a member's node.json and then asks the node to create a cluster. The node must refuse,
// because its data may be the only copy. With node.json back, it must be a member again.
func TestInitDoesNotOverwriteMemberData(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.New(t, "one")
		run := n.Launch(t)
		n.InitCluster(t)
		if err := run.End(); err != nil {
			t.Fatal(err)
		}
		identity := filepath.Join(n.Config.DataDir, "node.json")
		if err := os.Rename(identity, identity+".lost"); err != nil {
			t.Fatal(err)
		}
		again := n.Launch(t)
		if err := n.TryInitCluster(t); err == nil {
			t.Error("init replaced the first cluster")
		}
		if err := again.End(); err != nil {
			t.Error(err)
		}
		if err := os.Rename(identity+".lost", identity); err != nil {
			t.Fatal(err)
		}
		last := n.Launch(t)
		testnode.Eventually(t, "the node is a member again", func() error {
			_, err := n.Client.Cluster.ListMembers(t.Context(), &warderv1.ListMembersRequest{})
			return err
		})
		if err := last.End(); err != nil {
			t.Error(err)
		}
	})
}

// TestRefusedJoinLeavesNoKeysInHSM joins with an invalid token. The node must destroy the root key that it has created for the request.
func TestRefusedJoinLeavesNoKeysInHSM(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		one, two := testnode.Start(t), testnode.New(t, "two")
		run := two.Launch(t)
		for range 3 {
			_, err := two.SocketClient(t).System.JoinCluster(t.Context(), &warderv1.SystemServiceJoinClusterRequest{
				Token: "wjt1.nobody.knows", Endpoints: []string{"https://" + one.Config.API.Advertise}, CaCertificatePem: one.Authority,
			})
			if err == nil {
				t.Fatal("an invalid join token was accepted")
			}
		}
		if err := run.End(); err != nil {
			t.Error(err)
		}
		if keys, err := filepath.Glob(filepath.Join(two.Config.DataDir, "software-token", "root-*")); err != nil || len(keys) != 0 {
			t.Errorf("the token holds the root keys %v, %v; want none", keys, err)
		}
	})
}

// TestSecondDaemonOnSameDataDirectoryFails starts a second daemon with the data directory of a running node. It must fail, and the first
// one must keep working.
func TestSecondDaemonOnSameDataDirectoryFails(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		second := testnode.New(t, "one")
		second.Config.DataDir = n.Config.DataDir
		select {
		case err := <-second.Launch(t).Ended:
			if err == nil {
				t.Error("the second daemon stopped without an error")
			}
			t.Log(err)
		case <-time.After(testnode.Timeout):
			t.Fatal("the second daemon did not stop")
		}
		if got := n.Post(t, n.Operator, "/warder.v1.ClusterService/ListMembers", `{}`); got.Status != http.StatusOK {
			t.Errorf("the first daemon: %d %s", got.Status, got.Body)
		}
	})
}
