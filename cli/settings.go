package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"warder/api/client"
)

// settings is the content of a context file: the cluster's nodes and the caller's certificate and key. Relative paths start
// at the file's directory.
type settings struct {
	Endpoints   []string `yaml:"endpoints"`
	TrustDomain string   `yaml:"trust_domain,omitempty"`
	CA          string   `yaml:"ca"`
	Certificate string   `yaml:"certificate,omitempty"`
	Key         string   `yaml:"key,omitempty"`
	Namespace   string   `yaml:"namespace,omitempty"`
}

const defaultNamespace = "default"

// endpointVariable is the environment variable that lists the nodes to call, separated by commas.
const endpointVariable = "WARDER_ENDPOINT"

// contextPath returns the path of the context file, and whether the user named it.
func (a *app) contextPath() (path string, named bool) {
	if a.flags.context != "" {
		return a.flags.context, true
	}
	if path := a.env.Getenv("WARDER_CONTEXT"); path != "" {
		return path, true
	}
	if dir := a.env.Getenv("XDG_CONFIG_HOME"); dir != "" {
		return filepath.Join(dir, "warder", "context.yaml"), false
	}
	return filepath.Join(a.env.Getenv("HOME"), ".config", "warder", "context.yaml"), false
}

// settings reads the context file. Flags override it. WARDER_ENDPOINT overrides its endpoints, unless --context names the file.
// After "warder login", the certificate and the key are those of the sign-in.
// If it returns an error, the settings contain only what the flags and WARDER_ENDPOINT say.
func (a *app) settings() (settings, error) {
	path, named := a.contextPath()
	s, err := readSettings(path)
	if errors.Is(err, fs.ErrNotExist) && !named {
		err = nil
	}
	if err != nil {
		err = errorWithHint("correct the file, or choose another one with --context", "context file %s: %w", path, err)
	}
	if _, missing := os.Stat(a.loginPath()); err == nil && missing == nil && a.flags.certificate == "" && a.flags.key == "" {
		s.Certificate, s.Key = a.loginPath(), a.loginPath()
	}
	if a.workload != nil { // the workload's identity is in its issuer's namespace
		s.Certificate, s.Key = "", ""
		s.Namespace, _ = splitName(a.workload.issuer, s.Namespace)
	}
	s.CA = cmp.Or(a.flags.ca, s.CA)
	s.Certificate = cmp.Or(a.flags.certificate, s.Certificate)
	s.Key = cmp.Or(a.flags.key, s.Key)
	s.Namespace = cmp.Or(a.flags.namespace, s.Namespace, defaultNamespace)
	s.TrustDomain = cmp.Or(a.flags.trustDomain, s.TrustDomain)
	switch fromEnvironment := a.env.Getenv(endpointVariable); {
	case len(a.flags.endpoints) > 0:
		s.Endpoints = a.flags.endpoints
	case fromEnvironment != "" && a.flags.context == "":
		s.Endpoints = strings.Split(fromEnvironment, ",")
	}
	return s, err
}

func readSettings(path string) (settings, error) {
	text, err := os.ReadFile(path) //nolint:gosec // the user's own file
	if err != nil {
		return settings{}, err
	}
	var s settings
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	err = decoder.Decode(&s)
	if invalid := (*yaml.TypeError)(nil); errors.As(err, &invalid) {
		reasons := strings.ReplaceAll(strings.Join(invalid.Errors, "; "), " not found in type cli.settings", " is unknown")
		return settings{}, errors.New(reasons)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return settings{}, err
	}
	for _, file := range []*string{&s.CA, &s.Certificate, &s.Key} {
		if *file != "" && !filepath.IsAbs(*file) {
			*file = filepath.Join(filepath.Dir(path), *file)
		}
	}
	return s, nil
}

// withClient calls fn with a client for the context's cluster. If the command has a --socket flag and the user set it, the
// client is for the node on this machine, and no context file is needed.
func (a *app) withClient(cmd *cobra.Command, fn func(c *client.Client, s settings) error) error {
	var c *client.Client
	var s settings
	var err error
	if socket := cmd.Flag("socket"); socket != nil && socket.Changed {
		s, _ = a.settings()
		c, err = a.dialLocalNodeOnly(cmd, socket.Value.String())
	} else {
		c, s, err = a.dial()
	}
	if err != nil {
		return err
	}
	defer c.Close()
	return fn(c, s)
}

// withClientAndName splits text into namespace and name, and calls fn with them and a client.
// text is "namespace/name" or just "name". The namespace defaults to that of the context file.
func (a *app) withClientAndName(cmd *cobra.Command, text string, fn func(c *client.Client, namespace, name string) error) error {
	return a.withClient(cmd, func(c *client.Client, s settings) error {
		namespace, name := splitName(text, s.Namespace)
		return fn(c, namespace, name)
	})
}

// dial returns a client for the cluster named in the context file.
func (a *app) dial() (*client.Client, settings, error) {
	s, err := a.settings()
	if err != nil {
		return nil, s, err
	}
	config, err := a.clientConfig(s)
	if err != nil {
		return nil, s, err
	}
	c, err := newClient(config)
	return c, s, err
}

func newClient(config client.Config) (*client.Client, error) {
	c, err := client.Dial(config)
	if err != nil {
		return nil, errorWithHint("correct the context file, --endpoint or $"+endpointVariable, "%w", err)
	}
	return c, nil
}

