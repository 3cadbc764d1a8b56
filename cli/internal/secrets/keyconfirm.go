package secrets

import (
	"crypto/sha256"
	"fmt"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newKeyConfirmCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "confirm NAME VERSION", Short: "Trust a version that a restore has kept from a later backup",
		Long: `Trust a version that a restore has kept from a later backup. An intruder may have made it, so until now it has only decrypted.
The version becomes the active one, unless the active version is newer.`,
		Example: "  warder key confirm shop/orders 2",
		RunE: func(cmd *cobra.Command, args []string) error {
			version, err := parseVersionNumber(args[1])
			if err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				if err := c.ConfirmChange(yes, "trust version %s of key %s, which was made after the restored backup", args[1], args[0]); err != nil {
					return err
				}
				reply, err := c.Keys.ConfirmKey(c.Context(), &warderv1.ConfirmKeyRequest{Namespace: namespace, Name: name, Version: version})
				return c.ShowResponse(reply, err, func(t *output.Table) { addKeyRows(t, reply.GetKey()) })
			})
		},
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func addUnconfirmedRows(t *output.Table, k *warderv1.Key) {
	for _, v := range k.GetUnconfirmedVersions() {
		text := "unconfirmed, created " + output.Time(v.GetCreatedAt())
		if !encrypts(k) {
			text += fmt.Sprintf(", public key sha256:%x", sha256.Sum256(v.GetPublicKey()))
		}
		t.Row(fmt.Sprintf("version %d", v.GetNumber()), text)
		addUseRow(t, "last decrypted", v.GetLastDecryption())
	}
}
