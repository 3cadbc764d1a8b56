package daemon_test

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/core/base/config"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// changeAddresses changes the configuration of a stopped node, and returns its entry for cluster.moved.
func changeAddresses(n *testnode.Node) string {
	api, peer := testnode.NewAddress(), testnode.NewAddress()
	n.Config.API, n.Config.Cluster.Listen, n.Config.Cluster.Advertise = config.API{Listen: []string{api}, Advertise: api}, peer, peer
	return n.Config.Node + "=" + peer
}

// reload makes the node read a configuration file, and waits for a new log line with the text.
func reload(t *testing.T, n *testnode.Node, cfg any, text string) {
	t.Helper()
	file, err := yaml.Marshal(cfg)
	testnode.FailOn(t, err)
	testnode.FailOn(t, os.WriteFile(filepath.Join(n.Config.DataDir, "warder.yaml"), []byte(strings.ReplaceAll(string(file), ": 0s\n", ":\n")), 0o600))
	before := len(n.Output.String())
	n.Hangups <- syscall.SIGHUP
	testnode.Eventually(t, "the node logs "+text, func() error {
		if logged := n.Output.String()[before:]; !strings.Contains(logged, text) {
			return errors.New(logged)
		}
		return nil
	})
}

//suite:slow
func TestOnlyNodeMovesAndGrows(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 1, func([]*testnode.Node) {})
		f.Check(f.Runs[f.Node].End())
		changeAddresses(f.Node)
		_, port, _ := net.SplitHostPort(f.Node.Config.API.Advertise)
		reachable := f.Node.Config.API.Advertise
		f.Node.Config.API.Advertise = "Warder.example.org:" + port
		f.Node.Config.API.Names = []string{"LB.example.org"}
		f.Start(f.Node)
		f.AwaitMembers()
		if names := certificateOnDisk(t, f.Node).Leaf.DNSNames; !slices.Equal(names, []string{"lb.example.org", "warder.example.org"}) {
			t.Errorf("the certificate has the names %q", names)
		}

		f.Check(f.Runs[f.Node].End())
		changeAddresses(f.Node)
		f.Node.Config.API = config.API{Listen: []string{reachable}, Advertise: reachable}
		f.Start(f.Node)
		f.AwaitMembers()
		f.Nodes = append(f.Nodes, testnode.NewMember(t, "two"))
		f.Add(f.Nodes[1])
		f.AwaitMembers()
		if names := certificateOnDisk(t, f.Node).Leaf.DNSNames; len(names) > 0 {
			t.Errorf("the certificate keeps the names %q", names)
		}
		f.PutSecret("shop/db")
	})
}

//suite:slow
func TestAllNodesMove(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
		f.PutSecret("shop/db")
		var moved []string
		for _, n := range f.Nodes {
			f.Check(f.Runs[n].End())
			moved = append(moved, changeAddresses(n))
		}
		if err := <-f.Node.Launch(t).Ended; !errors.Is(err, cluster.ErrDuplicate) || !strings.Contains(err.Error(), "cluster.moved to ["+moved[0]+"]") {
			t.Errorf("without cluster.moved, the node ends with %v", err)
		}
		for _, n := range f.Nodes {
			n.Config.Cluster.Moved = moved
			f.Start(n)
		}
		f.AwaitMembers()
		for _, n := range f.Nodes {
			f.Check(f.Runs[n].End())
			n.Config.Cluster.Moved = nil
			f.Start(n)
		}
		f.AwaitMembers()
		f.Warder("credential show shop/db --reveal", testnode.CanarySecret)
		f.Warder("audit verify", `one +proved`, `two +proved`, `three +proved`)
	})
}

