package gateway

import (
	"context"

	"warder/api/verify"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/risk"
)

// passGate is the [risk.Request.Gate] of the order.
func (o *order) passGate(ctx context.Context, r *risk.Request, limits []*risk.Limit, facts []trade.OrderFacts) (giveBack func(isSent bool), err error) {
	if !entries.Applies(limits) {
		return nil, nil
	}
	pass, err := o.cfg.Entries.Admit(ctx, r, limits, facts)
	if err != nil {
		return nil, err
	}
	noteApproval(o.decision, pass.Approval)
	return pass.GiveBack, nil
}

// reserve asks the trading limits. If only a person's approval is missing in the end, it asks for that.
func (o *order) reserve(ctx context.Context, caller access.Caller) (risk.Reservation, error) {
	reservation, err := o.reserveAnyForm(ctx, caller)
	if err != nil {
		var hash string
		hash, err = o.cfg.Entries.Ask(ctx, err)
		noteApproval(o.decision, hash)
	}
	return reservation, err
}

// noteApproval connects the order's audit record with those of its approval.
func noteApproval(decision access.Decision, hash string) {
	if hash != "" {
		decision.Note(verify.NoteApproval, hash)
	}
}
