package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// check lets a node rehearse a plan. It notes what each change does, and each problem as a refusal.
func (c *cluster) check(ctx context.Context, p *plan) error {
	var earlier []step
	for _, part := range p.parts {
		needed := prerequisites(earlier, part)
		if err := c.checkPart(ctx, p, slices.Concat(needed, part), len(needed)); err != nil {
			return err
		}
		earlier = append(earlier, part...)
	}
	return nil
}

// planAsDeployer lets a planner make the plan that the deployer would make. After an error, [cluster.check] reports the cause.
func (c *cluster) planAsDeployer(ctx context.Context) {
	if c.user.kind != workload {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeFor(nil))
	defer cancel()
	results, err := c.plans.CheckPlan(ctx, &warderv1.CheckPlanRequest{})
	if err != nil {
		return
	}
	defer results.Close()
	if result, _ := results.Receive(); result.GetDeployer() != nil {
		c.user, c.signIn, c.isPlanner = identityRef(result.GetDeployer()), nil, true
	}
}

// checkPart notes the results of the steps from the index first on.
func (c *cluster) checkPart(ctx context.Context, p *plan, steps []step, first int) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeFor(steps))
	defer cancel()
	results, err := c.plans.CheckPlan(ctx, &warderv1.CheckPlanRequest{Steps: requestsOf(steps)})
	err = session.ReceiveAll(results, err, func(result *warderv1.CheckPlanResponse) error {
		if at := int(result.GetStep()); at >= first && at < len(steps) {
			p.note(steps[at].change, result)
		}
		return nil
	})
	return nameStep(err, steps)
}

// timeFor gives each step the time of one request.
func (c *cluster) timeFor(steps []step) time.Duration {
	return c.Flags.Timeout * time.Duration(len(steps)+1)
}

func requestsOf(steps []step) []*warderv1.PlanStep {
	return slicesx.Map(steps, func(s step) *warderv1.PlanStep { return s.request })
}

// nameStep puts the change that a node's error is about in front of it.
func nameStep(err error, steps []step) error {
	refusal, isFromNode := errors.AsType[*client.Error](err)
	if !isFromNode {
		return err
	}
	var at uint
	if _, missing := fmt.Sscanf(refusal.Field, "steps[%d]", &at); missing != nil || at >= uint(len(steps)) {
		return err
	}
	return fmt.Errorf("%s %s: %w", steps[at].Action, steps[at].ref, err)
}

// note records what a node says about one step of a change.
func (p *plan) note(ch *change, result *warderv1.CheckPlanResponse) {
	for _, effect := range result.GetEffects() {
		switch {
		case effect.GetStopsPrograms() && !ch.isWrittenAsDisabled():
			addOnce(&ch.Stops, output.Safe(effect.GetText()))
		case effect.GetNeedsAcceptance():
			addOnce(&ch.Risks, output.Safe(effect.GetText()))
		case effect.GetKind() == warderv1.EffectKind_EFFECT_KIND_LOOSENS:
			addOnce(&ch.Loosens, output.Safe(effect.GetText()))
		default:
			addOnce(&ch.Interrupts, output.Safe(effect.GetText()))
		}
	}
	for _, check := range result.GetUnchecked() {
		addOnce(&ch.Unchecked, output.Safe(check))
	}
	for _, demand := range result.GetApprovals() {
		addOnce(&p.Needs, fmt.Sprintf("%s for the policy %s", output.Count(int(demand.GetCount()), "approval"), demand.GetPolicy()))
	}
	if result.GetNeedsSecondFactor() {
		addOnce(&p.Needs, "a second factor")
	}
	if result.GetProblem() == "" {
		return
	}
	problem := result.GetProblem()
	if remedy := cmp.Or(ch.remedyFor(result.GetError().GetReason()), result.GetError().GetHint()); remedy != "" {
		problem += "; " + remedy
	}
	if ch.ref.kind == source && result.GetError().GetReason() == warderv1.Reason_REASON_INVALID_ARGUMENT {
		problem += "; in " + ch.ref.path() + ", --field A,B is the line fields: [A, B]; to go on without this source, delete that file"
	}
	addOnce(&p.Refusals, ch.ref.String()+": "+problem)
}

// isWrittenAsDisabled reports whether an identity's file says to disable it. To stop its programs is then no side effect.
func (ch *change) isWrittenAsDisabled() bool { return ch.Action == disable && !ch.isPruned }

// remedyFor names the command for a limit without its credential, or a profile without its CA. Both have secrets, so no file describes them.
func (ch *change) remedyFor(reason warderv1.Reason) string {
	switch r := ch.ref; {
	case reason != warderv1.Reason_REASON_NOT_FOUND || ch.file == nil:
	case r.kind == limit:
		return "no file describes a credential, so store it first: warder credential put " + r.fullName()
	case r.kind == databaseRole:
		return "no file describes a database, so store it first: warder database put"
	case r.kind == profile:
		p := settingsOf[*warderv1.DeviceProfile](ch.file)
		remedy := "no file describes a CA, so create it first: warder device ca create " + r.namespace + "/" + p.GetCa()
		if p.GetServices() != nil {
			remedy += " --services"
		}
		return remedy
	}
	return ""
}

func addOnce(texts *[]string, text string) {
	*texts = slicesx.AppendNew(*texts, text)
}
