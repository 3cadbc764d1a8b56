package cli

import (
	"context"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// defaultSocket is the local socket of a node installed as a service.
const defaultSocket = "/var/lib/warder/warder.sock"

func (a *app) newOperatorCmd() *cobra.Command {
	return newGroupCmd("operator", "Set up and maintain the cluster: its nodes, sealing and encryption keys",
		a.newOperatorInitCmd(), a.newOperatorStatusCmd(), a.newOperatorJoinCmd(), a.newOperatorJoinTokenCmd(), a.completeArg(a.newOperatorRemoveCmd(), "cluster.read", nodeNames),
		a.newOperatorSealCmd(), a.newOperatorUnsealCmd(), a.newOperatorRotateCmd(), a.newOperatorStepDownCmd(), a.newOperatorCertificateCmd(),
		a.newOperatorRecoverQuorumCmd(),
	)
}

func addSocketFlag(cmd *cobra.Command, socket *string) {
	cmd.Flags().StringVar(socket, "socket", defaultSocket, "the node's local socket, <data directory>/warder.sock")
}

func addYesFlag(cmd *cobra.Command, yes *bool) {
	cmd.Flags().BoolVar(yes, "yes", false, "do not ask for confirmation")
}

func (a *app) newOperatorInitCmd() *cobra.Command {
	var socket, csrFile, clusterName, trustDomain, operator, operatorNamespace string
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a cluster with the node on this machine as its first member",
		Long: `Create a cluster. The node on this machine becomes its first member, and you become its first operator.

Your private key is generated on this machine and never leaves it. The command writes the key, your certificate, the CA
certificate and the context file to the directory of the context file. Later commands then need no flags.

If your key is on another machine, for example because the node runs in a container, give --csr. The command then writes no
files. It prints your certificate, and then the CA certificate.

The context file lists the address that the node advertises (api.advertise in its configuration). To list other addresses
instead, for example those of all future nodes, repeat --endpoint.

At a terminal, the command then offers to set up recovery: see "warder recovery setup --help".`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.initCluster(cmd, socket, csrFile, &warderv1.InitClusterRequest{
				ClusterName: clusterName, TrustDomain: trustDomain, OperatorName: operator, OperatorNamespace: operatorNamespace,
			})
		},
	}
	addSocketFlag(cmd, &socket)
	cmd.Flags().StringVar(&csrFile, "csr", "", "file with a certificate request (PEM or DER) for your key, or - for stdin")
	cmd.Flags().StringVar(&clusterName, "cluster-name", "warder", "name of the cluster")
	cmd.Flags().StringVar(&trustDomain, "cluster-trust-domain", "", "SPIFFE trust domain of the cluster's identities (default: the one in the node's configuration)")
	cmd.Flags().StringVar(&operator, "operator", "admin", "your name as an operator")
	cmd.Flags().StringVar(&operatorNamespace, "operator-namespace", "system", "namespace of your operator identity")
	return cmd
}

// extendTimeoutForKeygen raises the default timeout to one minute, because generating an RSA key in an HSM can take many seconds. It
// does not change a timeout that the user set.
func (a *app) extendTimeoutForKeygen(cmd *cobra.Command) {
	if !cmd.Flags().Changed("timeout") {
		a.flags.timeout = time.Minute
	}
}

func (a *app) initCluster(cmd *cobra.Command, socket, csrFile string, request *warderv1.InitClusterRequest) error {
	a.extendTimeoutForKeygen(cmd)
	path, _ := a.contextPath()
	files := certificateFiles{dir: filepath.Dir(path), context: path}
	if csrFile != "" {
		files = certificateFiles{csrFile: csrFile}
	}
	c, err := a.dialSocket(socket)
	if err != nil {
		return err
	}
	defer c.Close()
	status, err := c.System.GetStatus(cmd.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		return err // fail before a key file is written
	}
	if request.GetTrustDomain() == "" {
		request.TrustDomain = status.GetTrustDomain()
	}
	s := settings{Endpoints: a.flags.endpoints, TrustDomain: request.GetTrustDomain(), Namespace: a.flags.namespace}
	var reply *warderv1.InitClusterResponse
	err = a.obtainCertificate(files, request.GetOperatorName(), func(csr []byte) (*warderv1.Certificate, settings, error) {
		request.OperatorCsr = csr
		reply, err = c.System.InitCluster(cmd.Context(), request)
		if len(s.Endpoints) == 0 {
			s.Endpoints = []string{reply.GetEndpoint()}
		}
		return &warderv1.Certificate{ChainPem: reply.GetOperatorCertificatePem(), CaCertificatePem: reply.GetCaCertificatePem()}, s, err
	})
	err = a.showResponse(reply, err, func(t *table) {
		t.row("cluster", reply.GetClusterId())
		t.row("commitment", hex.EncodeToString(reply.GetCommitment()))
		t.row("operator", "operator:"+fullName(request.GetOperatorNamespace(), request.GetOperatorName()))
		if csrFile != "" {
			appendPEM(t, reply.GetOperatorCertificatePem()+reply.GetCaCertificatePem())
			return
		}
		t.row("context", path)
		t.row("endpoint", s.Endpoints[0])
		own, err := readCertificate(filepath.Join(files.dir, "certificate.pem"))
		if err != nil {
			return // obtainCertificate has just written this file; if it cannot be read, every later command says why
		}
		t.row("certificate expires", own.NotAfter.UTC().Format(time.RFC3339))
		t.row("renewed", "automatically, by any warder command that you run after "+renewalDueAt(own).UTC().Format(time.DateOnly)+", or by: warder identity renew")
	})
	if err != nil {
		return err
	}
	return a.offerRecoverySetup(cmd.Context(), c, socket)
}

