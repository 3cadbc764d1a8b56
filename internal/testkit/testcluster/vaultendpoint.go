package testcluster

import (
	"bytes"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// VaultEndpoint is a process of "warder agent vault".
type VaultEndpoint struct {
	Address string
	PID     int
	// Stop sends SIGTERM and waits for the end. It may be called before the test ends.
	Stop func()
}

// PrepareVaultEndpoints creates the workload edge/vault, and a TLS certificate for localhost. It returns the file of that certificate's CA.
func (c *Cluster) PrepareVaultEndpoints(t testing.TB) (caFile string) {
	t.Helper()
	c.Run(t, "identity", "create", "workload:edge/vault", "--out", filepath.Join(c.Dir, "edge"))
	c.Run(t, "device", "ca", "create", "edge/servers")
	c.Run(t, "device", "profile", "put", "edge/servers", "--issuer", "servers", "--server", "--dns", "localhost", "--lifetime", "24h")
	token := filepath.Join(c.Dir, "enrolment-token")
	must(t, os.WriteFile(token, []byte(c.Run(t, "device", "token", "edge/tls", "--profile", "servers")), 0o600))
	c.Run(t, "device", "enrol", "--enrolment-token", "@"+token, "--out", filepath.Join(c.Dir, "tls"))
	return filepath.Join(c.Dir, "tls", "device-ca.pem")
}

// StartVaultEndpoint runs an endpoint with what [Cluster.PrepareVaultEndpoints] has created.
func (c *Cluster) StartVaultEndpoint(t testing.TB, address string, flags ...string) *VaultEndpoint {
	t.Helper()
	args := []string{
		"agent", "vault", "--listen", address, "--context", filepath.Join(c.Dir, "edge", "context.yaml"),
		"--tls-cert", filepath.Join(c.Dir, "tls", "certificate.pem"), "--tls-key", filepath.Join(c.Dir, "tls", "key.pem"),
	}
	process, log := exec.Command(os.Getenv(BinaryEnv), append(args, flags...)...), &bytes.Buffer{}
	process.Env, process.Stderr = []string{"HOME=" + c.Dir}, log
	must(t, process.Start())
	e := &VaultEndpoint{Address: address, PID: process.Process.Pid}
	e.Stop = sync.OnceFunc(func() {
		_ = process.Process.Signal(syscall.SIGTERM) // Wait reports an earlier end
		if err := process.Wait(); err != nil || t.Failed() {
			t.Errorf("the endpoint has ended (%v):\n%s", err, log)
		}
	})
	t.Cleanup(e.Stop)
	Eventually(t, "the endpoint listens", time.Minute, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return e
}
