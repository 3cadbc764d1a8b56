package cluster

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/relay"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

func newOperatorCmd(sess *session.Session) *cobra.Command {
	return command.Parent("operator", "Set up and maintain the cluster: its nodes, sealing and encryption keys",
		command.Uses(session.LocalFlags+" context endpoint namespace", newOperatorInitCmd(sess)),
		newOperatorStatusCmd(sess),
		newOperatorJoinCmd(sess),
		newOperatorJoinTokenCmd(sess),
		sess.CompleteArg(newOperatorRemoveCmd(sess), "cluster.read", nodeNames),
		newOperatorExposureCmd(sess),
		newOperatorSealCmd(sess),
		command.Uses(session.LocalFlags, newOperatorUnsealCmd(sess)),
		newOperatorRotateCmd(sess),
		newOperatorStepDownCmd(sess),
		newOperatorProductCmd(sess),
		command.Uses(session.LocalFlags+" namespace", newOperatorCertificateCmd(sess)),
		command.Uses(session.LocalFlags, newOperatorRecoverQuorumCmd(sess)),
		command.Uses("timeout", relay.NewCmd(sess)),
	)
}

func newOperatorInitCmd(sess *session.Session) *cobra.Command {
	var csrFile string
	request := &warderv1.InitClusterRequest{}
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a cluster with the node on this machine as its first member",
		Long: `Create a cluster. The node on this machine becomes its first member, and you become its first operator.

Your private key is generated on this machine and never leaves it. The command writes the key, your certificate, the CA
certificate and the context file to the directory of the context file. Later commands then need no flags.

If your key is on another machine, for example because the node runs in a container, give --csr. The command then writes no
files. It prints your certificate, and then the CA certificate.

The context file lists the address that the node advertises (api.advertise in its configuration). To list other addresses
instead, for example those of all future nodes, repeat --endpoint.`,
		Example: "  warder operator init --cluster-name prod --operator alice",
		PreRun:  func(*cobra.Command, []string) { extendTimeoutForKeygen(sess) },
		RunE:    session.Run(sess.DialSocket, func(c *session.Client) error { return initCluster(c, csrFile, request) }),
	}
	cmd.Flags().StringVar(&csrFile, "csr", "", "file with a certificate request (PEM or DER) for your key, or - for stdin")
	cmd.Flags().StringVar(&request.ClusterName, "cluster-name", "warder", "name of the cluster")
	cmd.Flags().StringVar(&request.TrustDomain, "cluster-trust-domain", "", "SPIFFE trust domain of the cluster's identities (default: the one in the node's configuration)")
	cmd.Flags().StringSliceVar(&request.ProductsOff, "without", nil, "`products` that the new cluster turns off: trading, devices")
	cmd.Flags().StringVar(&request.OperatorName, "operator", "admin", "your name as an operator")
	cmd.Flags().StringVar(&request.OperatorNamespace, "operator-namespace", "system", "namespace of your operator identity")
	return command.WithSocket(cmd)
}

// extendTimeoutForKeygen raises the default timeout to one minute, because generating an RSA key in an HSM can take many seconds. It
// does not change a timeout that the user set.
func extendTimeoutForKeygen(sess *session.Session) {
	if !sess.Cmd.Flags().Changed("timeout") {
		sess.Flags.Timeout = time.Minute
	}
}

// maxKeygenTime is longer than a node works on one request with the largest hsm.timeout. So the node's own limit decides.
const maxKeygenTime = 8 * time.Hour

// awaitKeygen sends a request for which the local node generates keys, and reports on stderr while it waits.
func awaitKeygen[Request, Reply any](c *session.Client, send func(context.Context, Request) (Reply, error), request Request) (reply Reply, err error) {
	limit := maxKeygenTime
	if c.Cmd.Flags().Changed("timeout") {
		limit = cmp.Or(c.Flags.Timeout, limit)
	}
	ctx, cancel := context.WithTimeout(c.Context(), limit)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		reply, err = send(ctx, request)
	}()
	for start := time.Now(); ; {
		select {
		case <-done:
			return reply, err
		case <-time.After(progressInterval):
			c.Noticef("waiting for the node (%s); its HSM may need minutes to generate the keys", time.Since(start).Round(time.Second))
		}
	}
}

