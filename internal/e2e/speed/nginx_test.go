//go:build e2e

package speed_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// nginxConfig passes requests on over kept-alive TLS connections, in one process and without a log.
// That process keeps its user; naming one only avoids the default group, which Debian lacks.
const nginxConfig = `daemon off; master_process off; user root; pid pid; error_log stderr;
events { worker_connections 1024; }
http {
  access_log off; keepalive_requests 100000000; keepalive_timeout 1h; client_header_timeout 1h;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; scgi_temp_path .; uwsgi_temp_path .;
  upstream next { server %s; keepalive 128; keepalive_requests 100000000; keepalive_timeout 1h; }
  server {
    listen %s; ssl_certificate pair.pem; ssl_certificate_key pair.pem;
    location / { proxy_pass https://next; proxy_http_version 1.1; proxy_set_header Connection ""; }
  }
}`

// newNginxRoute returns two nginx processes in the places of agent and node, with TLS on the same connections.
func newNginxRoute(t testing.TB, exchange *server) *route {
	node := startNginx(t, " ssl", exchange)
	return &route{name: "through two nginx hops", key: realKey(), server: node, agent: startNginx(t, "", node)}
}

func startNginx(t testing.TB, listenOptions string, next *server) *server {
	t.Helper()
	dir, address := t.TempDir(), testcluster.FreeAddress(t)
	pair, err := selfSigned()
	expectNoError(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	expectNoError(t, err)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	expectNoError(t, os.WriteFile(filepath.Join(dir, "pair.pem"), text, 0o600))
	expectNoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxConfig, next.address, address+listenOptions), 0o600))
	// The file in bin is a script that chooses its own options.
	nginx := exec.CommandContext(t.Context(), programs.Path(t, "../sbin/nginx"), "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = os.Stderr
	expectNoError(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() })
	testcluster.Eventually(t, "nginx listens", time.Minute, func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			err = conn.Close()
		}
		return err
	})
	return &server{address: address, pid: nginx.Process.Pid}
}
