package daemon_test

import (
	"errors"
	"fmt"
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
	"warder/daemon/core/config"
)

// clusterFixture is a cluster of several nodes, which the tests use through the command line.
type clusterFixture struct {
	*backupFixture
	nodes []*testNode
	runs  map[*testNode]*running
}

// newClusterFixture starts a cluster of count nodes. prepare may change their configurations before they start.
func newClusterFixture(t *testing.T, count int, prepare func(nodes []*testNode)) *clusterFixture {
	t.Parallel()
	f := &clusterFixture{backupFixture: &backupFixture{t: t, dir: t.TempDir()}, runs: map[*testNode]*running{}}
	for _, name := range []string{"one", "two", "three"} {
		f.nodes = append(f.nodes, newMember(t, name))
	}
	prepare(f.nodes)
	f.node = f.nodes[0]
	f.start(f.node)
	f.warder("operator init --socket $SOCKET")
	for _, n := range f.nodes[1:count] {
		f.add(n)
	}
	f.nodes = f.nodes[:count]
	f.awaitMembers()
	return f
}

func (f *clusterFixture) start(n *testNode) {
	f.runs[n] = n.launch(f.t)
	n.socketClient(f.t)
}

func (f *clusterFixture) add(n *testNode) {
	f.start(n)
	endpoint := " --endpoint https://" + f.node.cfg.API.Listen[0]
	token := f.warder("operator join-token " + n.cfg.Node + " " + n.status(f.t).GetHsm().GetNodeKeyFingerprint() + endpoint)
	f.pipe(token, "operator join --join-token - --socket "+filepath.Join(n.cfg.DataDir, "warder.sock")+endpoint)
}

// awaitMembers waits until each node is ready, and knows all nodes as voters at their configured addresses.
func (f *clusterFixture) awaitMembers() {
	f.t.Helper()
	for _, asked := range f.nodes {
		local := asked.socketClient(f.t)
		eventually(f.t, asked.cfg.Node+" knows all members", func() error {
			diagnosis, err := local.Diagnosis.Diagnose(f.t.Context(), &warderv1.DiagnoseRequest{})
			for _, n := range f.nodes {
				if !slices.ContainsFunc(diagnosis.GetMembers(), func(m *warderv1.Member) bool {
					return m.GetId() == n.cfg.Node && m.GetVoter() && m.GetClusterAddress() == n.cfg.Cluster.Advertise && m.GetApiAddress() == "https://"+n.cfg.API.Advertise
				}) {
					return errors.Join(err, fmt.Errorf("node %s differs in %v", n.cfg.Node, diagnosis.GetMembers()))
				}
			}
			if problems := asked.status(f.t).GetProblems(); len(problems) > 0 {
				return fmt.Errorf("problems: %q", problems)
			}
			return nil
		})
	}
}

// changeAddresses changes the configuration of a stopped node, and returns its entry for cluster.moved.
func (n *testNode) changeAddresses() string {
	api, peer := newAddress(), newAddress()
	n.cfg.API, n.cfg.Cluster.Listen, n.cfg.Cluster.Advertise = config.API{Listen: []string{api}, Advertise: api}, peer, peer
	return n.cfg.Node + "=" + peer
}

// reload makes the node read a configuration file, and waits for a new log line with the text.
func (n *testNode) reload(t *testing.T, cfg any, text string) {
	t.Helper()
	file, err := yaml.Marshal(cfg)
	failOn(t, err)
	failOn(t, os.WriteFile(filepath.Join(n.cfg.DataDir, "warder.yaml"), []byte(strings.ReplaceAll(string(file), ": 0s\n", ":\n")), 0o600))
	before := len(n.output.String())
	n.hangups <- syscall.SIGHUP
	eventually(t, "the node logs "+text, func() error {
		if logged := n.output.String()[before:]; !strings.Contains(logged, text) {
			return errors.New(logged)
		}
		return nil
	})
}

func TestOnlyNodeMovesAndGrows(t *testing.T) {
	f := newClusterFixture(t, 1, func([]*testNode) {})
	f.check(f.runs[f.node].end())
	f.node.changeAddresses()
	_, port, _ := net.SplitHostPort(f.node.cfg.API.Advertise)
	reachable := f.node.cfg.API.Advertise
	f.node.cfg.API.Advertise = "Warder.example.org:" + port
	f.start(f.node)
	f.awaitMembers()
	if names := f.node.certificateOnDisk(t).Leaf.DNSNames; !slices.Equal(names, []string{"warder.example.org"}) {
		t.Errorf("the certificate has the names %q", names)
	}

	f.check(f.runs[f.node].end())
	f.node.changeAddresses()
	f.node.cfg.API = config.API{Listen: []string{reachable}, Advertise: reachable}
	f.start(f.node)
	f.awaitMembers()
	f.nodes = append(f.nodes, newMember(t, "two"))
	f.add(f.nodes[1])
	f.awaitMembers()
	if names := f.node.certificateOnDisk(t).Leaf.DNSNames; len(names) > 0 {
		t.Errorf("the certificate keeps the names %q", names)
	}
	f.putSecret("shop/db")
}

