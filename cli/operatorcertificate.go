package cli

import (
	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
)

func (a *app) newOperatorCertificateCmd() *cobra.Command {
	var socket string
	var files certificateFiles
	cmd := &cobra.Command{
		Use:   "certificate NAME",
		Short: "Issue an operator certificate over the local socket, when no operator has a valid one",
		Long: `Issue a certificate to operator NAME of namespace "system". Use this when no operator has a valid certificate any more.

Run the command on a node's machine, as root or as the daemon's user. The node must be unsealed, and a majority of the nodes
must be running.

If operator NAME does not exist, it is created in group "admins". An existing operator keeps its groups. A disabled operator
gets no certificate. The audit log records the new certificate, and "warder status" shows it on every node for 30 days.`,
		Example: "  sudo warder operator certificate rescue --socket /var/lib/warder/warder.sock --out ./rescue\n  warder --context ./rescue/context.yaml identity list",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.dialLocalNodeOnly(cmd, socket)
			if err != nil {
				return err
			}
			defer c.Close()
			status, err := c.System.GetStatus(cmd.Context(), &warderv1.GetStatusRequest{})
			if err != nil {
				return err // fail before a key file is written
			}
			var reply *warderv1.IssueOperatorCertificateResponse
			err = a.obtainCertificate(files, args[0], func(csr []byte) (*warderv1.Certificate, settings, error) {
				reply, err = c.System.IssueOperatorCertificate(cmd.Context(), &warderv1.IssueOperatorCertificateRequest{Name: args[0], Csr: csr})
				return reply.GetCertificate(), settings{Endpoints: reply.GetEndpoints(), TrustDomain: status.GetTrustDomain(), Namespace: a.flags.namespace}, err
			})
			return a.showResponse(reply, err, func(t *table) {
				addIdentityRows(t, reply.GetIdentity())
				addCertificateRows(t, reply.GetCertificate(), files.dir)
			})
		},
	}
	addSocketFlag(cmd, &socket)
	files.addFlags(cmd)
	cmd.MarkFlagsOneRequired("out", "csr")
	return cmd
}