// clientConfig returns the client configuration for a context, with the token from --token or $WARDER_TOKEN if there is one. Once
// the command is done, [app.renewIfDue] renews the context's certificate if that is due.
func (a *app) clientConfig(s settings) (client.Config, error) {
	if a.workload != nil {
		if err := a.workload.start(s); err != nil {
			return client.Config{}, err
		}
	}
	config, err := a.configWithoutToken(s)
	if err != nil {
		return config, err
	}
	if s.Certificate != "" && a.flags.certificate == "" && a.flags.key == "" {
		a.renewable = &s
	}
	config.ProveSecondFactor = a.secondFactorPrompt(s)
	source := a.flags.token
	if source == "" && a.env.Getenv("WARDER_TOKEN") != "" {
		source = "env:WARDER_TOKEN"
	}
	if source == "" {
		return config, nil
	}
	token, err := a.readSecretText("--token", source)
	config.Token = func(context.Context) (string, error) { return token, nil }
	return config, err
}

func (a *app) configWithoutToken(s settings) (client.Config, error) {
	config := a.baseClientConfig()
	if len(s.Endpoints) == 0 {
		path, _ := a.contextPath()
		return config, errorWithHint("run warder operator init, choose a context file with --context, or name a node with --endpoint", "no node to call: context file %s is missing or lists no endpoints", path)
	}
	if s.CA == "" {
		return config, errorWithHint("give --ca, or set ca in the context file", "no CA certificate given, so the nodes' identities cannot be checked")
	}
	pool, err := readCAPool(s.CA)
	if err != nil {
		return config, err
	}
	config.Endpoints, config.CA, config.TrustDomain = s.Endpoints, pool, s.TrustDomain
	if a.workload.isSignedIn() {
		config.Certificate = a.workload.certificate
	}
	if s.Certificate == "" {
		return config, nil
	}
	if err := cmp.Or(checkKeyPermissions(s.Key), a.checkLoginNotExpired(s)); err != nil {
		return config, err
	}
	config.Certificate = client.CertificateFiles(s.Certificate, s.Key)
	if _, err := config.Certificate(context.Background()); err != nil {
		return config, errorWithHint("check certificate and key in the context file, or --certificate and --key-file", "certificate %s with key %s: %w", s.Certificate, s.Key, err)
	}
	return config, nil
}

// baseClientConfig returns the client's timeout and retries. 14 attempts take about three seconds, which is longer than the election of
// a new leader.
func (a *app) baseClientConfig() client.Config {
	return client.Config{Timeout: a.flags.timeout, Retry: client.Retry{Attempts: 14}, WaitForApproval: a.approvalProgress()}
}

func readCAPool(path string) (*x509.CertPool, error) {
	text, err := os.ReadFile(path) //nolint:gosec // the user's own file
	if err != nil {
		return nil, errorWithHint("give the file with the cluster's CA certificate: --ca FILE", "CA certificate: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, errorWithHint("give the file with the cluster's CA certificate: --ca FILE", "CA certificate: file %s contains no certificate in PEM format", path)
	}
	return pool, nil
}

// dialNodeToSeal returns a client for the node that the user wants to seal. The default is the node on this machine.
func (a *app) dialNodeToSeal(cmd *cobra.Command, socket string) (*client.Client, error) {
	switch {
	case cmd.Flags().Changed("socket"):
		return a.dialLocalNodeOnly(cmd, socket)
	case len(a.flags.endpoints) == 1:
		c, _, err := a.dial()
		return c, err
	case len(a.flags.endpoints) > 1:
		return nil, errorWithHint("seal one node at a time", "--endpoint names several nodes")
	case a.flags.context != "" || a.env.Getenv(endpointVariable) != "":
		return nil, errorWithHint("give --endpoint for a node of the context's cluster, or --socket for the node on this machine",
			"no single node chosen: --context or $%s names a whole cluster", endpointVariable)
	}
	return a.dialSocket(socket)
}

// dialLocalNodeOnly returns a client for the node on this machine. It returns an error if a flag names another node, because
// ignoring that flag would run the command on the wrong node.
func (a *app) dialLocalNodeOnly(cmd *cobra.Command, path string) (*client.Client, error) {
	for _, other := range []string{"endpoint", "context"} {
		if cmd.Flags().Changed(other) {
			return nil, errorWithHint("leave out --"+other+"; to reach another node, leave out --socket or run the command on that node's machine",
				"conflicting targets: --%s, and the node on this machine (socket %s)", other, path)
		}
	}
	return a.dialSocket(path)
}

// dialSocket returns a client for the node on this machine. path is the node's local socket.
func (a *app) dialSocket(path string) (*client.Client, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, errorWithHint("give --socket with an absolute path", "socket %s: %w", path, err)
	}
	config := a.baseClientConfig()
	config.Endpoints = []string{"unix://" + absolute}
	config.Retry.Attempts = 3
	config.AttemptTimeout = config.Timeout // there is no other node to try, and the first status request waits for the HSM
	c, err := client.Dial(config)
	if err != nil {
		return nil, errorWithHint("set --socket to the node's socket, <data directory>/warder.sock", "%w", err)
	}
	return c, nil
}
