package agent

import (
	"context"
	"os/exec"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

func newAgentRotateCmd(sess *session.Session) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use: "rotate SECRET PROGRAM [ARGUMENT…]", Short: "Run your program for each step of a secret's rotations",
		Long: `Keep running, and start PROGRAM whenever a rotation must create, test or revoke a value. First run
"warder rotation source SECRET --program". The program reads one JSON object from stdin, and prints one:

  {"step": "create", "password": "…", …}   {}, or a value of its own: {"value": {"FIELD": "…"}}
  {"step": "test", "value": {…}, …}        {"accepted": true} or {"accepted": false}
  {"step": "revoke", "value": {…}, …}      {}

Without a clear result, it must exit with an error. Each step may run twice. docs/reference/rotation.md has all keys.
Several agents may serve one secret. The command needs the actions rotation.run and credential.reveal.`,
		Example: "  warder agent rotate shop/cache -- ./valkey.py",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			if _, err := exec.LookPath(c.Args[1]); err != nil {
				return failure.New("check the program's path and permissions", "%w", err)
			}
			if limit < time.Second || limit > 10*time.Minute {
				return failure.New("choose a time from 1s to 10m", "--step-timeout %s is out of range", limit)
			}
			lockStderr(sess)
			own, err := newLastingClient(c)
			if err != nil {
				return err
			}
			defer own.Close()
			c.HandleSignals()
			group, ctx := errgroup.WithContext(c.Context())
			group.Go(func() error { return stayAuthenticated(ctx, own) })
			group.Go(func() error { return rotator{own, namespace, name, limit}.run(ctx) })
			return group.Wait()
		}),
	}
	command.DurationVar(cmd.Flags(), &limit, "step-timeout", 30*time.Second, "time after which the program is killed, from 1s to 10m")
	return cmd
}

// rotator runs the steps of one secret.
type rotator struct {
	*session.Client
	namespace, name string
	limit           time.Duration
}

// run ends early only if the cluster refuses the agent at its start. Later, somebody may mend a refusal.
func (r rotator) run(ctx context.Context) error {
	for shown := ""; ; {
		reply, err := r.Sources.WaitForRotationStep(ctx, &warderv1.WaitForRotationStepRequest{Namespace: r.namespace, Name: r.name})
		if err == nil && (reply.GetDue() || shown == "") { // the first claim checks the permits
			err = r.takeStep(ctx)
		}
		state := "waiting for rotations of " + r.namespace + "/" + r.name
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the normal end
		case err != nil && shown == "" && !failure.IsTemporary(err):
			return err
		case err != nil:
			state = "trying again: " + delivery.Describe(err)
			_ = session.Sleep(ctx, 2*time.Second) // the next round checks ctx
		}
		if state != shown {
			r.Notice(state)
			shown = state
		}
	}
}

func (r rotator) takeStep(ctx context.Context) error {
	deadline := time.Now().Add(r.limit) // the claim begins later, so it outlasts the program
	step, err := r.Sources.ClaimRotationStep(ctx, &warderv1.ClaimRotationStepRequest{
		Namespace: r.namespace, Name: r.name, Timeout: durationpb.New(r.limit),
	})
	if step.GetStep() == "" {
		return err
	}
	report := &warderv1.ReportRotationStepRequest{Namespace: r.namespace, Name: r.name, Attempt: step.GetAttempt()}
	if stderr, err := r.runProgram(ctx, step, deadline, report); err != nil {
		report.Failure, report.Value = "the program's step "+step.GetStep()+" has failed: "+err.Error(), nil
		r.Noticef("%s; its stderr: %q", report.GetFailure(), stderr)
	} else {
		r.Noticef("ran the step %s", step.GetStep())
	}
	_, err = r.Sources.ReportRotationStep(ctx, report)
	return err
}
