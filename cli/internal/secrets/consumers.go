package secrets

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/durationtext"
)

// listConsumers returns who uses a secret. A workload's client needs a token for credential.read.
func listConsumers(c *session.Client, namespace, name string) (*warderv1.ListConsumersResponse, error) {
	return c.Consumers.ListConsumers(c.Context(), &warderv1.ListConsumersRequest{Namespace: namespace, Name: name})
}

func describeConsumer(c *warderv1.Consumer) string {
	text := fmt.Sprintf("%s read it at %s", output.Principal(c.GetIdentity()), output.Time(c.GetSince()))
	if c.GetId() != "" {
		text = fmt.Sprintf("%s on %s (%s, %s)", output.Escape(cmp.Or(c.GetProgram(), "a program")),
			output.Escape(cmp.Or(c.GetHost(), "an unknown host")), output.Principal(c.GetIdentity()), c.GetId())
	}
	if c.GetDetail() != "" {
		text += "; " + c.GetDetail()
	}
	return text
}

func showConsumers(c *session.Client, namespace, name string) error {
	reply, err := listConsumers(c, namespace, name)
	if err != nil {
		return err
	}
	return printConsumers(c, reply, func(*warderv1.Consumer) bool { return true })
}

// printConsumers prints the consumers that match, a summary of all, and the next steps.
func printConsumers(c *session.Client, reply *warderv1.ListConsumersResponse, matches func(*warderv1.Consumer) bool, next ...string) error {
	c.LogWarnings(slices.Concat(reply.GetDoubts(), reply.GetWarnings()))
	return c.ShowResponse(reply, nil, func(t *output.Table) {
		if reply.GetSource() != nil {
			sourceRows(reply.GetSource())(t)
			t.Row()
		}
		hasHeader := false
		for _, consumer := range reply.GetConsumers() {
			if !matches(consumer) {
				continue
			}
			if !hasHeader {
				t.Row("STATE", "VERSION", "CONSUMER")
				hasHeader = true
			}
			t.Row(output.Enum(consumer.GetState()), consumer.GetVersion(), describeConsumer(consumer))
		}
		if omitted := int(reply.GetTotal()) - len(reply.GetConsumers()); omitted > 0 && hasHeader {
			t.Row(fmt.Sprintf("%d more are not shown", omitted))
		}
		t.Row(summarizeConsumers(reply))
		if reply.GetAllClear() && awaitsDatabaseRevocation(reply.GetSource()) {
			t.Row("only the lock test finds a program that has ignored its reload, so let the rotation revoke the old login by itself")
		}
		for _, line := range describeUntested(reply) {
			t.Row(line)
		}
		if reply.GetRemedy() != "" && reply.GetSource() == nil {
			t.Row(reply.GetRemedy())
		}
		for _, step := range next {
			t.Row(step)
		}
	})
}

// stepsAfterAllClear returns what a person does next. Only a source tells Warder that a value is revoked.
func stepsAfterAllClear(reply *warderv1.ListConsumersResponse, secret string) []string {
	if reply.GetSource() != nil || reply.GetActiveVersion() == 1 {
		return nil
	}
	return []string{"if you revoke an old value, run warder secret destroy " + secret + " VERSION, so that no program can return to it"}
}

func awaitsDatabaseRevocation(source *warderv1.Source) bool {
	return source.GetStep() == warderv1.RotationStep_ROTATION_STEP_WAITING && source.GetSettings().GetDatabaseRole() != ""
}

// describeUntested keeps an all-clear from promising that a new value works. The first version has replaced nothing.
func describeUntested(reply *warderv1.ListConsumersResponse) (lines []string) {
	if reply.GetUntested() == 0 || reply.GetActiveVersion() == 1 {
		return nil
	}
	return []string{
		fmt.Sprintf("untested programs: %d; they have kept running, but nothing has tested them with this version", reply.GetUntested()),
		"to test the next one, give exec or the agent a check that uses the secret, as in --ready http://127.0.0.1:8080/health",
		"a pod that reads a Kubernetes Secret needs a readiness probe instead",
	}
}

