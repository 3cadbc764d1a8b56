package secrets

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newRotationStartCmd(sess *session.Session) *cobra.Command {
	var revokeAfter time.Duration
	var acceptLosses bool
	cmd := &cobra.Command{
		Use: "start SECRET", Short: `Replace a value at its source, and revoke the old one; "secret rotate" only stores one`,
		Long: `Create a new value at the secret's source, test it, and give it to programs. When all have switched, and the overlap has passed,
revoke the old value. The command shows each step, and exits with 0 when the source refuses the old value and accepts the new one.
It fails at once if a program fails with the new value. It exits with 3 while the database login from before the source still works.

No rotation starts if the new login would lack a right that the present one has. After a leak, --revoke-after goes on, and names the loss.

A single replica under "warder exec --restart" is down while it restarts. Run two, or use "warder agent secrets --reload".`,
		Example: "  warder rotation start shop/db\n  warder rotation start shop/db --revoke-after 10m   # after a leak",
	}
	command.DurationVar(cmd.Flags(), &revokeAfter, "revoke-after", 0,
		"after a leak: revoke the old value after this time, even if it is in use")
	cmd.Flags().BoolVar(&acceptLosses, "accept-losses", false, "rotate although the new database login lacks rights of the present one")
	return withRotationAdvice(sess, following(sess, cmd, func(c *session.Client, namespace, name string) (*warderv1.Source, error) {
		reply, err := c.Sources.StartRotation(c.Context(), &warderv1.StartRotationRequest{
			Namespace: namespace, Name: name, RevokeAfter: durationIf(cmd.Flags().Changed("revoke-after"), revokeAfter),
			AcceptLosses: acceptLosses,
		})
		return reply.GetSource(), err
	}))
}

func newRotationFinishCmd(sess *session.Session) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use: "finish SECRET", Short: "Stop waiting for consumers, and revoke the old value",
		Long:    "Revoke the value that a rotation has replaced. Programs that still use it fail, and its database sessions end.",
		Example: "  warder rotation finish shop/db",
	}
	command.AddYesFlag(cmd, &yes)
	return following(sess, cmd, func(c *session.Client, namespace, name string) (*warderv1.Source, error) {
		if stored, _ := getSource(c, namespace, name); len(stored.GetWaitsFor()) > 0 { // the change reports an error
			_, details := describeSource(stored)
			if err := c.ConfirmChange(yes, "revoke the value without %s", output.Escape(details)); err != nil {
				return nil, err
			}
			c.Notice("no longer " + output.Escape(details))
		}
		return changeRotation(warderv1.RotationChange_ROTATION_CHANGE_FINISH)(c, namespace, name)
	})
}

func newRotationCancelCmd(sess *session.Session) *cobra.Command {
	return following(sess, &cobra.Command{
		Use: "cancel SECRET", Short: "Return to the old value, and revoke the new one",
		Long:    "Test the old value, and make it active again. Revoke the new one when all programs have switched back.",
		Example: "  warder rotation cancel shop/db",
	}, changeRotation(warderv1.RotationChange_ROTATION_CHANGE_CANCEL))
}

func newRotationConfirmCmd(sess *session.Session) *cobra.Command {
	return following(sess, &cobra.Command{
		Use: "confirm SECRET", Short: "Let programs read a value from a restored backup",
		Long: `After a cluster's restore, state that the stored value still works. Running programs with a later value then take it.
The command tests a database login first, and refuses a value that its source refuses.
If Warder cannot test the value, a confirmation only lets programs read it again. Running programs switch after
another one: at a database, only once Warder has logged in with the value.`,
		Example: "  warder rotation confirm shop/db --no-wait",
	}, changeRotation(warderv1.RotationChange_ROTATION_CHANGE_CONFIRM))
}

type rotationRequest func(c *session.Client, namespace, name string) (*warderv1.Source, error)

func changeRotation(change warderv1.RotationChange) rotationRequest {
	return func(c *session.Client, namespace, name string) (*warderv1.Source, error) {
		reply, err := c.Sources.ChangeRotation(c.Context(), &warderv1.ChangeRotationRequest{Namespace: namespace, Name: name, Change: change})
		return reply.GetSource(), err
	}
}

