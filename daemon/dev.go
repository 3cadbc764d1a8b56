package daemon

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/config"
)

// devDomain is the trust domain of development nodes. devListen is the default of --listen.
const (
	devDomain = "dev.warder.internal"
	devListen = "127.0.0.1:8443"
)

const devWarning = `
  ######################################################################
  #  DEVELOPMENT NODE: its keys are in files, not in an HSM, and there #
  #  is one copy of the data. Never put a real credential into it.     #
  ######################################################################
`

// runDev runs a single development node with a software token. On the first start it creates the cluster and the files with
// which the command line reaches the node. If dir is empty, the data is in a temporary folder that is removed at the end.
func runDev(ctx context.Context, dir, listen string, program Program) error {
	addresses, err := devAddresses(cmp.Or(listen, devListen))
	if err != nil {
		return err
	}
	if dir == "" {
		temporary, err := os.MkdirTemp("", "warder-dev-")
		if err != nil {
			return fmt.Errorf("create a folder for the development node: %w", err)
		}
		defer func() { _ = os.RemoveAll(temporary) }() // the system deletes temporary files in the end
		dir = temporary
	}
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("resolve the path of the data folder: %w", err)
	}
	cfg, err := config.Config{
		Node: "dev", DataDir: absolute, TrustDomain: devDomain, Dev: true, API: config.API{Listen: addresses[:1]},
		Cluster: config.Cluster{Listen: addresses[1]}, Metrics: config.Metrics{Listen: addresses[2]}, Log: config.Log{Level: "warn"},
		Databases: config.Databases{PrivateNetworks: []string{"127.0.0.0/8", "::1/128"}},
	}.ValidateWithDefaults()
	if err != nil {
		return err
	}
	env, err := newEnvironment(cfg, program)
	if err != nil {
		return err
	}
	fmt.Fprint(program.Stderr, devWarning)
	n := &node{environment: env}
	err = n.run(ctx, n.setUpDev)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w; another node may be using this port: choose another one, for example with --listen 127.0.0.1:9443", err)
	}
	return err
}

// devAddresses returns a development node's addresses for the API, for other nodes and for metrics. They are on three
// consecutive ports.
func devAddresses(listen string) ([]string, error) {
	host, text, err := net.SplitHostPort(listen)
	port, portErr := strconv.ParseUint(text, 10, 16)
	if err != nil || portErr != nil || port == 0 || port > math.MaxUint16-2 {
		return nil, fmt.Errorf("invalid --listen %q: write host:port with a port from 1 to 65533, for example 127.0.0.1:9443", listen)
	}
	addresses := make([]string, 3)
	for i := range addresses {
		addresses[i] = net.JoinHostPort(host, strconv.FormatUint(port+uint64(i), 10))
	}
	return addresses, nil
}

// setUpDev creates the development cluster if there is none yet, and prints how to use it.
func (n *node) setUpDev(ctx context.Context) error {
	client := n.dataPath("client")
	if first, ok := n.state().(*noCluster); ok {
		if err := first.createDevCluster(ctx, client); err != nil {
			return err
		}
	}
	isReady := func() bool { return n.state().ready() == nil }
	if err := n.pollUntil(ctx, "wait until the node is ready", isReady); err != nil && ctx.Err() == nil {
		n.logger.Warn("the development node is not ready yet: run \"warder status\" to see why", "error", errors.Join(err, n.state().ready()))
	}
	path := filepath.Join(client, "context.yaml")
	if text, err := os.ReadFile(path); err != nil || !strings.Contains(string(text), n.apiURL()) { // the file is missing, or --listen has changed since it was written
		text := fmt.Sprintf("endpoints: [%q]\ntrust_domain: %s\nnamespace: default\nca: ca.pem\ncertificate: certificate.pem\nkey: key.pem\n", n.apiURL(), devDomain)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return fmt.Errorf("write the client's context: %w", err)
		}
	}
	fmt.Fprintf(n.program.Stdout, `The development node runs at %s (metrics: http://%s/metrics).

  export WARDER_CONTEXT=%s
  warder status

Ctrl-C stops it.
`, n.apiURL(), n.cfg.Metrics.Listen, path)
	return nil
}

// createDevCluster creates the development cluster. client names the folder that receives the operator's key and certificates.
func (s *noCluster) createDevCluster(ctx context.Context, client string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return fmt.Errorf("create the operator's key: %w", err)
	}
	csr, err := newCSR(key)
	if err != nil {
		return err
	}
	answer, err := s.initCluster(ctx, &warderv1.InitClusterRequest{
		ClusterName: "dev", TrustDomain: devDomain, OperatorNamespace: policy.System, OperatorName: "admin", OperatorCsr: csr,
	})
	if err != nil {
		return fmt.Errorf("create the development cluster: %w", err)
	}
	private, err := encodeKey(key)
	if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(client), os.Mkdir(client, 0o700)); err != nil { // WriteFile would keep the permissions of an old file
		return fmt.Errorf("create the client's folder: %w", err)
	}
	files := map[string]string{
		"key.pem":         string(private),
		"certificate.pem": answer.GetOperatorCertificatePem(),
		"ca.pem":          answer.GetCaCertificatePem(),
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(client, name), []byte(text), 0o600); err != nil {
			return fmt.Errorf("write the client's files: %w", err)
		}
	}
	return nil
}
