package programs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// Kubernetes is an API server with etcd, and without nodes or controllers.
type Kubernetes struct {
	// Address is the server's host and port.
	Address string
	// CAFile verifies the server. Config is the kubeconfig file of an administrator.
	CAFile, Config string
}

// StartKubernetes starts an API server that authorizes by roles, and issues tokens for service accounts. It runs until the test ends.
func StartKubernetes(t testing.TB, flags ...string) *Kubernetes {
	t.Helper()
	dir := t.TempDir()
	k := &Kubernetes{testcluster.FreeAddress(t), filepath.Join(dir, "apiserver.crt"), filepath.Join(dir, "kubeconfig")}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	token := rand.Text()
	if err := errors.Join(err,
		os.WriteFile(filepath.Join(dir, "accounts.key"), pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), 0o600),
		os.WriteFile(filepath.Join(dir, "users.csv"), []byte(token+",admin,admin,system:masters\n"), 0o600),
		os.WriteFile(k.Config, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: test,
 clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}],
 users: [{name: admin, user: {token: %s}}], contexts: [{name: test, context: {cluster: test, user: admin}}]}`, k.Address, k.CAFile, token), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	etcd, peers := "http://"+testcluster.FreeAddress(t), "http://"+testcluster.FreeAddress(t)
	runInBackground(t, dir, "etcd", "--data-dir=etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peers, "--initial-advertise-peer-urls="+peers, "--initial-cluster=default="+peers)
	_, port, _ := strings.Cut(k.Address, ":")
	runInBackground(t, dir, "kube-apiserver", append(flags, "--etcd-servers="+etcd, "--cert-dir=.", "--bind-address=127.0.0.1", "--secure-port="+port,
		"--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--token-auth-file=users.csv", "--authorization-mode=RBAC", "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
		"--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key")...)
	testcluster.Eventually(t, "the API server is ready", 3*time.Minute, func() error {
		if out, err := exec.Command(Path(t, "kubectl"), "--kubeconfig", k.Config, "get", "--raw", "/readyz").CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	return k
}

// StartControllers runs some controllers of kube-controller-manager until the test ends.
func (k *Kubernetes) StartControllers(t testing.TB, names ...string) {
	t.Helper()
	runInBackground(t, t.TempDir(), "kube-controller-manager", "--kubeconfig="+k.Config, "--controllers="+strings.Join(names, ","),
		"--secure-port=0", "--leader-elect=false", "--flex-volume-plugin-dir=plugins")
}

// runInBackground runs a program in dir until the test ends, and logs the end of its output if the test has failed.
func runInBackground(t testing.TB, dir, name string, args ...string) {
	t.Helper()
	runProgram(t, dir, []string{}, Path(t, name), args...)
}

// runProgram is runInBackground for any program and environment.
func runProgram(t testing.TB, dir string, env []string, name string, args ...string) {
	t.Helper()
	var output strings.Builder
	command := exec.Command(name, args...)
	command.WaitDelay = time.Second // its children may keep the output open
	command.Dir, command.Env, command.Stdout, command.Stderr = dir, env, &output, &output
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_, _ = command.Process.Kill(), command.Wait() // it has no data worth keeping
		if text := output.String(); t.Failed() {
			t.Logf("%s:\n%s", name, text[max(0, len(text)-1500):])
		}
	})
}