func TestAllNodesMove(t *testing.T) {
	f := newClusterFixture(t, 3, func([]*testNode) {})
	f.putSecret("shop/db")
	var moved []string
	for _, n := range f.nodes {
		f.check(f.runs[n].end())
		moved = append(moved, n.changeAddresses())
	}
	if err := <-f.node.launch(t).ended; !errors.Is(err, cluster.ErrDuplicate) || !strings.Contains(err.Error(), "cluster.moved to ["+moved[0]+"]") {
		t.Errorf("without cluster.moved, the node ends with %v", err)
	}
	for _, n := range f.nodes {
		n.cfg.Cluster.Moved = moved
		f.start(n)
	}
	f.awaitMembers()
	for _, n := range f.nodes {
		f.check(f.runs[n].end())
		n.cfg.Cluster.Moved = nil
		f.start(n)
	}
	f.awaitMembers()
	f.warder("credential show shop/db --reveal", canarySecret)
	f.warder("audit verify", `one +proved`, `two +proved`, `three +proved`)
}

// The node that stays has the longer log, so it must reach the other one to become the leader.
func TestOneOfTwoNodesMoves(t *testing.T) {
	f := newClusterFixture(t, 2, func([]*testNode) {})
	moving := f.nodes[1]
	f.check(f.runs[moving].end())
	moving.cfg.Cluster.Moved = []string{moving.changeAddresses()}
	f.node.cfg.Cluster.Moved = moving.cfg.Cluster.Moved
	f.node.reload(t, f.node.cfg, "changed=cluster.moved")
	f.start(moving)
	f.awaitMembers()
	f.putSecret("shop/db")
}

func TestReload(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.reload(t, map[string]string{"nod": "one"}, "the node keeps its settings")
	changed := n.cfg
	changed.Log.Level, changed.API.Listen, changed.Brokers.Proxy = "warn", []string{newAddress()}, "hidden.example.org:3128"
	n.reload(t, changed, `only after a restart" node=one keys="api.listen brokers.proxy"`)
	if logged := n.output.String(); strings.Contains(logged, "was reloaded") || strings.Contains(logged, "hidden") {
		t.Errorf("the log has a line below its level, or a value:\n%s", logged)
	}
	n.reload(t, n.cfg, "changed=log.level")
	if _, err := n.client.System.GetStatus(t.Context(), &warderv1.GetStatusRequest{}); err != nil {
		t.Error(err)
	}
}

// startBalancer passes each TCP connection to the next of the first count nodes, and returns its address.
func startBalancer(t *testing.T, nodes []*testNode, count *atomic.Int32) string {
	listener, err := net.Listen("tcp", newAddress())
	failOn(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { _ = listener.Close(); running.Wait() })
	running.Go(func() {
		for turn := 0; ; turn++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			node, err := net.Dial("tcp", nodes[turn%int(count.Load())].cfg.API.Listen[0])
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

func TestCommandsBehindALoadBalancer(t *testing.T) {
	for name, isAdvertised := range map[string]bool{"that the nodes advertise": true, "that the nodes do not know": false} {
		t.Run(name, func(t *testing.T) {
			var balancer string
			var served atomic.Int32
			served.Store(3)
			f := newClusterFixture(t, 3, func(nodes []*testNode) {
				balancer = startBalancer(t, nodes, &served)
				for _, n := range nodes {
					if isAdvertised {
						n.cfg.API.Advertise = balancer
					}
				}
			})
			at := " --endpoint https://" + balancer
			for _, n := range f.nodes {
				f.warder("policy list" + at + "#" + n.cfg.Node)
			}
			each := func(pattern string) (patterns []string) {
				for _, n := range f.nodes {
					patterns = append(patterns, strings.Replace(pattern, "NODE", n.cfg.Node, 1))
				}
				return patterns
			}
			f.warder("audit verify"+at, each(balancer+` +NODE +proved`)...)
			f.warder("audit search --action policy.read"+at, each(` NODE +allow +policy.read`)...)
			f.warder("audit tail --limit 1 --at three"+at, `\A0 .* three `)
			f.warder("status"+at, each(`#\w+ +NODE +(leader|follower)`)...)
			f.warder("debug bundle --out $DIR/bundle"+at, `nodes +3`, `!incomplete`)
			f.fails("operator seal --yes"+at, "is a load balancer for 3 nodes", "#one")

			served.Store(2)
			f.fails("audit verify"+at, `two +proved`, `three +NOT PROVED .*reached only other nodes`)
			f.fails("audit search"+at, "records are missing.* node three")
			f.fails("diagnose"+at, "three.*reached only other nodes")
			f.warder("audit verify"+at+" --endpoint https://"+f.nodes[2].cfg.API.Listen[0], each(`NODE +proved`)...)
		})
	}
}
