package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	protocol "warder/api/gateway"
	"warder/api/verify"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
)

// Closer is an operator who may close positions, or the node on behalf of a loss limit.
type Closer struct {
	Principal identity.Principal
	// Record writes the audit record of a request to the broker, or of its outcome.
	Record func(context.Context, access.Target) error
}

// ClosingAccount is an account whose positions are being closed. Neither policies nor halts nor limits decide about its requests.
// They may use all of a rate limit, and each that changes something is in the audit log before it is sent.
type ClosingAccount struct {
	account.ClosingClient
	path   *Path
	target Account
	by     Closer

	heldFor atomic.Int64
}

// HeldFor returns how long the last request that a rate limit has held back would have had to wait, or 0.
func (a *ClosingAccount) HeldFor() time.Duration { return time.Duration(a.heldFor.Load()) }

// ClosingAccount returns the account of a credential. It reads the account's modes at most once, within ctx.
func (p *Path) ClosingAccount(ctx context.Context, of credential.Handle, by Closer) (*ClosingAccount, error) {
	d, err := p.cfg.Credentials.Destination(ctx, of)
	if err != nil {
		return nil, err
	}
	a := &ClosingAccount{path: p, target: Account{Credential: of, Profile: d.Profile}, by: by}
	client := account.Client{Profile: d.Profile, Send: a.readOrCancel, Clock: p.cfg.Clock, Symbols: p.symbolLookup}
	client.Environment = p.environmentOf(ctx, of, d, client, true)
	client.Clock = p.clockAt(hostsIn(d.Profile, client.Environment))
	a.ClosingClient = p.cfg.Risk.Accounts.Reader(of).Attach(ctx, client, 0).ForClosing(ctx, p.SendPublic)
	return a, nil
}

// SendPublic sends a request without a signature, such as one for lot sizes.
func (p *Path) SendPublic(ctx context.Context, r wire.Request) (status int, body []byte, err error) {
	response, err := p.cfg.Brokers.sendPublic(ctx, r)
	if err != nil { // only the log has the cause, which can contain addresses in the node's network
		p.cfg.Logger.WarnContext(ctx, "cannot read an exchange's lot sizes", "host", hostOf(r.URL), "error", err)
		return 0, nil, errors.New("the exchange has not answered")
	}
	return response.Status, response.Body, nil
}

func (a *ClosingAccount) readOrCancel(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
	if !call.OnlyReads() && call.Class() != broker.ClassCancel && call.Effect() != trade.Stops {
		return 0, nil, fmt.Errorf("%s %s neither reads nor cancels", call.Method(), call.Path())
	}
	o, result := a.send(ctx, call)
	if cancelled := o.settlement.Cancelled; cancelled != nil {
		a.path.cfg.Risk.Accounts.Ledger().NoteStates(o.credential, *cancelled)
	}
	if stated := o.settlement.Stated; len(stated) > 0 {
		a.path.cfg.Risk.Accounts.Ledger().NoteStates(o.credential, stated...)
	}
	return o.ownResponse(result)
}

// Place sends an order of [account.ClosingClient] once. The error has the broker's answer, unless the broker has accepted the order.
func (a *ClosingAccount) Place(ctx context.Context, call broker.LeasedCall) (risk.Settlement, error) {
	o, result := a.send(ctx, call)
	o.sender = a.by.Principal
	o.observe(&result) // or the order would look like a stranger's
	status, body, err := o.ownResponse(result)
	if err == nil && (o.settlement.Rejected || o.settlement.OrderID == "" && !call.Succeeded(status, body)) {
		err = fmt.Errorf("the exchange has answered with the status %d: %s", status, account.Excerpt(body))
	}
	return o.settlement, err
}

func (a *ClosingAccount) send(ctx context.Context, call broker.LeasedCall) (*order, Result) {
	o := a.path.newOwnOrder(&access.Request{}, a.target, call, haltPriority)
	defer o.releaseSlot()
	if err := o.waitForRateLimit(ctx, maxHaltWait); err != nil {
		if wait, isHeldBack := ratelimit.RetryAfter(err); isHeldBack {
			a.heldFor.Store(int64(wait))
		}
		return o, o.refused(err)
	}
	if call.OnlyReads() {
		return o, o.sendForClosing(ctx)
	}
	step, _ := resolveOwnRequest(ctx, access.Caller{}, o) // it never fails
	if err := a.by.Record(ctx, step); err != nil {
		return o, o.refused(err)
	}
	result := o.sendForClosing(ctx)
	request := step.Context // all steps have one request ID, so the outcome repeats what it is about
	step.Context = map[string]any{"outcome": string(result.Outcome), "status": int64(result.Status)}
	maps.Copy(step.Context, request)
	if o.verdict != "" {
		step.Context[verify.NoteResult] = string(o.verdict)
	}
	if result.Outcome == protocol.Answered && wire.IsSafeIdentifier(o.settlement.OrderID) {
		step.Context["order_id"] = access.EscapeNonASCII(o.settlement.OrderID)
	}
	if err := a.by.Record(ctx, step); err != nil {
		o.cfg.Logger.Error("cannot write the outcome of an exchange request to the audit log", "request", o.request.ID, "error", err)
	}
	return o, result
}

// maxClosingRequest is how long the node waits for the answer to one request. It leaves time to put a stop back.
const maxClosingRequest = 10 * time.Second

func (o *order) sendForClosing(ctx context.Context) Result {
	ctx, cancel := context.WithTimeout(ctx, maxClosingRequest)
	defer cancel()
	checkNode := func() error { return o.checkServes(ctx, o.credential, identity.Principal{}) }
	if _, hasNonce := o.call.Nonce(); hasNonce {
		return o.sendInTurn(ctx, nonceUser{}, checkNode)
	}
	if err := errors.Join(checkNode(), o.acquireSlot()); err != nil {
		return o.refused(err)
	}
	o.sign(ctx, o.call)
	return o.send(ctx)
}