func summarizeConsumers(reply *warderv1.ListConsumersResponse) string {
	switch {
	case reply.GetAllClear():
		return fmt.Sprintf("no program uses an old version (active version: %d, consumers: %d)", reply.GetActiveVersion(), reply.GetTotal())
	case reply.GetBlocking() == 0 && hasEndedEarly(reply.GetSource()):
		return fmt.Sprintf("do not revoke the old value (active version: %d, consumers: %d)", reply.GetActiveVersion(), reply.GetTotal())
	case reply.GetBlocking() == 0:
		return fmt.Sprintf("no all-clear: a program may still use an old value (active version: %d)", reply.GetActiveVersion())
	}
	return fmt.Sprintf("%d of %d consumers may still use an old version", reply.GetBlocking(), reply.GetTotal())
}

func newRotationWaitCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "wait SECRET",
		Short: "Wait until no program uses an old version of a secret",
		Long: `Wait until every program has switched to the active version of a secret, and show the progress. That includes the minute
in which a restarted program can still fail. After that, you can revoke the old password or key at its source.
Then run "warder secret destroy" for its version, so that no program that fails can return to it.

The command exits with 0 only if no program may still use an old version. Otherwise, it names those programs after --timeout,
which is 10m here by default. A node that is down also prevents success, because its last reads are unknown. People who have
read an old version are listed, and do not block. The command needs the action credential.read.

If the secret has a source, the command first waits for a running rotation to activate its new value. It fails if that rotation
fails or is cancelled, and keeps failing until you start another rotation. It fails at once if a program has failed with the new value.`,
		Example: `  warder rotation wait shop/db
  warder rotation wait shop/db --timeout 1h && ./drop-old-login &&
      warder secret destroy shop/db 1 --yes`,
	}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		limit := waitingLimit(sess, cmd, 10*time.Minute)
		return sess.WithScopedToken(args[0], "credential.read", "credential", func(c *session.Client, namespace, name string) error {
			return awaitConsumers(c, namespace, name, limit)
		})
	}
	return cmd
}

// waitingLimit makes --timeout the limit of the whole command, and not that of each request.
func waitingLimit(sess *session.Session, cmd *cobra.Command, limit time.Duration) time.Duration {
	if cmd.Flags().Changed("timeout") {
		limit, sess.Flags.Timeout = sess.Flags.Timeout, 10*time.Second
	}
	return limit
}

func awaitConsumers(c *session.Client, namespace, name string, limit time.Duration) error {
	waiting, cancel := context.WithTimeout(c.Context(), limit)
	defer cancel()
	isNotCurrent := func(c *warderv1.Consumer) bool { return c.GetState() != warderv1.ConsumerState_CONSUMER_STATE_CURRENT }
	var shown string
	for {
		reply, err := listConsumers(c, namespace, name)
		source, seeStatus := reply.GetSource(), "see warder rotation status "+output.FullName(namespace, name)
		report := func(result error) error {
			if err := printConsumers(c, reply, isNotCurrent); err != nil {
				return err
			}
			return result
		}
		switch {
		case err != nil && (waiting.Err() != nil || !failure.IsTemporary(err)):
			return err
		case reply.GetFailure() != "":
			return report(failure.New(reply.GetRemedy(), "%s", output.Escape(reply.GetFailure())))
		case reply.GetAllClear() && !willActivate(source):
			return printConsumers(c, reply, isNotCurrent, stepsAfterAllClear(reply, output.FullName(namespace, name))...)
		case waiting.Err() != nil && willActivate(source):
			return report(failure.New(seeStatus, "the rotation has not changed the active version after %s", durationtext.Format(limit)))
		case waiting.Err() != nil:
			hint := fmt.Sprintf("wait again, or check them yourself and run: warder rotation forget %s CONSUMER", output.FullName(namespace, name))
			if reply.GetBlocking() == 0 {
				hint = reply.GetDoubts()[0]
			}
			return report(failure.New(hint, "an old version may still be in use after %s", durationtext.Format(limit)))
		}
		if progress := describeProgress(reply, err); progress != shown {
			c.Notice(progress)
			shown = progress
		}
		_ = session.Sleep(waiting, time.Second) // at the limit, one more request names the consumers
	}
}

func wasAbandoned(source *warderv1.Source) bool {
	outcome := source.GetOutcome()
	return outcome == warderv1.RotationOutcome_ROTATION_OUTCOME_FAILED || outcome == warderv1.RotationOutcome_ROTATION_OUTCOME_CANCELLED
}

// willActivate reports whether a running rotation has yet to replace the active version.
func willActivate(source *warderv1.Source) bool {
	step := source.GetStep()
	return step == warderv1.RotationStep_ROTATION_STEP_CREATING || step == warderv1.RotationStep_ROTATION_STEP_TESTING
}

