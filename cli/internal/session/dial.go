package session

import (
	"context"
	"crypto/tls"
	"path/filepath"
	"sync"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/devicekey"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/settings"
	"warder/internal/sockets"
)

// Client is a client of the cluster together with the session that has created it.
type Client struct {
	*Session
	*client.Client
	Settings settings.Context
	Config   client.Config
}

// RunFunc is the type of cobra's RunE.
type RunFunc = func(cmd *cobra.Command, args []string) error

// Run returns a command's RunE, which calls fn with the client that dial returns.
func Run(dial func() (*Client, error), fn func(*Client) error) RunFunc {
	return func(*cobra.Command, []string) error { return with(dial, fn) }
}

func with(dial func() (*Client, error), fn func(*Client) error) error {
	c, err := dial()
	if err != nil {
		return err
	}
	defer c.Close()
	return fn(c)
}

// Call returns a command's RunE, which runs fn inside [Session.WithClient].
func (sess *Session) Call(fn func(*Client) error) RunFunc {
	return func(*cobra.Command, []string) error { return sess.WithClient(fn) }
}

// CallWithName is like [Session.Call], for a command whose first argument is NAME or NAMESPACE/NAME.
func (sess *Session) CallWithName(fn func(c *Client, namespace, name string) error) RunFunc {
	return func(_ *cobra.Command, args []string) error { return sess.WithClientAndName(args[0], fn) }
}

// CallWithIdentity is like [Session.Call], for a command whose argument at the index is KIND:NAME or KIND:NAMESPACE/NAME.
func (sess *Session) CallWithIdentity(index int, fn func(*Client, *warderv1.Principal) error) RunFunc {
	return sess.Call(func(c *Client) error {
		principal, err := input.ParsePrincipal(c.Args[index], c.Settings.Namespace)
		if err != nil {
			return err
		}
		return fn(c, principal)
	})
}

// WithClient calls fn with a client for the context's cluster. If the command has a --socket flag and the user set it, the
// client is for the node on this machine, and no context file is needed.
func (sess *Session) WithClient(fn func(*Client) error) error {
	if sess.Cmd.Flags().Changed("socket") {
		return with(sess.DialLocalNodeOnly, fn)
	}
	return with(sess.Dial, fn)
}

// WithClientAndName splits text into namespace and name, and calls fn with them and a client.
// text is "namespace/name" or just "name". The namespace defaults to that of the context file.
func (sess *Session) WithClientAndName(text string, fn func(c *Client, namespace, name string) error) error {
	return sess.WithClient(func(c *Client) error {
		namespace, name := input.SplitName(text, c.Settings.Namespace)
		return fn(c, namespace, name)
	})
}

// Dial returns a client for the cluster named in the context file, with the token from --token or $WARDER_TOKEN if there is one. Once
// the command is done, [Session.renewIfDue] renews the context's certificate if that is due.
func (sess *Session) Dial() (*Client, error) {
	s, err := sess.ReadSettings()
	if err != nil {
		return nil, err
	}
	if err := sess.ensureSignedIn(s); err != nil {
		return nil, err
	}
	config, err := sess.ConfigWithoutToken(s)
	if err != nil {
		return nil, err
	}
	sess.certificateFile = s.Certificate
	if s.Certificate != "" && sess.Flags.Certificate == "" && sess.Flags.Key == "" {
		sess.renewable = &s
	}
	config.ProveSecondFactor = sess.secondFactorPrompt(s)
	source := sess.Flags.Token
	if source == "" && sess.Getenv("WARDER_TOKEN") != "" {
		source = "env:WARDER_TOKEN"
	}
	if source != "" {
		token, err := sess.ReadSecretText("--token", source)
		if err != nil {
			return nil, err
		}
		config.Token = func(context.Context) (string, error) { return token, nil }
	}
	return sess.NewClient(s, config)
}

// NewClient returns a client with a configuration that was made for s.
func (sess *Session) NewClient(s settings.Context, config client.Config) (*Client, error) {
	c, err := client.Dial(config)
	if err != nil {
		return nil, failure.New("correct the context file, --endpoint or $"+endpointVariable, "%w", err)
	}
	return &Client{sess, c, s, config}, nil
}

func (sess *Session) ConfigWithoutToken(s settings.Context) (client.Config, error) {
	config := sess.baseClientConfig()
	if len(s.Endpoints) == 0 {
		path, _ := sess.ContextPath()
		return config, failure.New("run warder operator init, choose a context file with --context, or name a node with --endpoint", "no node to call: context file %s is missing or lists no endpoints", path)
	}
	if s.CA == "" {
		return config, failure.New("give --ca, or set ca in the context file", "no CA certificate given, so the nodes' identities cannot be checked")
	}
	pool, err := certfile.ReadCAPool(s.CA)
	if err != nil {
		return config, err
	}
	config.Endpoints, config.CA, config.TrustDomain = s.Endpoints, pool, s.TrustDomain
	if sess.Workload.hasCertificateSource() {
		config.Certificate = sess.Workload.certificate
		config.SignInAgain = func(ctx context.Context) error { return sess.signInAgain(ctx, s) }
	}
	if s.Certificate == "" {
		return config, nil
	}
	if err := certfile.CheckKeyPermissions(s.Key); err != nil {
		return config, err
	}
	if err := sess.checkLoginNotExpired(s); err != nil {
		return config, err
	}
	config.Certificate = func(context.Context) (*tls.Certificate, error) { return devicekey.Pair(s.Certificate, s.Key, s.TPM) }
	if _, err := config.Certificate(context.Background()); err != nil {
		return config, failure.New("check certificate and key in the context file, or --certificate and --key-file", "certificate %s with key %s: %w", s.Certificate, s.Key, err)
	}
	return config, nil
}

