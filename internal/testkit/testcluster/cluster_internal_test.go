//go:build e2e

package testcluster

import (
	"path/filepath"
	"strings"
	"testing"

	"warder/daemon/core/base/config"
)

//suite:short-full
func TestNodesReachBrokersOnlyThroughALoopbackProxy(t *testing.T) {
	c := &Cluster{options: Options{RoundTrip: "30ms", SnapshotEntries: 8192}}
	for lines, want := range map[string]string{"dev: true\n": "127.0.0.1:", "dev: true\nbrokers:\n  proxy: 127.0.0.2:3128\n": "127.0.0.2:3128"} {
		n := newNode(t, "n1", t.TempDir())
		n.Data = "/var/lib/warder" // a temporary folder can be too long for the node's socket
		c.configure(t, n, lines)
		cfg, err := config.Load(filepath.Join(n.Dir, "warder.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(cfg.Brokers.Proxy, want) {
			t.Errorf("with the lines %q, the proxy is %q, want %q", lines, cfg.Brokers.Proxy, want)
		}
	}
}
