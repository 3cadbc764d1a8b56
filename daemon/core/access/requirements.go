package access

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/core/ratelimit"
)

// The errors for requests that do not meet the requirements of the policies.
var (
	ErrSecondFactor = problem.Public(problem.SecondFactorRequired, "a policy demands a recent second factor")
	ErrApprovals    = problem.Public(problem.ApprovalRequired, "a policy demands approval by others")
)

// Approvals stores the requests that wait for approval by others.
type Approvals interface {
	// Redeem uses up the approvals of a request. If the request lacks approvals, Redeem stores it for the approvers, and the error wraps
	// [ErrApprovals]. Redeem returns the notes with that error too.
	Redeem(ctx context.Context, request ApprovalRequest) (ApprovalNotes, error)
}

// ApprovalRequest is a request that the policies permit if others approve it.
type ApprovalRequest struct {
	Caller    Caller
	Operation *Operation
	Target    Target
	Message   any
	Demands   []policy.Demand
}

// ApprovalNotes connect the audit records about one request for approval.
type ApprovalNotes struct {
	Hash                  string // empty if the record is not about such a request
	Rejection, BreakGlass string // the reasons that the caller gave
}

// require adds requirements to a request, and returns an error if the request cannot meet them. It does not use up approvals yet,
// because another check may still refuse the request.
func (g *Grant) require(required policy.Requirements) error {
	if required.IsZero() || g.required.Includes(required) { // a stream need not meet the same requirements again
		return nil
	}
	if len(required.Approvals) > 0 && (g.operation.Approvals == nil || g.running) {
		return fmt.Errorf("%w without approvals, and the request cannot wait for them", ErrDenied)
	}
	if !required.SecondFactorMet(g.caller.signInFacts()) {
		return fmt.Errorf("%w: you have shown none in the last %s", ErrSecondFactor, required.SecondFactorWithin)
	}
	g.required = g.required.And(required)
	return nil
}

// redeemApprovals uses up the approvals that an authorized request needs, or stores the request for its approvers.
func (p *Pipeline) redeemApprovals(ctx context.Context, g *Grant) error {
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
	if err := p.syncCaches(ctx); err != nil { // another node may just have revoked an approver
		return err
	}
	notes, err := g.operation.Approvals.Redeem(ctx, ApprovalRequest{
		Caller: g.caller, Operation: g.operation, Target: g.target, Message: g.request.Message, Demands: g.required.Approvals,
	})
	g.target.Approval = &notes
	return err
}