func (a *app) newOperatorJoinCmd() *cobra.Command {
	var socket, token string
	var ttl time.Duration
	var noWait bool
	cmd := &cobra.Command{
		Use:   "join",
		Short: "Add the node on this machine to a cluster",
		Long: `Make the node on this machine a member of the context's cluster.

With an operator's context, this command creates the join token itself. Without one, give --join-token, --endpoint and --ca.
An operator creates the token with "warder operator join-token".`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.join(cmd, socket, token, ttl, noWait) },
	}
	addSocketFlag(cmd, &socket)
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the node can serve requests")
	cmd.Flags().StringVar(&token, "join-token", "", "join token, as @file, - (stdin) or env:NAME (default: create one with the context's certificate)")
	durationVar(cmd.Flags(), &ttl, "ttl", 5*time.Minute, "lifetime of the join token, if this command creates it")
	return cmd
}

func (a *app) join(cmd *cobra.Command, socket, tokenSource string, ttl time.Duration, noWait bool) error {
	a.extendTimeoutForKeygen(cmd)
	ctx := cmd.Context()
	node, err := a.dialSocket(socket)
	if err != nil {
		return err
	}
	defer node.Close()
	status, err := node.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	if err != nil {
		return err
	}
	s, err := a.settings()
	if err != nil {
		return err
	}
	if s.CA == "" || len(s.Endpoints) == 0 {
		return errorWithHint("give --context, or --endpoint and --ca", "no cluster to join: its endpoint or its CA certificate is not known")
	}
	token, err := a.readOrCreateJoinToken(cmd, tokenSource, status, ttl)
	if err != nil {
		return err
	}
	ca, err := a.readFile("CA certificate", s.CA)
	if err != nil {
		return err
	}
	reply, err := node.System.JoinCluster(ctx, &warderv1.SystemServiceJoinClusterRequest{
		Token: token, Endpoints: s.Endpoints, CaCertificatePem: string(ca),
	})
	if err != nil {
		return err
	}
	if !noWait {
		if err := a.waitUntilReady(ctx, node); err != nil {
			return err
		}
	}
	return a.show(reply, func(t *table) {
		t.row("node", status.GetNodeId())
		t.row("cluster", reply.GetClusterId())
		t.row("commitment", hex.EncodeToString(reply.GetCommitment()))
	})
}

const (
	// pollInterval is the time between two requests for the state of a new member or a rotation.
	pollInterval = 200 * time.Millisecond
	// progressInterval is the time between two messages that a new member is not ready yet.
	progressInterval = 5 * time.Second
)

// waitUntilReady waits until a new member can serve requests. It reports on stderr what the member is waiting for.
func (a *app) waitUntilReady(ctx context.Context, node *client.Client) error {
	var reported time.Time
	for {
		status, err := node.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
		if err != nil {
			return fmt.Errorf("the node has joined the cluster, but reading its status failed: %w", err)
		}
		if len(status.GetProblems()) == 0 {
			return nil
		}
		if time.Since(reported) >= progressInterval {
			a.logf("node %s has joined the cluster but cannot serve requests yet: %s", terminalSafe(status.GetNodeId()), terminalSafe(status.GetProblems()[0]))
			reported = time.Now()
		}
		if err := sleep(ctx, pollInterval); err != nil {
			return errorWithHint("the node keeps starting; check it with: warder operator status --socket PATH", "stopped waiting for the new member: %w", err)
		}
	}
}

