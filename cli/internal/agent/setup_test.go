//go:build unix

package agent_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli"
)

func TestMain(m *testing.M) {
	// The first call starts goroutines that never end, so it must not happen in virtual time.
	first := make(chan os.Signal, 1)
	signal.Notify(first, syscall.SIGHUP)
	signal.Stop(first)
	m.Run()
}

// node is a fake node that reveals the credentials shop/app and shop/db, and renews no certificate.
type node struct {
	warderv1connect.UnimplementedCredentialServiceHandler
	dir      string
	rotation atomic.Pointer[rotation]

	mu       sync.Mutex
	failures map[string]warderv1.Reason // by the credential's name
	answers  int                        // how many more reads succeed before the node is sealed; negative for all
}

// startNode must be called outside virtual time. The node closes each connection after one request, because virtual time stands still
// while a goroutine waits for the network.
func startNode(t *testing.T) *node {
	dir, err := os.MkdirTemp("", "") // t.TempDir may be too long for the path of a Unix socket
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	n := &node{dir: dir, failures: map[string]warderv1.Reason{}, answers: -1}
	listener, err := net.Listen("unix", filepath.Join(dir, "socket"))
	check(t, err)
	mux := http.NewServeMux()
	mux.Handle(warderv1connect.NewCredentialServiceHandler(n))
	mux.Handle(warderv1connect.NewTurnServiceHandler(n))
	server := &http.Server{Handler: mux}
	server.SetKeepAlivesEnabled(false)
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return n
}

func (n *node) RevealCredential(_ context.Context, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	why := n.failures[request.GetName()]
	if n.answers == 0 {
		why = warderv1.Reason_REASON_SEALED
	}
	if why != noFailure {
		return nil, reason.New(why, "the test says so")
	}
	n.answers--
	if r := n.rotation.Load(); r != nil {
		return r.reveal(request.GetVersion())
	}
	return &warderv1.RevealCredentialResponse{Version: 1, Fields: []*warderv1.SecretField{
		{Name: "PASSWORD", Value: []byte("secret of " + request.GetName())}, {Name: "api.key", Value: []byte("key")}, {Name: "EMPTY"},
	}}, nil
}

const noFailure = warderv1.Reason_REASON_UNSPECIFIED

// fail makes the node answer each read of a credential with an error, until it is called with noFailure.
func (n *node) fail(credential string, why warderv1.Reason) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.failures[credential] = why
}

// writeContext writes a context file with a certificate that expires after lifetime.
func (n *node) writeContext(t *testing.T, lifetime time.Duration, extensions ...pkix.Extension) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	check(t, err)
	template := &x509.Certificate{
		NotBefore: time.Now(), NotAfter: time.Now().Add(lifetime), IsCA: true, BasicConstraintsValid: true,
		URIs: []*url.URL{{Scheme: "spiffe", Host: "warder.test", Path: "/ns/shop/operator/ann"}}, ExtraExtensions: extensions,
	}
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	check(t, errors.Join(certificateErr, keyErr))
	for name, content := range map[string][]byte{
		"own.pem":      pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		"key.pem":      pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"context.yaml": fmt.Appendf(nil, "endpoints: ['unix://%s/socket']\nca: own.pem\ncertificate: own.pem\nkey: key.pem\nnamespace: shop\n", n.dir),
	} {
		check(t, os.WriteFile(filepath.Join(n.dir, name), content, 0o600))
	}
}

// result is the outcome of a command.
type result struct {
	code           int
	stdout, stderr string
}

// run runs "warder COMMAND ARGUMENT…". It splits command into words, and replaces $DIR with the node's directory.
func (n *node) run(ctx context.Context, command string, args ...string) result {
	args = append(strings.Fields("--timeout=1m "+command), args...)
	for i, arg := range args {
		args[i] = strings.ReplaceAll(arg, "$DIR", n.dir)
	}
	variables := map[string]string{"WARDER_CONTEXT": filepath.Join(n.dir, "context.yaml")}
	var stdout, stderr bytes.Buffer
	code := cli.Run(ctx, cli.Env{Args: args, Stdout: &stdout, Stderr: &stderr, Getenv: func(name string) string { return variables[name] }})
	return result{code, stdout.String(), stderr.String()}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
