package programs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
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

	token  string // of that administrator
	client *http.Client
}

// StartKubernetes starts an API server that authorizes by roles, and issues tokens for service accounts. It runs until the test ends.
func StartKubernetes(t testing.TB, flags ...string) *Kubernetes {
	t.Helper()
	dir := t.TempDir()
	k := &Kubernetes{Address: testcluster.FreeAddress(t), CAFile: filepath.Join(dir, "apiserver.crt")}
	k.Config = filepath.Join(dir, "kubeconfig")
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
		certificates, err := os.ReadFile(k.CAFile)
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(certificates) {
			return errors.Join(errors.New("it has no certificate"), err)
		}
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
		k.token, k.client = token, &http.Client{Transport: transport, Timeout: time.Minute}
		defer transport.CloseIdleConnections()
		return k.Call(http.MethodGet, "/readyz", "", nil)
	})
	return k
}

// Call sends JSON as the administrator, and decodes the response into result, unless that is nil. A patch is a merge patch.
func (k *Kubernetes) Call(method, path, body string, result any) error {
	request, err := http.NewRequest(method, "https://"+k.Address+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("%s %s: %s", method, path, text)
	} else if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(text, result)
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
