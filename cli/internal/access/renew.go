package access

import (
	"github.com/spf13/cobra"

	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newIdentityRenewCmd(sess *session.Session) *cobra.Command {
	var files session.CertificateFiles
	var daemon bool
	var hook string
	cmd := &cobra.Command{
		Use:   "renew",
		Short: "Renew your own certificate, once or (with --daemon) whenever it is due",
		Long: `Renew the certificate that the context names. Operators, workloads and devices may always renew their own certificate, until
they are disabled or revoked. The new certificate lasts as long as the old one, or as a device's profile says. The
certificate of a sign-in cannot be renewed: sign in again.

The certificate file is replaced atomically: programs that read it see either the old or the new certificate. The key stays
the same. To get a new key as well, give --out with a new directory. The command writes the key, the certificate, the CA
certificate and a context file there.

If the cluster's certificate authority was rotated, the command also updates the context's CA file.

With --daemon, the command runs until it is stopped. It renews the certificate when about a third of its validity period is
left, and retries failed renewals with backoff. A machine that has slept past that time renews within a minute of waking.
The command exits with an error if the certificate expires, unless that is from a device CA.
It can run as a systemd service with Type=notify.`,
		Example: `  warder identity renew
  warder identity renew --daemon --exec 'systemctl reload bot'`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case files.CsrFile != "" && files.Dir == "":
				return failure.New("add --out with a directory for the certificate", "--csr requires --out")
			case files.Dir != "" && (daemon || hook != ""):
				return failure.New("leave out --out", "--out cannot be combined with --daemon or --exec, which replace the context's own certificate")
			case files.Dir != "":
				return sess.WithClient(func(c *session.Client) error { return c.RenewIntoDirectory(files) })
			}
			s, err := sess.ReadSettings()
			if err != nil {
				return err
			}
			if s.Certificate == "" {
				return failure.New("choose a context file with a certificate: --context FILE", "the context names no certificate")
			}
			if daemon {
				return sess.KeepRenewing(cmd.Context(), s, hook)
			}
			reply, err := sess.Renew(cmd.Context(), s)
			if err != nil {
				return err
			}
			if err := sess.RunHook(cmd.Context(), hook); err != nil {
				return err
			}
			return sess.Show(reply, func(t *output.Table) { session.AddCertificateRows(t, reply.GetCertificate(), s.Certificate) })
		},
	}
	files.AddFlags(cmd)
	cmd.Flags().BoolVar(&daemon, "daemon", false, "keep running, and renew the certificate whenever about a third of its validity period is left")
	cmd.Flags().StringVar(&hook, "exec", "", "shell command to run after each renewal, for example to reload a service")
	return cmd
}