// baseClientConfig returns the client's timeout and retries. 14 attempts take about three seconds, which is longer than the election of
// a new leader.
func (sess *Session) baseClientConfig() client.Config {
	config := client.Config{
		Dial: sess.Env.Network.DialFunc, Timeout: sess.Flags.Timeout, Retry: client.Retry{Attempts: 14},
		WaitForApproval: sess.approvalProgress(), BeforeCall: sess.beforeCall, OnSideEffect: sess.noteLoosening,
	}
	if sess.Relay != nil {
		return withRelay(config, sess.Relay)
	}
	return config
}

// withRelay lets a connection and an attempt take as long as the call: ssh may ask for a password, and there is no other node to try.
func withRelay(config client.Config, relay sockets.DialFunc) client.Config {
	config.Dial, config.DialTimeout, config.AttemptTimeout = relay, config.Timeout, config.Timeout
	return config
}

// DialRelayedSocket returns a client for the local socket of a node on another machine.
func (sess *Session) DialRelayedSocket(node string, relay sockets.DialFunc) (*Client, error) {
	config := withRelay(sess.baseClientConfig(), relay)
	config.Endpoints = []string{"unix:///" + node}
	return sess.NewClient(settings.Context{}, config)
}

// DialNodeToSeal returns a client for the node that the user wants to seal. The default is the node on this machine.
func (sess *Session) DialNodeToSeal() (*Client, error) {
	switch {
	case sess.Cmd.Flags().Changed("socket"):
		return sess.DialLocalNodeOnly()
	case len(sess.Flags.Endpoints) == 1:
		return sess.Dial()
	case len(sess.Flags.Endpoints) > 1:
		return nil, failure.New("seal one node at a time", "--endpoint names several nodes")
	case sess.Flags.Context != "" || sess.Getenv(endpointVariable) != "":
		return nil, failure.New("give --endpoint for a node of the context's cluster, or --socket for the node on this machine",
			"no single node chosen: --context or $%s names a whole cluster", endpointVariable)
	}
	return sess.DialSocket()
}

// DialLocalNodeOnly returns a client for the node on this machine. It returns an error if a flag names another node, because
// ignoring that flag would run the command on the wrong node.
func (sess *Session) DialLocalNodeOnly() (*Client, error) {
	for _, other := range []string{"endpoint", "context"} {
		if sess.Cmd.Flags().Changed(other) {
			return nil, failure.New("leave out --"+other+"; to reach another node, leave out --socket or run the command on that node's machine",
				"conflicting targets: --%s, and the node on this machine (socket %s)", other, sess.Cmd.Flag("socket").Value)
		}
	}
	return sess.DialSocket()
}

// DialSocket returns a client for the node on this machine. The command must have the flag --socket.
func (sess *Session) DialSocket() (*Client, error) {
	path := sess.Cmd.Flag("socket").Value.String()
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, failure.New("give --socket with an absolute path", "socket %s: %w", path, err)
	}
	config := sess.baseClientConfig()
	config.Endpoints = []string{"unix://" + absolute}
	config.Retry.Attempts = 3
	config.AttemptTimeout = output.Day // only the call's own limit counts: there is no other node, and a new one first opens its HSM
	c, err := client.Dial(config)
	if err != nil {
		return nil, failure.New("set --socket to the node's socket, <data directory>/warder.sock", "%w", err)
	}
	s, _ := sess.ReadSettings() // the socket needs no context file
	return &Client{sess, c, s, config}, nil
}

// approvalProgress returns the function that prints the progress of a command with --wait-for-approval. Without the flag, it returns nil.
func (sess *Session) approvalProgress() func(*warderv1.Approval) {
	if !sess.Flags.WaitForApproval {
		return nil
	}
	var mu sync.Mutex // some commands call several nodes at once
	var last string
	return func(r *warderv1.Approval) {
		line := output.ApprovalSummary(r)
		if r.GetState() == warderv1.ApprovalState_APPROVAL_STATE_PENDING {
			line += "; ask an approver to run: warder approval approve " + r.GetHash()
		}
		mu.Lock()
		defer mu.Unlock()
		if line != last {
			sess.Logf("%s", output.Safe(line))
		}
		last = line
	}
}

func (sess *Session) DialWithoutToken(s settings.Context) (*Client, error) {
	config, err := sess.ConfigWithoutToken(s)
	if err != nil {
		return nil, err
	}
	return sess.NewClient(s, config)
}

// DialWithCertificate is like [Session.Dial], but uses no token and does not renew the certificate.
func (sess *Session) DialWithCertificate() (*Client, error) {
	s, err := sess.ReadSettings()
	if err != nil {
		return nil, err
	}
	return sess.DialWithoutToken(s)
}