// readOrCreateJoinToken reads the join token from source. If source is empty, it requests a new token with the context file's identity.
// The new token is bound to this node's HSM key.
func (a *app) readOrCreateJoinToken(cmd *cobra.Command, source string, status *warderv1.GetStatusResponse, ttl time.Duration) (string, error) {
	if source != "" {
		return a.readSecretText("--join-token", source)
	}
	c, _, err := a.dial()
	if err != nil {
		return "", err
	}
	defer c.Close()
	reply, err := c.Cluster.CreateJoinToken(cmd.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: status.GetNodeId(), HsmFingerprint: status.GetHsm().GetNodeKeyFingerprint(), Ttl: durationpb.New(ttl),
	})
	return reply.GetToken(), err
}

func (a *app) newOperatorJoinTokenCmd() *cobra.Command {
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "join-token NODE FINGERPRINT",
		Short: "Create a single-use token with which a node can join",
		Long: `Create a token with which node NODE can join the cluster once. FINGERPRINT identifies the node's key in its HSM: "sha256:" and
hex digits. To see it, run "warder operator status --socket …" on the node's machine.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Cluster.CreateJoinToken(cmd.Context(), &warderv1.CreateJoinTokenRequest{
					NodeId: args[0], HsmFingerprint: args[1], Ttl: durationpb.New(ttl),
				})
				return a.showResponse(reply, err, func(t *table) { t.row(reply.GetToken()) })
			})
		},
	}
	durationVar(cmd.Flags(), &ttl, "ttl", 10*time.Minute, "lifetime of the token")
	return cmd
}

func (a *app) newOperatorRemoveCmd() *cobra.Command {
	var noWait bool
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster, and rotate the data keys",
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Cluster.RemoveMember(cmd.Context(), &warderv1.RemoveMemberRequest{NodeId: args[0]})
				if err != nil {
					return err
				}
				a.printText("node %s is removed", args[0])
				return a.awaitRotation(cmd.Context(), c, reply.GetRotation(), noWait)
			})
		},
	}
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until the data keys are rotated")
	return a.withConfirmation(cmd, "remove node %s from the cluster and rotate the data keys")
}

func (a *app) newOperatorSealCmd() *cobra.Command {
	var socket string
	var yes bool
	cmd := &cobra.Command{
		Use:   "seal",
		Short: "Seal one node: the node on this machine, or the one that --endpoint names",
		Long: `Seal one node: it erases its keys from memory. Until it is unsealed it answers only status requests. To unseal it, run "warder
operator unseal" on its machine or restart its daemon.

The command seals the node on this machine, through its local socket. With --endpoint it seals that node instead. This
requires a policy that permits system.seal.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.dialNodeToSeal(cmd, socket)
			if err != nil {
				return err
			}
			defer c.Close()
			if err := a.confirm(yes, "seal the node at %s; it rejects requests until it is unsealed", c.Endpoints()[0]); err != nil {
				return err
			}
			reply, err := c.System.Seal(cmd.Context(), &warderv1.SealRequest{})
			return a.showResponse(reply, err, func(t *table) { t.row("sealed", reply.GetSealed()) })
		},
	}
	addSocketFlag(cmd, &socket)
	addYesFlag(cmd, &yes)
	return cmd
}

func (a *app) newOperatorUnsealCmd() *cobra.Command {
	var socket string
	cmd := &cobra.Command{
		Use:   "unseal",
		Short: "Unseal the node on this machine with its HSM",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.dialLocalNodeOnly(cmd, socket)
			if err != nil {
				return err
			}
			defer c.Close()
			reply, err := c.System.Unseal(cmd.Context(), &warderv1.UnsealRequest{})
			return a.showResponse(reply, err, func(t *table) { t.row("sealed", reply.GetSealed()) })
		},
	}
	addSocketFlag(cmd, &socket)
	return cmd
}

func (a *app) newOperatorStepDownCmd() *cobra.Command {
	return a.withConfirmation(&cobra.Command{
		Use:   "step-down",
		Short: "Move leadership to another node, for example before maintenance",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return a.withClient(cmd, func(c *client.Client, _ settings) error {
				reply, err := c.Cluster.StepDown(cmd.Context(), &warderv1.StepDownRequest{})
				return a.showResponse(reply, err, func(t *table) { t.row("leadership is handed over") })
			})
		},
	}, "move leadership to another node")
}
