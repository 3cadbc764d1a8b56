//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/internal/testkit/testcluster"
)

// TestRotateAuthority rotates the authority with the warder command, and kills nodes in every phase.
func TestRotateAuthority(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{})
	expect := func(pattern string, args ...string) {
		t.Helper()
		for _, n := range cluster.Nodes {
			args = append(args, "--endpoint", n.Endpoint())
		}
		testcluster.Eventually(t, "the output matches "+pattern, time.Minute, func() error {
			out, _ := cluster.TryRun(args...)
			if !regexp.MustCompile("(?s)" + pattern).MatchString(out) {
				return fmt.Errorf("warder %v printed:\n%s", args, out)
			}
			t.Logf("warder %v:\n%s", args, out)
			return nil
		})
	}
	file := func(owner, name string) string { return filepath.Join(cluster.Dir, owner, name) }
	readCAFile := func(owner string, certificates int) []byte {
		t.Helper()
		text, err := os.ReadFile(file(owner, "ca.pem"))
		if got := bytes.Count(text, []byte("BEGIN CERTIFICATE")); err != nil || got != certificates {
			t.Fatalf("the CA file of %s has %d certificates, %v; want %d", owner, got, err, certificates)
		}
		return text
	}
	for _, name := range []string{"prompt", "late"} {
		cluster.Run(t, "identity", "create", "workload:default/"+name, "--out", file(name, ""))
	}
	foreign, err := pki.NewCA("other.example", "other", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file("prompt", "ca.pem"), append(readCAFile("prompt", 1), foreign.PEM()...), 0o600); err != nil {
		t.Fatal(err)
	}
	expect("no old authority to drop", "operator", "rotate", "authority", "--drop-old", "--yes")

	leader := cluster.Leader(t)
	absent := cluster.Others(leader)[0]
	absent.Kill()
	expect("phase +confirming", "operator", "rotate", "authority", "--yes", "--no-wait")
	readCAFile("operator", 2)
	leader.Kill()
	leader.Launch(t)
	expect("confirming.*waiting for +"+absent.ID+" workload:default/late workload:default/prompt\n", "operator", "status")
	absent.Launch(t)
	expect("phase +renewing", "operator", "status")

	for _, n := range cluster.Nodes {
		n.Kill()
	}
	for _, n := range cluster.Others(leader) {
		n.Launch(t)
	}
	expect("valid until", "identity", "renew", "--context", file("prompt", "context.yaml"))
	readCAFile("prompt", 3)
	expect("lock out workload:default/late\n", "operator", "rotate", "authority", "--drop-old")
	expect("phase +dropping", "operator", "rotate", "authority", "--drop-old", "--yes", "--no-wait")
	expect("dropping.*waiting for +"+leader.ID+"\n", "operator", "status")
	leader.Launch(t)
	expect("phase +done", "operator", "status")

	expect("CERTIFICATE_UNKNOWN", "identity", "renew", "--context", file("late", "context.yaml"))
	expect("valid until", "identity", "renew", "--context", file("prompt", "context.yaml"))
	if !bytes.Equal(readCAFile("prompt", 2), append(foreign.PEM(), readCAFile("operator", 1)...)) {
		t.Error("a renewal must leave the other cluster's CA and the new CA in the file")
	}

	t.Log("a second rotation, in which the commands wait for the nodes, and a node joins")
	expect("phase +renewing", "operator", "rotate", "authority", "--yes")
	cluster.Client = cluster.Dial(t, cluster.Nodes...)
	cluster.Add(t)
	expect("phase +done", "operator", "rotate", "authority", "--drop-old", "--yes")
}

// TestAgentTradesWhileTheAuthorityIsDropped places an order after each step of a rotation. The agent keeps running, and its open
// connection has the old certificate.
func TestAgentTradesWhileTheAuthorityIsDropped(t *testing.T) {
	t.Parallel()
	cluster, exchange := startTradingCluster(t, "127.0.0.1", testcluster.Options{})
	context := filepath.Join(cluster.Dir, "bot", "context.yaml")
	cluster.Run(t, "identity", "create", "workload:trading/bot", "--out", filepath.Dir(context))
	lease, agent := cluster.CreateLease(t, context, "trading/binance"), testcluster.StartAgent(t, context)
	for i, step := range [][]string{
		{"operator", "status"},
		{"operator", "rotate", "authority", "--yes"},
		{"identity", "renew", "--context", context},
		{"operator", "rotate", "authority", "--drop-old", "--yes"},
		{"identity", "renew", "--context", context},
	} {
		cluster.Run(t, step...)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+agent.Address+"/"+signedOrderURL(lease["secret"]), nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("X-Mbx-Apikey", lease["api_key"])
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if orders := len(exchange.Orders()); response.StatusCode != http.StatusOK || orders != i+1 {
			t.Fatalf("after warder %v: got %s %s and %d orders; want %d orders", step, response.Status, body, orders, i+1)
		}
	}
}
