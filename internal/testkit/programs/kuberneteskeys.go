package programs

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// stoppable lets a test end a program early.
type stoppable struct {
	testing.TB
	stop func()
}

func (s *stoppable) Cleanup(stop func()) { s.stop = stop }

// StartRotatingKubernetes is like [StartKubernetes]. rotateKey restarts the API server with a new key for the tokens of service accounts.
// The server goes on publishing the earlier keys.
func StartRotatingKubernetes(t testing.TB) (k *Kubernetes, rotateKey func()) {
	t.Helper()
	dir, token := t.TempDir(), rand.Text()
	k = &Kubernetes{Address: testcluster.FreeAddress(t), CAFile: filepath.Join(dir, "apiserver.crt"), Config: filepath.Join(dir, "kubeconfig")}
	write := func(name string, content []byte) {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("users.csv", []byte(token+",admin,admin,system:masters\n"))
	write("kubeconfig", fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: test,
 clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}],
 users: [{name: admin, user: {token: %s}}], contexts: [{name: test, context: {cluster: test, user: admin}}]}`, k.Address, k.CAFile, token))
	etcd, peers := "http://"+testcluster.FreeAddress(t), "http://"+testcluster.FreeAddress(t)
	runInBackground(t, dir, "etcd", "--data-dir=etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=default="+peers)
	_, port, _ := strings.Cut(k.Address, ":")
	flags := []string{
		"--etcd-servers=" + etcd, "--cert-dir=.", "--bind-address=127.0.0.1", "--secure-port=" + port, "--advertise-address=127.0.0.1",
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24", "--token-auth-file=users.csv",
		"--authorization-mode=RBAC", "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
	}
	server := &stoppable{t, func() {}}
	t.Cleanup(func() { server.stop() })
	rotateKey = func() {
		key, err := rsa.GenerateKey(rand.Reader, 2048)
		if err != nil {
			t.Fatal(err)
		}
		file := rand.Text() + ".key"
		write(file, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
		flags = append(flags, "--service-account-key-file="+file)
		server.stop()
		runInBackground(server, dir, "kube-apiserver", append(flags, "--service-account-signing-key-file="+file)...)
		testcluster.Eventually(t, "the API server is ready", 3*time.Minute, func() error {
			return exec.Command(Path(t, "kubectl"), "--kubeconfig", k.Config, "get", "--raw", "/readyz").Run()
		})
	}
	rotateKey()
	return k, rotateKey
}
