package testcluster

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/Shopify/toxiproxy/v2"
	"github.com/rs/zerolog"
	"github.com/rs/zerolog/log"
)

// peerPort is the port that the nodes of a Network use for connections between them.
const peerPort = 8444

// Links are the connections between the nodes of a Network. Each connection goes through a proxy that can delay, slow down or stop
// its data. Clients reach the nodes directly.
type Links struct {
	net     *Network
	proxies map[route]*toxiproxy.Proxy
}

// route names the node that opens a connection and the node that accepts it, by their IP addresses.
type route struct{ from, to string }

// NewLinks creates the proxies for a number of nodes. Use Links.Prepare instead of Network.Prepare.
func NewLinks(t testing.TB, net *Network, nodes int) *Links {
	t.Helper()
	log.Logger = zerolog.Nop() // toxiproxy logs every packet that it changes to this global logger
	server := toxiproxy.NewServer(toxiproxy.NewMetricsContainer(nil), zerolog.Nop())
	l := &Links{net: net, proxies: map[route]*toxiproxy.Proxy{}}
	for from := range nodes {
		for to := range nodes {
			if from != to {
				l.add(t, server, net.hostIP(from+1), net.hostIP(to+1))
			}
		}
	}
	return l
}

func (l *Links) add(t testing.TB, server *toxiproxy.ApiServer, from, to string) {
	t.Helper()
	proxy := toxiproxy.NewProxy(server, from+" to "+to, net.JoinHostPort(l.net.hostIP(254), "0"), fmt.Sprintf("%s:%d", to, peerPort))
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(proxy.Stop)
	l.proxies[route{from, to}] = proxy
}

// Prepare moves a node into its own namespace, and redirects its connections to other nodes to the proxies. Use it as
// Options.Prepare.
func (l *Links) Prepare(t testing.TB, number int, n *Node) {
	t.Helper()
	l.net.Prepare(t, number, n)
	for route, proxy := range l.proxies {
		if route.from == l.net.hosts[n] {
			l.net.runInNamespace(t, n, "iptables", "-t", "nat", "-A", "OUTPUT", "-d", route.to, "-p", "tcp", "--dport", fmt.Sprint(peerPort),
				"-j", "DNAT", "--to-destination", proxy.Listen)
		}
	}
}

// Throttle delays all data between a node and some others by 50 to 150 ms in each direction, and limits its rate in KB per second.
func (l *Links) Throttle(t testing.TB, n *Node, others []*Node, rate int) {
	t.Helper()
	l.addToxic(t, n, others, `{"type":"latency","stream":%q,"attributes":{"latency":100,"jitter":50}}`)
	l.addToxic(t, n, others, `{"type":"bandwidth","stream":%q,"attributes":{"rate":`+fmt.Sprint(rate)+`}}`)
}

// Hang stops all data between a node and some others, but keeps their connections open. Heal closes these connections.
func (l *Links) Hang(t testing.TB, n *Node, others []*Node) {
	t.Helper()
	l.addToxic(t, n, others, `{"type":"timeout","stream":%q,"attributes":{"timeout":0}}`)
}

// addToxic adds a fault, which toxiproxy calls a toxic, to both directions of all connections between a node and some others.
func (l *Links) addToxic(t testing.TB, n *Node, others []*Node, toxic string) {
	t.Helper()
	for _, other := range others {
		for _, route := range []route{{l.net.hosts[n], l.net.hosts[other]}, {l.net.hosts[other], l.net.hosts[n]}} {
			for _, direction := range []string{"upstream", "downstream"} {
				if _, err := l.proxies[route].Toxics.AddToxicJson(strings.NewReader(fmt.Sprintf(toxic, direction))); err != nil {
					t.Fatalf("%s: %v", toxic, err)
				}
			}
		}
	}
}

// Heal removes all faults.
func (l *Links) Heal(t testing.TB) {
	t.Helper()
	for _, proxy := range l.proxies {
		proxy.Toxics.ResetToxics(t.Context())
	}
}