func initCluster(c *session.Client, csrFile string, request *warderv1.InitClusterRequest) error {
	path, _ := c.ContextPath()
	files := session.CertificateFiles{Dir: filepath.Dir(path), Context: path}
	if csrFile != "" {
		files = session.CertificateFiles{CsrFile: csrFile}
	}
	status, err := awaitKeygen(c, c.System.GetStatus, &warderv1.GetStatusRequest{})
	if err != nil {
		return err // fail before a key file is written
	}
	request.TrustDomain = cmp.Or(request.GetTrustDomain(), status.GetTrustDomain())
	s := settings.Context{Endpoints: c.Flags.Endpoints, TrustDomain: request.GetTrustDomain(), Namespace: c.Flags.Namespace}
	var reply *warderv1.InitClusterResponse
	err = c.ObtainCertificate(files, request.GetOperatorName(), func(csr []byte) (*warderv1.Certificate, settings.Context, error) {
		request.OperatorCsr = csr
		reply, err = awaitKeygen(c, c.System.InitCluster, request)
		if len(s.Endpoints) == 0 {
			s.Endpoints = []string{reply.GetEndpoint()}
		}
		return &warderv1.Certificate{ChainPem: reply.GetOperatorCertificatePem(), CaCertificatePem: reply.GetCaCertificatePem()}, s, err
	})
	err = c.ShowResponse(reply, err, func(t *output.Table) {
		t.Row("cluster", reply.GetClusterId())
		t.Row("commitment", hex.EncodeToString(reply.GetCommitment()))
		t.Row("operator", "operator:"+output.FullName(request.GetOperatorNamespace(), request.GetOperatorName()))
		if csrFile != "" {
			t.AppendPEM(reply.GetOperatorCertificatePem() + reply.GetCaCertificatePem())
			return
		}
		t.Row("context", path)
		t.Row("endpoint", s.Endpoints[0])
		own, err := certfile.Read(filepath.Join(files.Dir, "certificate.pem"))
		if err != nil {
			return // ObtainCertificate has just written this file; if it cannot be read, every later command says why
		}
		t.Row("certificate expires", own.NotAfter.UTC().Format(time.RFC3339))
		t.Row("renewed", "automatically, by any warder command that you run after "+certfile.RenewalDueAt(own).UTC().Format(time.DateOnly)+", or by: warder identity renew")
	})
	if err != nil {
		return err
	}
	return offerRecoverySetup(c)
}

func newOperatorJoinCmd(sess *session.Session) *cobra.Command {
	var token string
	var ttl time.Duration
	var noWait, acceptsWeakerKey bool
	cmd := &cobra.Command{
		Use:   "join",
		Short: "Add the node on this machine to a cluster",
		Long: `Make the node on this machine a member of the context's cluster.

With an operator's context, this command creates the join token itself. Without one, give --join-token, --endpoint and --ca.
An operator creates the token with "warder operator join-token".`,
		Example: `  warder operator join
  warder operator join --join-token @token.txt --endpoint https://node-1.example.org:8443 \
      --ca ca.pem`,
		PreRun: func(*cobra.Command, []string) { extendTimeoutForKeygen(sess) },
		RunE:   session.Run(sess.DialSocket, func(c *session.Client) error { return join(c, token, ttl, noWait, acceptsWeakerKey) }),
	}
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the node can serve requests")
	cmd.Flags().StringVar(&token, "join-token", "", "join token, as @file, - (stdin) or env:VARIABLE (default: create one with the context's certificate)")
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 5*time.Minute, "lifetime of the join token, if this command creates it")
	command.AddWeakerKeyFlag(cmd, &acceptsWeakerKey)
	cmd.MarkFlagsMutuallyExclusive("join-token", "accept-weaker-key") // the token's creator decides
	return command.WithSocket(cmd)
}

