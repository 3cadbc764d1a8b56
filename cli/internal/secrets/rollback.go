package secrets

import (
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newCredentialRollbackCmd(sess *session.Session) *cobra.Command {
	var skipsCheck bool
	cmd := &cobra.Command{
		Use:   "rollback NAME [VERSION]",
		Short: "Go back to an earlier version",
		Long: `Store the fields of an earlier version as a new version. The default is the one before the active version. "warder credential show"
lists the numbers.

A version is kept for its grace period: by default an hour, or 30 days if the credential was imported from Vault. An exchange's key is tried
first, as with "warder credential rotate".`,
		Example: "  warder credential rollback shop/db\n  warder credential rollback shop/db 3",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request := &warderv1.RotateCredentialRequest{Namespace: namespace, Name: name, KeepOtherFields: true, CheckKey: !skipsCheck}
			if len(c.Args) > 1 {
				request.KeepFromVersion, err = parseVersionNumber(c.Args[1])
			} else {
				request.KeepFromVersion, err = previousVersion(c, namespace, name)
			}
			if err != nil {
				return err
			}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			reply, err := c.Credentials.RotateCredential(c.Context(), request)
			if err == nil {
				c.Noticef("version %d has the fields of version %d", reply.GetCredential().GetActiveVersion(), request.GetKeepFromVersion())
			}
			err = failure.WithHint(err, client.ReasonError(warderv1.Reason_REASON_KEY_DESTROYED),
				"if warder secret history lists it as kept, use warder secret restore")
			c.LogWarnings(reply.GetWarnings())
			defer noteWhoRestores(c, reply.GetRestorableUntil())
			return c.ShowResponse(reply, err, func(t *output.Table) {
				addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil())
			})
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	cmd.Flags().BoolVar(&skipsCheck, "no-check", false, noCheckHelp)
	return cmd
}

// previousVersion returns the number before the newest one. If that version is destroyed, the node refuses it, and the user chooses.
func previousVersion(issuer *session.Client, namespace, name string) (uint32, error) {
	c, err := issuer.DialWithGrant(session.NewGrant("credential.read", "credential", namespace, name), time.Minute)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	reply, err := c.Credentials.GetCredential(client.Linearizable(c.Context()), &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
	if err != nil {
		return 0, err
	}
	var newest uint32
	for _, version := range reply.GetCredential().GetVersions() {
		newest = max(newest, version.GetNumber())
	}
	if newest < 2 {
		return 0, failure.Refusal(`store the values with "warder credential update"`, "credential %s has no earlier version", output.FullName(namespace, name))
	}
	return newest - 1, nil
}
