package backup

import (
	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newBackupAcknowledgeCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "acknowledge",
		Short: "Accept that no CRL lists the certificates that a restore has forgotten",
		Long: `A restore or a quorum recovery forgets the certificates that devices got shortly before it. So each command that ends a
device's access revokes what it knows, and then fails, until you run this command. Run it if no device has enrolled or renewed in that
period, if those certificates have expired, or if your MQTT servers can bar a device by its name.`,
		Example: "  warder backup acknowledge",
		RunE: sess.Call(func(c *session.Client) error {
			if err := c.ConfirmChange(yes, "let revocations of devices succeed although they may miss a certificate"); err != nil {
				return err
			}
			reply, err := c.Backups.AcknowledgeRestore(c.Context(), &warderv1.AcknowledgeRestoreRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("acknowledged", "yes")
				t.Row("lost until", output.Time(reply.GetLostUntil()))
			})
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}
