package apply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/slicesx"
)

const repeatHint = "run the command again to see the new difference"

// write lets a node make the changes of a plan. It then checks that the cluster has what the files say.
func (c *cluster) write(ctx context.Context, p *plan) error {
	for _, part := range p.parts {
		if err := c.writePart(ctx, part); err != nil {
			err = failure.WithHint(nameStep(err, part), client.ErrConflict, repeatHint)
			done := slices.IndexFunc(p.Changes, func(ch *change) bool { return !ch.Done })
			return fmt.Errorf("stopped after %d of %s: %w", done, output.Count(len(p.Changes), "change"), err)
		}
	}
	for _, ch := range p.Changes {
		if ch.file == nil || ch.ref.kind == policy { // a node stores a policy as it is
			continue
		}
		// The plan may have ended the right to read the object, or its reading may need an approval.
		if now, err := c.get(ctx, ch.ref); err == nil && !matches(ch.file, now) {
			return failure.Refusal("write the file as the node has stored it: see warder export",
				"%s: the node has stored other settings:\n%s", ch.ref, difference(ch.ref, ch.file, withoutDerived(now, ch.file)))
		}
	}
	return failure.Unreached(p.unreached())
}

// unreached names the places that a disabling has not reached. A node warns of nothing else in that step.
func (p *plan) unreached() (places []string) {
	for _, ch := range p.Changes {
		if ch.Action == disable {
			places = slicesx.AppendNew(places, ch.Warnings...)
		}
	}
	return places
}

// writeAfterApprovals is [cluster.write] for a run that waits for approvals. When it has one, it reads the objects again, because a
// colleague may have changed them during the wait.
func (c *cluster) writeAfterApprovals(ctx context.Context, p *plan, prune bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var conflict error
	config := c.Config
	config.WaitForApproval = func(request *warderv1.Approval) {
		c.Config.WaitForApproval(request)
		if request.GetState() != warderv1.ApprovalState_APPROVAL_STATE_APPROVED {
			return
		}
		var now objects
		if now, conflict = c.readFor(ctx, p.files, prune); conflict == nil {
			conflict = p.checkUnchanged(now)
		}
		if conflict != nil {
			cancel() // so that the client does not send the plan again
		}
	}
	waiting, err := c.NewClient(c.Settings, config)
	if err != nil {
		return err
	}
	defer waiting.Close()
	c.plans = client.Service(waiting.Client, warderv1connect.NewPlanServiceClient)
	err = c.write(ctx, p)
	if conflict != nil {
		return conflict
	}
	return err
}

func (c *cluster) writePart(ctx context.Context, steps []step) error {
	if waitsForPeople := c.Config.WaitForApproval != nil || c.Config.ProveSecondFactor != nil; !waitsForPeople {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.timeFor(steps))
		defer cancel()
	}
	progress, err := c.plans.ApplyPlan(ctx, &warderv1.ApplyPlanRequest{Steps: requestsOf(steps)})
	if err != nil {
		return err
	}
	defer progress.Close()
	for _, s := range steps {
		done, err := progress.Receive()
		if errors.Is(err, io.EOF) {
			return failure.Refusal(repeatHint, "the node has ended its answer early")
		}
		if err != nil {
			return err
		}
		for _, warning := range done.GetWarnings() {
			addOnce(&s.Warnings, warning)
		}
		s.isBegun = true
		if s.Done = s.request == s.lastRequest; s.Done {
			c.PrintText("done: %s %s", s.Action, s.ref)
			if !c.JSON() {
				c.LogWarnings(s.Warnings)
			}
		}
	}
	_, _ = progress.Receive() // the node tells the receivers before it ends its answer
	return nil
}
