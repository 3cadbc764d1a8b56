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
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
)

// node is a fake node that reveals the credentials shop/app and shop/db, and renews no certificate.
type node struct {
	warderv1connect.UnimplementedCredentialServiceHandler
	network   sockets.Network
	dir       string
	variables map[string]string // of the commands
	rotation  atomic.Pointer[rotation]
	// rotatesAfterRead makes the next read the last one of the first version.
	rotatesAfterRead atomic.Bool
	// lacksQuorum is what a caller without credentials learns.
	lacksQuorum atomic.Bool

	mu       sync.Mutex
	failures map[string]warderv1.Reason // by the credential's name
}

// startNode starts a node in the test's network. Virtual time stands still while a program runs, so some tests use real time.
func startNode(t *testing.T) *node {
	dir, err := os.MkdirTemp("", "") // t.TempDir may be too long for the path of a Unix socket
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	n := &node{network: memnet.Of(t), dir: dir, failures: map[string]warderv1.Reason{}}
	listener, err := n.network.Listen("unix", filepath.Join(dir, "socket"))
	check(t, err)
	mux := http.NewServeMux()
	rpcs := connect.NewServer()
	warderv1connect.RegisterCredentialServiceHandler(rpcs, n)
	warderv1connect.RegisterTurnServiceHandler(rpcs, n)
	connecthttp.Mount(mux, rpcs)
	mux.HandleFunc("/.well-known/warder-login", func(w http.ResponseWriter, _ *http.Request) {
		if n.lacksQuorum.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	server := &http.Server{Handler: mux}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return n
}

func (n *node) RevealCredential(_ context.Context, request *warderv1.RevealCredentialRequest) (*warderv1.RevealCredentialResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	why := n.failures[request.GetName()]
	if n.isSealed() {
		why = warderv1.Reason_REASON_SEALED
	}
	if why != noFailure {
		return nil, reason.New(why, "the test says so")
	}
	if r := n.rotation.Load(); r != nil {
		return r.reveal(request.GetVersion())
	}
	if n.rotatesAfterRead.Load() {
		n.rotation.Store(&rotation{grace: time.Hour})
	}
	return &warderv1.RevealCredentialResponse{Version: 1, Fields: []*warderv1.SecretField{
		{Name: "PASSWORD", Value: []byte("secret of " + request.GetName())}, {Name: "api.key", Value: []byte("key")}, {Name: "EMPTY"},
	}}, nil
}

// isSealed reports whether a program has created the file $DIR/sealed.
func (n *node) isSealed() bool {
	_, err := os.Stat(filepath.Join(n.dir, "sealed"))
	return err == nil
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
	args = append(strings.Fields("--timeout=1h "+command), args...)
	for i, arg := range args {
		args[i] = strings.ReplaceAll(arg, "$DIR", n.dir)
	}
	variables := map[string]string{"WARDER_CONTEXT": filepath.Join(n.dir, "context.yaml")}
	maps.Copy(variables, n.variables)
	var stdout, stderr bytes.Buffer
	code := cli.Run(ctx, cli.Env{
		Args: args, Network: n.network, Stdout: &stdout, Stderr: &stderr, Getenv: func(name string) string { return variables[name] },
	})
	return result{code, stdout.String(), stderr.String()}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