func join(c *session.Client, tokenSource string, ttl time.Duration, noWait, acceptsWeakerKey bool) error {
	ctx := c.Context()
	status, err := awaitKeygen(c, func(ctx context.Context, request *warderv1.GetStatusRequest) (*warderv1.GetStatusResponse, error) {
		for {
			status, err := c.System.GetStatus(ctx, request)
			if !status.GetHsm().GetAwaitsKey() || session.Sleep(ctx, time.Second) != nil {
				return status, err
			}
		}
	}, &warderv1.GetStatusRequest{})
	if err != nil {
		return err
	}
	if h := status.GetHsm(); h.GetNodeKeyFingerprint() == "" && h.GetDetail() != "" {
		return failure.New("correct this, and run the command again", "the node cannot use its HSM: %s", h.GetDetail())
	}
	s, err := c.ReadSettings()
	if err != nil {
		return err
	}
	if s.CA == "" || len(s.Endpoints) == 0 {
		return failure.New("give --context, or --endpoint and --ca", "no cluster to join: its endpoint or its CA certificate is not known")
	}
	token, err := readOrCreateJoinToken(c.Session, tokenSource, status, ttl, acceptsWeakerKey)
	if err != nil {
		return err
	}
	ca, err := c.ReadText("CA certificate", s.CA)
	if err != nil {
		return err
	}
	reply, err := awaitKeygen(c, c.System.JoinCluster, &warderv1.SystemServiceJoinClusterRequest{
		Token: token, Endpoints: s.Endpoints, CaCertificatePem: string(ca),
	})
	if err != nil {
		return err
	}
	if !noWait {
		if err := waitUntilReady(ctx, c); err != nil {
			return err
		}
	}
	return c.Show(reply, func(t *output.Table) {
		t.Row("node", status.GetNodeId())
		t.Row("cluster", reply.GetClusterId())
		t.Row("commitment", hex.EncodeToString(reply.GetCommitment()))
	})
}

const (
	// pollInterval is the time between two requests for the state of a new member or a rotation.
	pollInterval = 200 * time.Millisecond
	// progressInterval is the time between two messages that a command is still waiting.
	progressInterval = 5 * time.Second
)

// waitUntilReady waits until a new member can serve requests. It reports on stderr what the member is waiting for.
func waitUntilReady(ctx context.Context, c *session.Client) error {
	var reported time.Time
	for {
		status, err := c.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
		if err != nil {
			return fmt.Errorf("the node has joined the cluster, but reading its status failed: %w", err)
		}
		if len(status.GetProblems()) == 0 {
			return nil
		}
		if time.Since(reported) >= progressInterval {
			c.Logf("node %s has joined the cluster but cannot serve requests yet: %s", output.Safe(status.GetNodeId()), output.Safe(status.GetProblems()[0]))
			reported = time.Now()
		}
		if err := session.Sleep(ctx, pollInterval); err != nil {
			return failure.New("the node keeps starting; check it with: warder operator status --socket PATH", "stopped waiting for the new member: %w", err)
		}
	}
}

// readOrCreateJoinToken reads the join token from source. If source is empty, it requests a new token with the context file's identity.
// The new token is bound to this node's HSM key.
func readOrCreateJoinToken(
	sess *session.Session, source string, status *warderv1.GetStatusResponse, ttl time.Duration, acceptsWeakerKey bool,
) (string, error) {
	if source != "" {
		return sess.ReadSecretText("--join-token", source)
	}
	c, err := sess.Dial()
	if err != nil {
		return "", err
	}
	defer c.Close()
	reply, err := c.Cluster.CreateJoinToken(sess.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: status.GetNodeId(), HsmFingerprint: status.GetHsm().GetNodeKeyFingerprint(), Ttl: durationpb.New(ttl),
		AcceptWeakerKey: acceptsWeakerKey,
	})
	return reply.GetToken(), err
}

func newOperatorJoinTokenCmd(sess *session.Session) *cobra.Command {
	var ttl time.Duration
	var acceptsWeakerKey bool
	cmd := &cobra.Command{
		Use:   "join-token NODE FINGERPRINT",
		Short: "Create a single-use token with which a node can join",
		Long: `Create a token with which node NODE can join the cluster once. FINGERPRINT identifies the node's key in its HSM: "sha256:" and
hex digits. To see it, run "warder operator status --socket …" on the node's machine.`,
		Example: `  warder operator join-token n2 "$FINGERPRINT" --ttl 10m`,
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Cluster.CreateJoinToken(c.Context(), &warderv1.CreateJoinTokenRequest{
				NodeId: c.Args[0], HsmFingerprint: c.Args[1], Ttl: durationpb.New(ttl), AcceptWeakerKey: acceptsWeakerKey,
			})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(reply.GetToken()) })
		}),
	}
	command.DurationVar(cmd.Flags(), &ttl, "ttl", 10*time.Minute, "lifetime of the token")
	command.AddWeakerKeyFlag(cmd, &acceptsWeakerKey)
	return cmd
}

func newOperatorSealCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "seal",
		Short: "Seal one node: the node on this machine, or the one that --endpoint names",
		Long: `Seal one node: it erases its keys from memory. Until it is unsealed it answers only status requests. To unseal it, run "warder
operator unseal" on its machine or restart its daemon.

The command seals the node on this machine, through its local socket. With --endpoint it seals that node instead. This
requires a policy that permits system.seal.`,
		Example: "  warder operator seal --endpoint https://node-2.example.org:8443",
		RunE: session.Run(sess.DialNodeToSeal, func(c *session.Client) error {
			if err := refuseBalancer(c); err != nil {
				return err
			}
			if err := c.ConfirmChange(yes, "seal the node at %s; it rejects requests until it is unsealed", c.Endpoints()[0]); err != nil {
				return err
			}
			reply, err := c.System.Seal(c.Context(), &warderv1.SealRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("sealed", reply.GetSealed()) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return command.WithSocket(cmd)
}

// refuseBalancer returns an error if the client's only endpoint is a load balancer, which would choose the node.
func refuseBalancer(c *session.Client) error {
	if !strings.HasPrefix(c.Endpoints()[0], "https:") {
		return nil
	}
	split, err := c.DialBehindBalancers(c.Context())
	if err != nil {
		return err
	}
	defer split.Close()
	if nodes := split.Endpoints(); len(nodes) > 1 {
		return failure.New("name one node, as in --endpoint "+nodes[0], "%s is a load balancer for %d nodes", c.Endpoints()[0], len(nodes))
	}
	return nil
}

func newOperatorUnsealCmd(sess *session.Session) *cobra.Command {
	return command.WithSocket(&cobra.Command{
		Use:     "unseal",
		Short:   "Unseal the node on this machine with its HSM",
		Example: "  warder operator unseal --socket /var/lib/warder/warder.sock",
		RunE: session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error {
			reply, err := c.System.Unseal(c.Context(), &warderv1.UnsealRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("sealed", reply.GetSealed()) })
		}),
	})
}

func newOperatorStepDownCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use:     "step-down",
		Short:   "Move leadership to another node, for example before maintenance",
		Example: "  warder operator step-down",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Cluster.StepDown(c.Context(), &warderv1.StepDownRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("leadership is handed over") })
		}),
	}, "move leadership to another node")
}

func nodeNames(ctx context.Context, c *session.Client, _ string) ([]string, error) {
	reply, err := c.Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
	return session.NamesOf(reply.GetMembers(), (*warderv1.Member).GetId), err
}

func newOperatorCertificateCmd(sess *session.Session) *cobra.Command {
	var files session.CertificateFiles
	cmd := &cobra.Command{
		Use:   "certificate NAME",
		Short: "Issue an operator certificate over the local socket, when no operator has a valid one",
		Long: `Issue a certificate to operator NAME of namespace "system". Use this when no operator has a valid certificate any more.

Run the command on a node's machine, as root or as the daemon's user. The node must be unsealed, and a majority of the nodes
must be running.

If operator NAME does not exist, it is created in group "admins". An existing operator keeps its groups. A disabled operator
gets no certificate. The audit log records the new certificate, and "warder status" shows it on every node for 30 days.`,
		Example: "  sudo warder operator certificate rescue --socket /var/lib/warder/warder.sock --out ./rescue\n  warder --context ./rescue/context.yaml identity list",
		RunE: session.Run(sess.DialLocalNodeOnly, func(c *session.Client) error {
			status, err := c.System.GetStatus(c.Context(), &warderv1.GetStatusRequest{})
			if err != nil {
				return err // fail before a key file is written
			}
			var reply *warderv1.IssueOperatorCertificateResponse
			err = c.ObtainCertificate(files, c.Args[0], func(csr []byte) (*warderv1.Certificate, settings.Context, error) {
				reply, err = c.System.IssueOperatorCertificate(c.Context(), &warderv1.IssueOperatorCertificateRequest{Name: c.Args[0], Csr: csr})
				return reply.GetCertificate(), settings.Context{Endpoints: reply.GetEndpoints(), TrustDomain: status.GetTrustDomain(), Namespace: c.Flags.Namespace}, err
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				session.AddNewIdentityRows(t, reply.GetIdentity(), reply.GetCertificate(), files.Dir)
			})
		}),
	}
	files.AddFlags(cmd)
	cmd.MarkFlagsOneRequired("out", "csr")
	return command.WithSocket(cmd)
}
