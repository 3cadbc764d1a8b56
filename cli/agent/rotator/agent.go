// Package rotator is "warder agent rotate". It runs the user's program for each step of a secret's rotations.
package rotator

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/agent/host"
	"warder/cli/internal/failure"
	"warder/internal/wait"
)

// Config names a secret and its program.
type Config struct {
	Host    *host.Host
	Cluster *host.Cluster
	// Namespace and Name are those of the secret.
	Namespace, Name string
	// Command is the program and its arguments.
	Command []string
	// StepTimeout is the time after which the program is killed.
	StepTimeout time.Duration
}

// Run waits for steps and runs them, until ctx ends.
func Run(ctx context.Context, config Config) error {
	config.Host.HandleSignals()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return config.Cluster.Identity.StayAuthenticated(ctx) })
	group.Go(func() error { return rotator{config}.run(ctx) })
	return group.Wait()
}

// rotator runs the steps of one secret.
type rotator struct{ Config }

// run ends early only if the cluster refuses the agent at its start. Later, somebody may mend a refusal.
func (r rotator) run(ctx context.Context) error {
	for shown := ""; ; {
		reply, err := r.Cluster.Sources.WaitForRotationStep(ctx, &warderv1.WaitForRotationStepRequest{Namespace: r.Namespace, Name: r.Name})
		if err == nil && (reply.GetDue() || shown == "") { // the first claim checks the permits
			err = r.takeStep(ctx)
		}
		state := "waiting for rotations of " + r.Namespace + "/" + r.Name
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the normal end
		case err != nil && shown == "" && !failure.IsTemporary(err):
			return err
		case err != nil:
			state = "trying again: " + delivery.Describe(err)
			_ = wait.Sleep(ctx, 2*time.Second) // the next round checks ctx
		}
		if state != shown {
			r.Host.Notice(state)
			shown = state
		}
	}
}

func (r rotator) takeStep(ctx context.Context) error {
	deadline := time.Now().Add(r.StepTimeout) // the claim begins later, so it outlasts the program
	step, err := r.Cluster.Sources.ClaimRotationStep(ctx, &warderv1.ClaimRotationStepRequest{
		Namespace: r.Namespace, Name: r.Name, Timeout: durationpb.New(r.StepTimeout),
	})
	if step.GetStep() == "" {
		return err
	}
	report := &warderv1.ReportRotationStepRequest{Namespace: r.Namespace, Name: r.Name, Attempt: step.GetAttempt()}
	if stderr, err := r.runProgram(ctx, step, deadline, report); err != nil {
		report.Failure, report.Value = "the program's step "+step.GetStep()+" has failed: "+err.Error(), nil
		r.Host.Noticef("%s; its stderr: %q", report.GetFailure(), stderr)
	} else {
		r.Host.Noticef("ran the step %s", step.GetStep())
	}
	_, err = r.Cluster.Sources.ReportRotationStep(ctx, report)
	return err
}