// The node that stays has the longer log, so it must reach the other one to become the leader.
func TestOneOfTwoNodesMoves(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewClusterFixture(t, 2, func([]*testnode.Node) {})
		moving := f.Nodes[1]
		f.Check(f.Runs[moving].End())
		moving.Config.Cluster.Moved = []string{changeAddresses(moving)}
		f.Node.Config.Cluster.Moved = moving.Config.Cluster.Moved
		reload(t, f.Node, f.Node.Config, "changed=cluster.moved")
		f.Start(moving)
		f.AwaitMembers()
		f.PutSecret("shop/db")
	})
}

func TestReload(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		reload(t, n, map[string]string{"nod": "one"}, "the node keeps its settings")
		changed := n.Config
		changed.Log.Level, changed.API.Listen, changed.Brokers.Proxy = "warn", []string{testnode.NewAddress()}, "hidden.example.org:3128"
		reload(t, n, changed, `only after a restart" node=one keys="api.listen brokers.proxy"`)
		if logged := n.Output.String(); strings.Contains(logged, "was reloaded") || strings.Contains(logged, "hidden") {
			t.Errorf("the log has a line below its level, or a value:\n%s", logged)
		}
		reload(t, n, n.Config, "changed=log.level")
		if _, err := n.Client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{}); err != nil {
			t.Error(err)
		}
	})
}

// startBalancer passes each TCP connection to the next of the first count nodes, and returns its address.
func startBalancer(t *testing.T, nodes []*testnode.Node, count *atomic.Int32) string {
	listener, err := memnet.Of(t).Listen("tcp", testnode.NewAddress())
	testnode.FailOn(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { _ = listener.Close(); running.Wait() })
	running.Go(func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			node, err := memnet.Of(t).Dial(t.Context(), "tcp", nodes[turn%int(count.Load())].Config.API.Listen[0])
			if err != nil {
				_ = client.Close()
				continue
			}
			running.Go(func() { _, _ = io.Copy(node, client); _ = node.Close() })
			running.Go(func() { _, _ = io.Copy(client, node); _ = client.Close() })
		}
	})
	return listener.Addr().String()
}

//suite:slow
func TestCommandsBehindALoadBalancer(t *testing.T) {
	for name, isAdvertised := range map[string]bool{"that the nodes advertise": true, "that the nodes do not know": false} {
		if testing.Short() && !isAdvertised {
			continue
		}
		testnode.Subtest(t, name, func(t *testing.T) {
			var balancer string
			var served atomic.Int32
			served.Store(3)
			f := testnode.NewClusterFixture(t, 3, func(nodes []*testnode.Node) {
				balancer = startBalancer(t, nodes, &served)
				for _, n := range nodes {
					if isAdvertised {
						n.Config.API.Advertise = balancer
					}
				}
			})
			at := " --endpoint https://" + balancer
			for _, n := range f.Nodes {
				f.Warder("policy list" + at + "#" + n.Config.Node)
			}
			each := func(pattern string) (patterns []string) {
				for _, n := range f.Nodes {
					patterns = append(patterns, strings.Replace(pattern, "NODE", n.Config.Node, 1))
				}
				return patterns
			}
			f.Warder("audit verify"+at, each(balancer+` +NODE +proved`)...)
			f.Warder("audit search --action policy.read"+at, each(` NODE +allow +policy.read`)...)
			f.Warder("audit tail --limit 1 --at three"+at, `\A0 .* three `)
			f.Warder("status"+at, each(`#\w+ +NODE +(leader|follower)`)...)
			f.Warder("debug bundle --out $DIR/bundle"+at, `nodes +3`, `!incomplete`)
			f.Fails("operator seal --yes"+at, "is a load balancer for 3 nodes", "#one")

			served.Store(2)
			f.Fails("audit verify"+at, `two +proved`, `three +NOT PROVED .*reached only other nodes`)
			f.Fails("audit search"+at, "records are missing.* node three")
			f.Fails("diagnose"+at, "three.*reached only other nodes")
			f.Warder("audit verify"+at+" --endpoint https://"+f.Nodes[2].Config.API.Listen[0], each(`NODE +proved`)...)
		})
	}
}
