package gateway

import (
	"context"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
)

// Tester sends the test order of a bot, and what follows it.
type Tester struct {
	account ClosingAccount
	caller  *access.Request
	grant   *access.Grant
	bot     identity.Principal
}

// Tester returns a tester that acts for a caller. The factor and the approvals of the caller's grant count for the order. node records the
// requests after the order.
func (p *Path) Tester(caller *access.Request, grant *access.Grant, of Account, bot identity.Principal, node Closer) *Tester {
	return &Tester{ClosingAccount{path: p, target: of, by: node}, caller, grant, bot}
}

// Place sends the order once. It is authorized and audited as if the caller had sent it with a lease, and halts stop it. No limit counts it.
func (t *Tester) Place(ctx context.Context, call broker.LeasedCall) (_ risk.Settlement, status int, body []byte, err error) {
	o := t.account.path.newOwnOrder(t.caller, t.account.target, call, orderPriority)
	o.testsFor, o.within = t.bot, t.grant
	if err := o.waitForRateLimit(ctx, 0); err != nil {
		return risk.Settlement{}, 0, nil, err
	}
	result := o.run(ctx, t.caller.Evidence)
	if o.settlement.IsSent && !o.settlement.Rejected {
		o.sender = t.account.by.Principal
		o.observe(&result) // or the order would look like a stranger's
	}
	status, body, err = o.ownResponse(result)
	return o.settlement, status, body, err
}

// ReadOrCancel is a [Sender] for the requests that take the order back. As in closing, neither policies nor halts decide about them.
func (t *Tester) ReadOrCancel(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
	if !call.OnlyReads() { // a reading may have counted the order against the bot's limit
		defer t.account.path.cfg.Risk.Accounts.Ledger().NoteChange(t.account.target.Credential)
	}
	return t.account.readOrCancel(ctx, call)
}
