package secrets

import (
	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newCredentialDeleteCmd(sess *session.Session, of noun) *cobra.Command {
	var yes, keepsCopies bool
	request := &warderv1.DeleteCredentialRequest{}
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a " + string(of) + " with all its versions",
		Long: `Delete a ` + string(of) + `. Reads fail at once, and its name is free. If running programs use it, you need --stop-programs.

The cluster keeps a secret for its recovery window, and "warder secret restore" brings it back. API keys of exchanges are not kept.
--destroy permanently removes every version with this name, even of a deleted secret.

` + knownCopiesHelp,
		Example: "  warder " + string(of) + " delete shop/db",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			request.Namespace, request.Name = namespace, name
			if !c.AcceptsStops() {
				const hint = "move or stop its users first; to end a leaked value at once, or to stop them, add --stop-programs"
				if err := c.CheckUsersGoOnWith(c.Context(), request, hint); err != nil {
					return err
				}
			}
			if err := confirmDeletion(c, of, request, yes); err != nil {
				return err
			}
			request.RefuseIfHeld = request.GetDestroy() && !keepsCopies
			reply, err := c.Credentials.DeleteCredential(c.Context(), request)
			c.LogWarnings(reply.GetWarnings())
			defer noteWhoRestores(c, reply.GetRestorableUntil())
			addRows := func(t *output.Table) {
				t.Row(string(of) + " " + output.FullName(namespace, name) + " is deleted")
				t.Row("undo: " + undoText(reply.GetRestorableUntil(), "every version", output.FullName(namespace, name)))
			}
			if request.GetDestroy() {
				return showEnding(c, reply, err, addRows)
			}
			return c.ShowResponse(reply, err, addRows)
		}),
	}
	cmd.Flags().BoolVar(&request.Destroy, "destroy", false, "keep nothing for the recovery window; this cannot be undone")
	session.AddStopProgramsFlag(cmd, new(bool))
	addKeepCopiesFlag(cmd, &keepsCopies)
	addRevisionFlag(cmd, &request.IfRevision)
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func confirmDeletion(c *session.Client, of noun, request *warderv1.DeleteCredentialRequest, yes bool) error {
	namespace, name := request.GetNamespace(), request.GetName()
	if of == anyCredential {
		warnOfDeadMan(c, namespace, name)
	} else if err := checkIsSecret(c, namespace, name, "use warder credential delete, which cannot be undone"); err != nil {
		return err
	}
	if !yes && input.IsTerminal(c.Stdin) {
		logConsumers(c, namespace, name)
	}
	if request.GetDestroy() {
		return c.ConfirmChange(yes, "permanently destroy every version of %s %s", of, c.Args[0])
	}
	return c.ConfirmChange(yes, "delete %s %s", of, c.Args[0])
}

// warnOfDeadMan says nothing to a caller who may not read the limit, and who can still delete the credential.
func warnOfDeadMan(c *session.Client, namespace, name string) {
	stored, _ := c.Risk.GetLimit(c.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: name})
	if stored.GetLimit().GetDeadMan() != nil {
		c.Logf("warning: %s has a dead-man switch; without the credential, Warder cannot disarm the timer that cancels all open orders. "+
			"To keep them, first run: warder limit set %[1]s --dead-man none", output.FullName(namespace, name))
	}
}
