package secrets

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

// undoText says whether and how a change can be undone. arguments are those of "warder secret restore". It speaks of
// versions, because the value of a destroyed one may live on.
func undoText(until *timestamppb.Timestamp, versions, arguments string) string {
	if until == nil {
		return "not possible: " + versions + " is destroyed"
	}
	return fmt.Sprintf("until %s, with warder secret restore %s", output.Time(until), arguments)
}

const onlyPeopleRestore = "only a person can restore a secret, so ask an operator"

// noteWhoRestores tells a workload that it cannot run the undo that the command prints.
func noteWhoRestores(c *session.Client, restorableUntil *timestamppb.Timestamp) {
	if restorableUntil != nil && c.NeedsToken(c.Settings) {
		c.Notice("to undo this: " + onlyPeopleRestore)
	}
}

// addCreationRows shows a new credential.
func addCreationRows(t *output.Table, c *warderv1.Credential) {
	addResultRows(t, c)
	if c.GetProfile() == staticProfile {
		t.Row("undo", "warder secret delete "+output.FullName(c.GetNamespace(), c.GetName()))
	}
}

// addReplacementRows shows a credential after a new version.
func addReplacementRows(t *output.Table, c *warderv1.Credential, restorableUntil *timestamppb.Timestamp) {
	addResultRows(t, c)
	versions, name := c.GetVersions(), output.FullName(c.GetNamespace(), c.GetName())
	if c.GetProfile() != staticProfile || len(versions) < 2 {
		return
	}
	replaced := versions[len(versions)-2]
	if ends := replaced.GetDestroyAt(); ends.AsTime().After(activeVersion(c).GetCreatedAt().AsTime()) {
		t.Row("old version", fmt.Sprintf("%d, readable until %s", replaced.GetNumber(), output.Time(ends)))
	}
	if ends := replaced.GetDestroyAt(); ends != nil && !restorableUntil.AsTime().After(ends.AsTime()) {
		t.Row("undo", fmt.Sprintf("only until %s, with warder credential rollback %s; no copy is kept after that", output.Time(ends), name))
	} else {
		// Without the revision, it would also undo what a colleague changes later.
		arguments := fmt.Sprintf("%s --version %d --if-revision %d", name, replaced.GetNumber(), c.GetRevision())
		t.Row("undo", undoText(restorableUntil, fmt.Sprint("version ", replaced.GetNumber()), arguments))
	}
}

// parseVersionOrID parses a version's number, or the ID of a kept version.
func parseVersionOrID(text string) (number uint32, id string, err error) {
	if strings.HasPrefix(text, "v") {
		return 0, text, nil
	}
	number, err = parseVersionNumber(text)
	return number, "", err
}

func newSecretRestoreCmd(sess *session.Session) *cobra.Command {
	var version string
	request := &warderv1.RestoreSecretRequest{}
	cmd := &cobra.Command{
		Use: "restore NAME", Short: "Bring back a deleted secret, or an earlier value",
		Long: `Undelete a secret or, with --version, roll back to an earlier value. Both work within the recovery window.

The value becomes a new version, readable by everyone with access to that name. If a secret with the name exists, this acts like "warder
secret rotate". Tokens that the deletion revoked stay revoked, and you must restart any programs that it stopped. The fields
that a source rotates keep their present values.

The command needs the action credential.restore, and also credential.rotate if the name is in use.`,
		Example: "  warder secret restore shop/db\n  warder secret restore shop/db --version 3",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			request.Namespace, request.Name = namespace, name
			if version != "" {
				if request.Version, request.KeptId, err = parseVersionOrID(version); err != nil {
					return err
				}
			}
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
			reply, err := secretService(c).RestoreSecret(c.Context(), request)
			if c.NeedsToken(c.Settings) {
				err = failure.WithHint(err, client.ErrPermissionDenied, onlyPeopleRestore)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				source := reply.GetSource()
				t.Row("restored", fmt.Sprintf("the value that was stored as version %d at %s", source.GetNumber(), output.Time(source.GetCreatedAt())))
				addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil())
				t.Rows("not restored", reply.GetWarnings())
			})
		}),
	}
	cmd.Flags().StringVar(&version, "version", "", "`number` or ID of the version, from warder secret history")
	cmd.Flags().BoolVar(&request.Partial, "partial", false, "restore even if its database login is revoked, or its source cannot come back")
	session.AddStopProgramsFlag(cmd, new(bool))
	addRevisionFlag(cmd, &request.IfRevision)
	return cmd
}

func newRecoveryWindowCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "recovery-window [DURATION]", Short: "Show or set how long deleted and replaced secrets are kept",
		Long: `Show or set how long the cluster keeps deleted and replaced secrets for "warder secret restore", from 0s to 365d.

A new cluster has 30 days. One that was upgraded from before release 0.6.0 keeps nothing until you set a window. Shortening the window
destroys the retained values that fall outside it. That cannot be undone.`,
		Example: "  warder secret recovery-window\n  warder secret recovery-window 30d",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := secretService(c).GetRecoveryWindow(client.Linearizable(c.Context()), &warderv1.GetRecoveryWindowRequest{})
			if err == nil && len(c.Args) > 0 {
				reply.Window, err = setRecoveryWindow(c, reply.GetWindow(), yes)
			}
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("recovery window", durationtext.Format(reply.GetWindow().AsDuration()))
			})
		}),
	}
	command.AddYesFlag(cmd, &yes)
	return cmd
}

func setRecoveryWindow(c *session.Client, present *durationpb.Duration, yes bool) (*durationpb.Duration, error) {
	window, err := input.ParseDuration(c.Args[0])
	if err != nil || window < 0 {
		return nil, failure.New("give a time such as 30d, or 0s to keep nothing", "invalid recovery window %q", c.Args[0])
	}
	const effect = "permanently destroy the secrets of all namespaces that were deleted or replaced more than %s ago"
	if err := c.ConfirmChange(yes || window >= present.AsDuration(), effect, c.Args[0]); err != nil {
		return nil, err
	}
	reply, err := secretService(c).SetRecoveryWindow(c.Context(), &warderv1.SetRecoveryWindowRequest{Window: durationpb.New(window)})
	return reply.GetWindow(), err
}
