package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/ratelimit"
	"warder/keystore/kv"
)

// The errors for requests that do not meet the requirements of the policies.
var (
	ErrSecondFactor = problem.Public(problem.SecondFactorRequired, "a policy demands a recent second factor")
	ErrUnconfirmed  = problem.Public(problem.SecondFactorRequired, "a policy demands a second factor for each such request",
		problem.Hint("an operator must run the command at a terminal, which shows the change and asks for the factor; a program needs an exception in that policy"))
	ErrApprovals = problem.Public(problem.ApprovalRequired, "a policy demands approval by others")
)

// Approvals stores the requests that wait for approval by others.
type Approvals interface {
	// Redeem uses up the approvals of a request. If the request lacks approvals, Redeem stores it for the approvers, and the error wraps
	// [ErrApprovals]. Redeem returns the notes with that error too.
	Redeem(ctx context.Context, request ApprovalRequest) (ApprovalNotes, error)
}

// Confirmations has the changes for which callers have shown a second factor.
type Confirmations interface {
	// IdentifyChange returns an ID that covers the caller and its program, the whole request, and what it loosens and replaces.
	IdentifyChange(request ApprovalRequest) string
	// FindConfirmation reports whether the caller has confirmed a change. With use, it uses the confirmation up.
	FindConfirmation(ctx context.Context, caller Caller, change string, use bool) (bool, error)
}

// ApprovalRequest is a request that the policies permit if others approve it, or its caller confirms it.
type ApprovalRequest struct {
	Caller    Caller
	Operation *Operation
	Target    Target
	Message   any
	Demands   []policy.Demand
	Effects   effect.List
	Replaced  []string // see [Change.Replaces]
	// ApproverNeeds are those of the [Change].
	ApproverNeeds []Right
	// ClientSecret is that of the [Request]. Approvals ignore it, because a later run may repeat an approved request.
	ClientSecret string
}

// ApprovalNotes connect the audit records about one request for approval.
type ApprovalNotes struct {
	Hash                  string // empty if the record is not about such a request
	Rejection, BreakGlass string // the reasons that the caller gave
}

// require adds requirements to a request, and returns an error if the request cannot meet them. It does not use up approvals yet,
// because another check may still refuse the request.
func (g *Grant) require(required policy.Requirements) error { return g.requireBecause(required, "") }

// requireBecause is require, with an explanation for a missing second factor.
func (g *Grant) requireBecause(required policy.Requirements, why string) error {
	if g.change != nil && g.change.IsDryRun && !required.IsZero() {
		required = policy.Requirements{SecondFactorWithin: required.SecondFactorWithin}
	}
	switch {
	case required.IsZero(), g.required.Includes(required): // a stream need not meet the same requirements again
		return nil
	case g.plan != nil && g.plan.hasMet(required):
		return nil
	case len(required.Approvals) > 0 && (g.operation.Approvals == nil || g.running):
		return fmt.Errorf("%w without approvals, and the request cannot wait for them", ErrDenied)
	case required.FactorForEachChange && (g.operation.Confirmations == nil || g.running):
		return fmt.Errorf("%w without a second factor of its own, which such a request cannot have", ErrDenied)
	case !g.isDryRun && !required.SecondFactorMet(g.caller.signInFacts()):
		return g.askForFactor(g.required.And(required), why)
	}
	g.required = g.required.And(required)
	return nil
}

// factorError tells the caller for what it must show a second factor.
type factorError struct {
	error
	effects effect.List
	change  string
}

func (e factorError) Unwrap() error { return e.error }

// AddDetails implements [problem.Detailer].
func (e factorError) AddDetails(info *warderv1.ErrorInfo) {
	info.Effects, info.Change = e.effects.Messages(), e.change
}

// askForFactor returns the refusal of a request that lacks a second factor. why may be empty.
func (g *Grant) askForFactor(required policy.Requirements, why string) error {
	if !required.FactorForEachChange {
		why = cmp.Or(why, fmt.Sprintf("you have shown none in the last %s", required.SecondFactorWithin))
		return factorError{error: fmt.Errorf("%w: %s", ErrSecondFactor, why), effects: g.Effects()}
	}
	refusal := fmt.Errorf("%w: %s on %s", ErrUnconfirmed, g.operation.ShownAction(), DescribeResource(g.target.Resource))
	if why != "" {
		refusal = fmt.Errorf("%w; %s", refusal, why)
	}
	return factorError{refusal, g.Effects(), g.operation.Confirmations.IdentifyChange(g.approvalRequest())}
}

// shown returns the request's message as approvers and the audit log get it.
func (g *Grant) shown() any {
	if g.target.Shown != nil {
		return g.target.Shown
	}
	return g.request.Message
}

func (g *Grant) approvalRequest() ApprovalRequest {
	request := ApprovalRequest{
		Caller: g.caller, Operation: g.operation, Target: g.target, Message: g.shown(), Demands: g.required.Approvals, ClientSecret: g.request.ClientSecret,
	}
	if g.change != nil {
		request.Effects, request.Replaced = g.change.Effects, g.change.Replaced
		request.ApproverNeeds = g.change.ApproverNeeds
	}
	return request
}

// usesUpApproval reports whether the request needs approvals or a confirmation, each of which serves only once.
func (g *Grant) usesUpApproval() bool {
	return g.required.FactorForEachChange || len(g.required.Approvals) > 0
}

// redeem uses up the confirmation and the approvals that an authorized request needs. Neither is lost because the other is missing.
func (p *Pipeline) redeem(ctx context.Context, g *Grant) error {
	if !g.usesUpApproval() {
		return nil
	}
	if err := p.prepareToRedeem(ctx, g); err != nil {
		return err
	}
	if len(g.required.Approvals) > 0 {
		if try := g.target.Try; try != nil {
			if err := p.DB.View(ctx, func(tx *kv.Tx) error { return try(ctx, tx) }); err != nil {
				return err
			}
		}
		if err := g.findConfirmation(ctx, false); err != nil {
			return err
		}
		notes, err := g.operation.Approvals.Redeem(ctx, g.approvalRequest())
		g.target.Approval = &notes
		if err != nil {
			return err
		}
	}
	return g.findConfirmation(ctx, true)
}

func (g *Grant) findConfirmation(ctx context.Context, use bool) error {
	if !g.required.FactorForEachChange {
		return nil
	}
	confirmations := g.operation.Confirmations
	isConfirmed, err := confirmations.FindConfirmation(ctx, g.caller, confirmations.IdentifyChange(g.approvalRequest()), use)
	if err == nil && !isConfirmed {
		return g.askForFactor(g.required, "")
	}
	return err
}

// prepareToRedeem treats a request as one that writes, and brings the node up to date.
func (p *Pipeline) prepareToRedeem(ctx context.Context, g *Grant) error {
	if err := p.Audit.Healthy(); err != nil {
		return errors.Join(ErrAudit, err)
	}
	// Storing or redeeming approvals writes to the cluster, even if the request only reads.
	// So the lower rate limit of administrative requests applies.
	// The request also moves to the cluster's lane, where it cannot block requests that need no other node.
	if err := p.Limiter.Allow(g.caller.Principal, ratelimit.Admin); err != nil {
		return err
	}
	if g.lane == ratelimit.Local || g.lane == ratelimit.Hardware {
		g.Release()
		if err := p.Lanes.Acquire(ctx, ratelimit.Cluster); err != nil {
			return err
		}
		g.lane = ratelimit.Cluster
	}
	return p.syncCaches(ctx) // another node may just have revoked an approver
}