func describeProgress(reply *warderv1.ListConsumersResponse, err error) string {
	switch consumers := reply.GetConsumers(); {
	case err != nil:
		return "waiting for the cluster: " + failure.Summary(err)
	case willActivate(reply.GetSource()):
		return "waiting for the rotation: " + output.Escape(reply.GetSource().GetSummary())
	case reply.GetBlocking() == 0:
		return reply.GetDoubts()[0]
	case len(consumers) > 0 && consumers[0].GetBlocks():
		return summarizeConsumers(reply) + "; the first: " + describeConsumer(consumers[0])
	}
	return summarizeConsumers(reply)
}

func newRotationForgetCmd(sess *session.Session) *cobra.Command {
	var node string
	var restore, yes bool
	cmd := &cobra.Command{
		Use:   "forget [SECRET] [CONSUMER]",
		Short: "State that a consumer no longer uses an old version",
		Long: `Remove what keeps "warder rotation wait" from succeeding, after you have checked it yourself. CONSUMER is one of these:

  an ID        one program, as "warder rotation status" shows it
  an identity  its reads that no program has reported, such as workload:shop/web
  unknown      all consumers of the secret in that state
  silent       all silent consumers with an old version
  failed       all failures with the active version; the replicas then try it again
  down         all programs that are down, with the active version and without it

A program that is still running reports again, and returns to the list. This needs the action credential.rotate.

--node accepts that the last reads of a lost node are unknown, and --restore does so for the reads after the restored backup.
Both apply to all secrets, and need the action cluster.remove.`,
		Example: `  warder rotation forget shop/db workload:shop/web
  warder rotation forget shop/db unknown
  warder rotation forget --node two`,
	}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		switch hasNode := node != ""; {
		case len(args) == 2 && !hasNode && !restore:
			return sess.WithScopedToken(args[0], "credential.rotate", "credential", func(c *session.Client, namespace, name string) error {
				return forgetConsumers(c, &warderv1.ForgetConsumersRequest{Namespace: namespace, Name: name, Consumer: args[1]}, yes)
			})
		case len(args) > 0 || hasNode == restore:
			return failure.New("for example: warder rotation forget shop/db unknown", "give either SECRET and CONSUMER, --node, or --restore")
		}
		return sess.WithClient(func(c *session.Client) error {
			reply, err := c.Consumers.ForgetMissingReads(c.Context(), &warderv1.ForgetMissingReadsRequest{Node: node})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("these missing reads no longer block a rotation") })
		})
	}
	cmd.Flags().StringVar(&node, "node", "", "`name` of a node that is lost, or stays down")
	cmd.Flags().BoolVar(&restore, "restore", false, "accept that the reads after the restored backup are lost")
	command.AddYesFlag(cmd, &yes)
	return cmd
}

// confirmForgettingSecrets asks before it gives up a Kubernetes Secret, because the revocation can follow at once.
func confirmForgettingSecrets(c *session.Client, request *warderv1.ForgetConsumersRequest, yes bool) error {
	reply, _ := listConsumers(c, request.GetNamespace(), request.GetName()) // forgetting needs no right to list
	var names []string
	for _, consumer := range reply.GetConsumers() {
		isSecret := consumer.GetHost() == "Kubernetes" && strings.HasPrefix(consumer.GetProgram(), "Secret ")
		isMeant := request.GetConsumer() == consumer.GetId() || request.GetConsumer() == output.Enum(consumer.GetState())
		if isSecret && isMeant && consumer.GetBlocks() {
			names = append(names, consumer.GetProgram())
		}
	}
	if len(names) == 0 {
		return nil
	}
	return c.Confirm(yes, "let a rotation revoke the value in %s, which pods may still use", strings.Join(names, " and "))
}

func forgetConsumers(c *session.Client, request *warderv1.ForgetConsumersRequest, yes bool) error {
	if err := confirmForgettingSecrets(c, request, yes); err != nil {
		return err
	}
	reply, err := c.Consumers.ForgetConsumers(c.Context(), request)
	if reply.GetRunning() > 0 {
		c.Noticef("consumers heard in the last two minutes: %d; one that is still running blocks again in a moment", reply.GetRunning())
	} else if err == nil && reply.GetForgotten() == 0 {
		c.Notice("no consumer blocks in that state; a killed program becomes silent after two minutes, and until then you can name its ID")
	}
	return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("forgotten", reply.GetForgotten()) })
}
