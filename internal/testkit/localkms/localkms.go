// Package localkms runs local-kms, another project's imitation of AWS KMS. "make deps-kms" builds it.
package localkms

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/programs"
)

// The server's region, and the owner of all credentials.
const (
	Region = "eu-west-2"
	Caller = "arn:aws:sts::111122223333:assumed-role/warder/test"
)

// KMS passes requests on to local-kms, and answers those for STS itself.
type KMS struct {
	URL string   // on loopback
	Env []string // as [Env] returns it for URL

	proxy  httputil.ReverseProxy
	isDown atomic.Bool
}

// Env returns the variables with which AWS's SDK has credentials, and connects to nothing but this URL.
func Env(url string) []string {
	return []string{
		"AWS_ENDPOINT_URL=" + url, "AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=e2e-access", "AWS_SECRET_ACCESS_KEY=e2e-secret",
		"AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
	}
}

// local-kms listens on all addresses, so it gets a network of its own. Only the socket $1 leads there.
const script = `ip link set lo up
"$0" &
until (: </dev/tcp/127.0.0.1/8080) 2>/dev/null; do kill -0 $!; sleep 0.1; done
exec socat UNIX-LISTEN:"$1",fork,backlog=128 TCP:127.0.0.1:8080`

// Start starts a server without keys, which runs until the test ends.
func Start(t testing.TB) *KMS {
	t.Helper()
	dir := t.TempDir()
	socket := filepath.Join(dir, "s")
	cmd := exec.CommandContext(t.Context(), "unshare", "--user", "--map-root-user", "--net", "--pid", "--kill-child",
		"bash", "-ec", script, programs.Tool(t, "local-kms", "deps-kms"), socket)
	cmd.Env = append(os.Environ(), "PORT=8080", "KMS_REGION="+Region, "KMS_DATA_PATH="+dir+"/keys", "KMS_SEED_PATH="+dir+"/none")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	ended := make(chan string, 1)
	go func() {
		defer close(ended)
		out, err := cmd.CombinedOutput()
		ended <- fmt.Sprintf("%v: %s", err, out)
	}()
	t.Cleanup(func() { <-ended })
	for _, err := os.Stat(socket); err != nil; _, err = os.Stat(socket) {
		select {
		case why := <-ended:
			t.Fatalf("local-kms does not start: %s", why)
		case <-time.After(20 * time.Millisecond):
		}
	}
	k := &KMS{proxy: httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "localhost" },
		Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }},
	}}
	front := httptest.NewServer(k)
	t.Cleanup(front.Close)
	k.URL, k.Env = front.URL, Env(front.URL)
	return k
}

// Config returns the section "hsm" of a node's configuration. The node also needs k.Env.
func (k *KMS) Config() string {
	return fmt.Sprintf("hsm:\n  aws_kms:\n    region: %s\n    endpoint: %s\n  timeout: 1m\n", Region, k.URL)
}

// SetDown decides whether the server closes each connection without an answer.
func (k *KMS) SetDown(isDown bool) { k.isDown.Store(isDown) }

func (k *KMS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case k.isDown.Load():
		panic(http.ErrAbortHandler)
	case r.Header.Get("X-Amz-Target") == "":
		_, _ = fmt.Fprint(w, "<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>"+Caller+"</Arn></GetCallerIdentityResult></GetCallerIdentityResponse>")
	default:
		k.proxy.ServeHTTP(w, r)
	}
}
