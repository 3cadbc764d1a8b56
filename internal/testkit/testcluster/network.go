package testcluster

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
)

// Network gives each node its own network namespace. A bridge connects the namespaces with each other and with the test's
// clients. It needs root.
type Network struct {
	id    int
	hosts map[*Node]string // IP addresses
}

// networks counts the networks of this process. Each network uses new interface names, because the kernel may still be
// removing those of the previous one.
var networks atomic.Int32

// NewNetwork creates the bridge.
func NewNetwork(t testing.TB) *Network {
	t.Helper()
	w := &Network{id: (os.Getpid() + int(networks.Add(1))) % 10000, hosts: map[*Node]string{}}
	mustRunCommand(t, nil, "ip", "link", "add", w.bridge(), "type", "bridge")
	t.Cleanup(func() { _ = exec.Command("ip", "link", "del", w.bridge()).Run() })
	mustRunCommand(t, nil, "ip", "addr", "add", w.hostIP(254)+"/24", "dev", w.bridge())
	mustRunCommand(t, nil, "ip", "link", "set", w.bridge(), "up")
	return w
}

func (w *Network) bridge() string           { return fmt.Sprintf("wb%d", w.id) }
func (w *Network) namespace(n *Node) string { return fmt.Sprintf("wn%d-%s", w.id, n.ID) }
func (w *Network) veth(n *Node) string      { return fmt.Sprintf("wv%d%s", w.id, n.ID) }
func (w *Network) hostIP(host int) string   { return fmt.Sprintf("10.213.%d.%d", w.id%250, host) }
func (w *Network) netnsCommand(n *Node) []string {
	return []string{"ip", "netns", "exec", w.namespace(n)}
}
func (w *Network) hostPort(n *Node, p int) string { return net.JoinHostPort(w.hosts[n], fmt.Sprint(p)) }

// ClientHost returns the IP address at which the nodes reach the test's process.
func (w *Network) ClientHost() string { return w.hostIP(254) }

// Prepare moves a node into its own namespace. Use it as Options.Prepare.
func (w *Network) Prepare(t testing.TB, number int, n *Node) {
	t.Helper()
	w.hosts[n] = w.hostIP(number + 1)
	mustRunCommand(t, nil, "ip", "netns", "add", w.namespace(n))
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", w.namespace(n)).Run() })
	mustRunCommand(t, nil, "ip", "link", "add", w.veth(n), "type", "veth", "peer", "name", "eth0", "netns", w.namespace(n))
	mustRunCommand(t, nil, "ip", "link", "set", w.veth(n), "master", w.bridge(), "up")
	w.runInNamespace(t, n, "ip", "addr", "add", w.hosts[n]+"/24", "dev", "eth0")
	w.runInNamespace(t, n, "ip", "link", "set", "eth0", "up")
	w.runInNamespace(t, n, "ip", "link", "set", "lo", "up")
	n.API, n.Peer, n.Metrics = w.hostPort(n, 8443), w.hostPort(n, peerPort), w.hostPort(n, 8445)
	n.Wrapper = w.netnsCommand(n)
}

// runInNamespace runs a command in the node's namespace.
func (w *Network) runInNamespace(t testing.TB, n *Node, args ...string) {
	t.Helper()
	all := append(w.netnsCommand(n), args...)
	mustRunCommand(t, nil, all[0], all[1:]...)
}

// DropIncoming drops everything that sender sends to n. Packets in the other direction still arrive.
func (w *Network) DropIncoming(t testing.TB, n, sender *Node) {
	t.Helper()
	w.runInNamespace(t, n, "iptables", "-A", "INPUT", "-s", w.hosts[sender], "-j", "DROP")
}

// Disconnect drops all packets between two nodes. Clients still reach both.
func (w *Network) Disconnect(t testing.TB, a, b *Node) {
	t.Helper()
	w.DropIncoming(t, a, b)
	w.DropIncoming(t, b, a)
}

// DropPackets drops incoming packets of a node at random, from nodes and from clients.
func (w *Network) DropPackets(t testing.TB, n *Node, probability float64) {
	t.Helper()
	w.runInNamespace(t, n, "iptables", "-A", "INPUT", "-m", "statistic", "--mode", "random", "--probability", fmt.Sprint(probability), "-j", "DROP")
}

// LinkDown disables the node's network interface.
func (w *Network) LinkDown(t testing.TB, n *Node) {
	t.Helper()
	w.runInNamespace(t, n, "ip", "link", "set", "eth0", "down")
}

// LinkUp enables the node's network interface.
func (w *Network) LinkUp(t testing.TB, n *Node) {
	t.Helper()
	w.runInNamespace(t, n, "ip", "link", "set", "eth0", "up")
}

// Heal removes all rules that drop packets.
func (w *Network) Heal(t testing.TB) {
	t.Helper()
	for n := range w.hosts {
		w.runInNamespace(t, n, "iptables", "-F", "INPUT")
	}
}
