//go:build e2e

package speed_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// TestScale measures how the cost of a list and of one change grows with the number of identities and credentials. Each size has a node of its
// own, and the nodes take turns.
func TestScale(t *testing.T) {
	sizes := []int{1000, 10_000, 100_000}
	if testing.Short() {
		sizes = []int{200, 1100}
	}
	var nodes []*scaledNode
	for _, size := range sizes {
		nodes = append(nodes, newScaledNode(t, size))
	}
	r := &table{title: "CPU time of a node, by the number of its identities and of its credentials", columns: []string{"work"}}
	for _, size := range sizes {
		r.columns = append(r.columns, fmt.Sprint(size))
	}
	for _, kind := range []string{"identity", "credential"} {
		row := []string{"`" + kind + " list`, µs for each item"}
		for _, n := range nodes {
			repeats, before := max(1, sizes[len(sizes)-1]/n.size/5), n.server.cpuTime(t)
			for range repeats {
				if lines := strings.Count(n.cluster.Run(t, kind, "list", "--namespace", bulkNamespace, "--timeout", "1m"), "\n"); lines <= n.size {
					t.Fatalf("%s list has printed %d lines for %d items", kind, lines, n.size)
				}
			}
			row = append(row, formatNumber(float64((n.server.cpuTime(t)-before).Microseconds())/float64(repeats*n.size)))
		}
		r.add(row...)
	}
	operator := func(n *scaledNode) []*rawhttp.Conn {
		certificate := n.cluster.OperatorCertificate(t)
		return dial(t, n.server, &certificate, 1)
	}
	for _, change := range []struct {
		name    string
		request func(*scaledNode, int64) []byte
	}{{"create an identity", (*scaledNode).identity}, {"store a secret", (*scaledNode).secret}, {"store an exchange's key", (*scaledNode).exchangeKey}} {
		all := make([]rounds, len(nodes))
		for range shortOrLong(1, 5) {
			for i, n := range nodes {
				conns := operator(n)
				all[i] = append(all[i], measure(t, n.server, conns, 100, time.Duration(shortOrLong(100, 600))*time.Millisecond, func(k int64) []byte { return change.request(n, k) }))
				closeAll(conns)
			}
		}
		row := []string{change.name + ", µs"}
		for _, measured := range all {
			row = append(row, measured.medianText(cpu))
		}
		r.add(row...)
	}
	row := []string{"resident memory after 64 connections have read secrets, MiB"}
	for _, n := range nodes {
		conns := dial(t, n.server, n.bot(t).certificate, 64)
		request := readSecret.request(n.bot(t))
		measure(t, n.server, conns, 0, time.Duration(shortOrLong(100, 15_000))*time.Millisecond, func(int64) []byte { return request })
		row = append(row, fmt.Sprintf("%d, %d without mapped files", n.cluster.Nodes[0].ResidentMemory(t)>>20, n.cluster.Nodes[0].AnonymousMemory(t)>>20))
		closeAll(conns)
	}
	r.add(row...)
	r.publish(t)
}

// scaledNode is a node with a number of identities, and as many credentials.
type scaledNode struct {
	cluster *testcluster.Cluster
	server  *server
	size    int
	count   atomic.Int64 // makes names unique
	reader  *bot
}

func newScaledNode(t *testing.T, size int) *scaledNode {
	n := &scaledNode{cluster: newCluster(t, 1, ""), size: size}
	n.server = nodeServer(n.cluster.Nodes[0])
	// A node accepts 200 new identities per second from one operator, so several create them.
	var certificates []*tls.Certificate
	for i := range shortOrLong(4, 16) {
		dir := filepath.Join(n.cluster.Dir, fmt.Sprint("operator-", i))
		n.cluster.Run(t, "identity", "create", fmt.Sprint("operator:system/filler-", i), "--group", "admins", "--out", dir)
		certificates = append(certificates, loadCertificate(t, dir))
	}
	var conns []*rawhttp.Conn
	for _, certificate := range certificates { // only now, because a node closes a new connection that stays silent
		conns = append(conns, dial(t, n.server, certificate, 4)...)
	}
	fill(t, conns, size, 150*len(certificates), n.identity)
	fill(t, conns, size, 4500, n.secret)
	closeAll(conns)
	return n
}

func (n *scaledNode) bot(t *testing.T) *bot {
	if n.reader == nil {
		n.reader = createFixtures(t, n.cluster)
	}
	return n.reader
}

func (n *scaledNode) identity(int64) []byte {
	return rawhttp.Post("/warder.v1.IdentityService/CreateIdentity", "",
		fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":%q,"name":"d-%d"}}`, bulkNamespace, n.count.Add(1)))
}

func (n *scaledNode) secret(int64) []byte {
	return rawhttp.Post("/warder.v1.CredentialService/PutCredential", "",
		fmt.Sprintf(`{"namespace":%q,"name":"c-%d","profile":"static","fields":[{"name":"secret","value":%q}]}`, bulkNamespace, n.count.Add(1), secretValue))
}

func (n *scaledNode) exchangeKey(int64) []byte {
	name := fmt.Sprint("k-", n.count.Add(1))
	return rawhttp.Post("/warder.v1.CredentialService/PutCredential", "",
		fmt.Sprintf(`{"namespace":%q,"name":%q,"profile":"binance","fields":[{"name":"api_key","value":%q},{"name":"secret","value":%q}]}`,
			bulkNamespace, name, base64.StdEncoding.EncodeToString([]byte(name)), secretValue))
}

// TestMemory measures the resident memory of a node and an agent while 64 connections send orders through both. The agent runs from the
// complete program, and then from the client.
func TestMemory(t *testing.T) {
	certificate := filepath.Join(t.TempDir(), "exchange.pem")
	first := newRoute(t, "agent", "", startServer(t, exchangeEnv, certificate), certificate)
	routes := []*route{first}
	if !testing.Short() {
		client := filepath.Join(t.TempDir(), "warder")
		if out, err := exec.Command("env", "CGO_ENABLED=0", "go", "build", "-o", client, "warder/cli/warder").CombinedOutput(); err != nil {
			t.Fatalf("build the client: %v: %s", err, out)
		}
		t.Setenv(testcluster.BinaryEnv, client)
		second, agent := *first, testcluster.StartAgent(t, first.contextFile)
		second.name, second.agent = "agent of `warder-client`", &server{address: agent.Address, pid: agent.PID}
		routes = append(routes, &second)
	}
	r := &table{title: "Resident memory while 64 connections send orders, MiB", columns: []string{"process", "highest", "at the end, without mapped files"}}
	add := func(name string, pid int) {
		highest, anonymous := testcluster.Memory(t, pid)
		r.add(name, fmt.Sprint(highest>>20), fmt.Sprint(anonymous>>20))
	}
	for _, route := range routes {
		route.dialAgent(t)
		route.measure(t, 0, time.Duration(shortOrLong(100, 25_000))*time.Millisecond, limitOrder)
		add(route.name, route.agent.pid)
	}
	add("node", first.server.pid)
	r.publish(t)
}