// following makes a command send a request, and show the rotation until it ends.
func following(sess *session.Session, cmd *cobra.Command, send rotationRequest) *cobra.Command {
	noWait := cmd.Flags().Bool("no-wait", false, "exit as soon as the cluster has stored the request")
	cmd.Long += `

If you interrupt the command, or after --timeout (here 30m by default), the rotation goes on. The command needs the action
credential.rotate, and credential.read to wait.`
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		limit := waitingLimit(sess, cmd, 30*time.Minute)
		return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
			source, err := send(c, namespace, name)
			if err == nil && !*noWait {
				source, err = followRotation(c, source, limit)
			}
			if err := c.ShowResponse(&warderv1.GetSourceResponse{Source: source}, err, sourceRows(source)); err != nil {
				return err
			}
			return checkFinished(source)
		})
	}
	return sess.CompleteArg(cmd, "credential.read", CredentialNames)
}

// exitUnfinished is the exit code of a rotation that has left one step to a person.
const exitUnfinished = 3

// isUnfinished reports whether a rotation has ended, and the database login from before the source still works.
func isUnfinished(source *warderv1.Source) bool {
	hasEnded := source.GetStep() == warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED
	formerWorks := source.GetFormerLoginStatement() != "" || len(source.GetFormerLoginHolders()) > 0
	return hasEnded && source.GetOutcome() == warderv1.RotationOutcome_ROTATION_OUTCOME_DONE && formerWorks
}

func checkFinished(source *warderv1.Source) error {
	if !isUnfinished(source) {
		return nil
	}
	err := failure.New(stepToEndFormer(source), "the secret has a new login, but the earlier login %q still works", source.GetFormerLogin())
	return failure.WithExitCode(err, exitUnfinished)
}

func stepToEndFormer(source *warderv1.Source) string {
	if holders := source.GetFormerLoginHolders(); len(holders) > 0 {
		return fmt.Sprintf("first replace or remove that login in %s; then warder rotation status %s shows how to end it",
			output.Escape(strings.Join(holders, "; ")), output.FullName(source.GetNamespace(), source.GetName()))
	}
	const step = "restart the programs that may ignore their reload, and run this in the database: "
	return step + output.Escape(source.GetFormerLoginStatement())
}

func followRotation(c *session.Client, first *warderv1.Source, limit time.Duration) (*warderv1.Source, error) {
	waiting, cancel := context.WithTimeout(c.Context(), limit)
	defer cancel()
	hint := "see warder rotation status " + output.FullName(first.GetNamespace(), first.GetName())
	const done = warderv1.RotationOutcome_ROTATION_OUTCOME_DONE
	wanted := cmp.Or(first.GetOutcome(), done)
	for source, shown := first, ""; ; {
		_, details := describeSource(source)
		switch outcome := cmp.Or(source.GetOutcome(), done); {
		case outcome != wanted, outcome == warderv1.RotationOutcome_ROTATION_OUTCOME_FAILED:
			return nil, failure.New(cmp.Or(source.GetRemedy(), hint), "rotation %s", output.Escape(source.GetSummary()))
		case source.GetFailure() != "" && c.Cmd.Name() != "finish": // which was told not to wait for programs
			return nil, failure.New(source.GetRemedy(), "%s", output.Escape(source.GetFailure()))
		case source.GetStep() == warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED && source.GetOutcome() == wanted:
			consumers, _ := listConsumers(c, source.GetNamespace(), source.GetName()) // the rotation has ended in any case
			for _, line := range describeUntested(consumers) {
				c.Notice(line)
			}
			return source, nil
		case details != shown:
			c.Notice(output.Escape(details))
			shown = details
		}
		if session.Sleep(waiting, time.Second) != nil {
			return nil, failure.New(hint, "the rotation goes on without this command: %s", output.Escape(details))
		}
		next, err := getSource(c, first.GetNamespace(), first.GetName())
		if err != nil && !failure.IsTemporary(err) && waiting.Err() == nil {
			return nil, failure.New(hint, "the request was stored, but the command cannot follow the rotation: %w", err)
		}
		source = cmp.Or(next, source)
	}
}

// hasEndedEarly reports whether the last rotation has failed or was cancelled, and has no step left.
func hasEndedEarly(source *warderv1.Source) bool {
	return wasAbandoned(source) && source.GetStep() == warderv1.RotationStep_ROTATION_STEP_UNSPECIFIED
}
