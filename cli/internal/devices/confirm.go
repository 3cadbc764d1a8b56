package devices

import (
	"strconv"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newCAConfirmCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "confirm NAME", Short: "Trust a device CA that a restore has kept from a later backup",
		Example: "  warder device ca confirm plant/second",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if err := c.ConfirmChange(yes, "trust the device CA %s, which was made after the restored backup", c.Args[0]); err != nil {
				return err
			}
			reply, err := caService(c).ConfirmDeviceCA(c.Context(), &warderv1.ConfirmDeviceCARequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { addCARows(t, reply.GetCa()) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func newFeedConfirmKeyCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "confirm-key VERSION", Short: "Publish a key for delegated tokens that a restore has kept from a later backup",
		Example: "  warder feed confirm-key 2",
		RunE: sess.Call(func(c *session.Client) error {
			version, err := strconv.ParseUint(c.Args[0], 10, 32)
			if err != nil || version == 0 {
				return failure.New("give the number from the restore's plan", "invalid version %q", c.Args[0])
			}
			if err := c.ConfirmChange(yes, "make verifiers trust version %d, which was made after the restored backup", version); err != nil {
				return err
			}
			reply, err := delegationService(c).ConfirmDelegationKey(c.Context(), &warderv1.ConfirmDelegationKeyRequest{Version: uint32(version)})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("active version", reply.GetVersion()) })
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}
