//go:build e2e

package e2e_test

import (
	"errors"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestMbedTLS lets a device on mbed TLS call a new cluster, and one that release 0.1.0 has created.
func TestMbedTLS(t *testing.T) {
	t.Parallel()
	program := filepath.Join(t.TempDir(), "client")
	if out, err := exec.Command("gcc", "-o", program, "testdata/mbedtls-client.c", "-lmbedtls", "-lmbedx509", "-lmbedcrypto").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s: run make deps-clients", err, out)
	}
	start := func(release releaseProgram) *testcluster.Cluster {
		return testcluster.New(t, testcluster.Options{Nodes: 1, Prepare: func(_ testing.TB, _ int, n *testcluster.Node) {
			n.Program, n.API = release.path, strings.Replace(n.API, "127.0.0.1", "localhost", 1) // mbed TLS 2.28 matches no IP addresses
		}})
	}
	// call creates a device, and returns the client's output unless the node has recognized the device.
	call := func(c *testcluster.Cluster, device string) func() error {
		dir := filepath.Join(c.Dir, device)
		c.Run(t, "identity", "create", "device:plant/"+device, "--out", dir)
		host, port, _ := net.SplitHostPort(c.Nodes[0].API)
		return func() error {
			out, _ := exec.Command(program, host, port, dir+"/ca.pem", dir+"/certificate.pem", dir+"/key.pem").CombinedOutput()
			if !strings.HasPrefix(string(out), "HTTP/1.0 ") || !strings.Contains(c.Run(t, "audit", "search", "--identity", "device:plant/"+device), "by device:") {
				return errors.New(string(out))
			}
			return nil
		}
	}
	rotate := func(c *testcluster.Cluster) {
		c.Run(t, "operator", "rotate", "authority", "--yes")
		c.Run(t, "identity", "renew")
		testcluster.Eventually(t, "the old authority is dropped", time.Minute, func() error {
			_, err := c.TryRun("operator", "rotate", "authority", "--drop-old", "--yes")
			return err
		})
	}

	c := start(thisRelease())
	testcluster.Eventually(t, "a new cluster answers", time.Minute, call(c, "meter-1"))
	rotate(c)
	testcluster.Eventually(t, "it answers after a rotation", time.Minute, call(c, "meter-2"))

	c = start(buildFirstRelease(t))
	n := c.Nodes[0]
	n.Stop()
	n.Program = thisRelease().path
	n.Start(t)
	c.WaitReady(t, n)
	if err := call(c, "meter-3")(); err == nil || !strings.Contains(err.Error(), "load the CA: error -0x2562") {
		t.Errorf("with the authority of release 0.1.0: %v", err)
	}
	rotate(c)
	testcluster.Eventually(t, "an upgraded cluster answers after a rotation", time.Minute, call(c, "meter-4"))
}
