package gateway

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/market"
	"warder/internal/wait"
)

// Sender sends a request that the node has built itself, and returns the broker's response. It is safe for concurrent use.
type Sender = func(context.Context, broker.LeasedCall) (status int, body []byte, err error)

// Account is the account at a broker that the node's own requests go to.
type Account struct {
	Credential credential.Handle
	Profile    *broker.Profile
	// Key, if set, signs the requests instead of the stored credential, which need not exist.
	Key *secretfield.Fields
}

// maxReadingWait is how long a request of a reading waits for room in the broker's rate limit. Orders wait for the reading.
// Kraken makes room for one request a second, and a sale can need several lookups.
const maxReadingWait = 6 * time.Second

// Reader returns a sender with the node's own authority. It sends only requests that change nothing. No policy decides about them, and the
// audit log does not record them.
func (p *Path) Reader(account Account) Sender {
	return p.repeatingAfterCorrection(account.Profile, func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		if !call.OnlyReads() {
			return 0, nil, fmt.Errorf("%s %s does more than read, so the node needs a caller's authority for it", call.Method(), call.Path())
		}
		return p.sendAsNode(ctx, account, call, readingPriority)
	})
}

// sendAsNode sends a request without a policy decision and without an audit record.
func (p *Path) sendAsNode(ctx context.Context, account Account, call broker.LeasedCall, priority priority) (int, []byte, error) {
	o := p.newOwnOrder(&access.Request{}, account, call, priority)
	o.charge.isForExit = market.IsForExit(ctx)
	defer o.releaseSlot()
	if err := o.waitForRateLimit(ctx, maxReadingWait); err != nil {
		return 0, nil, err
	}
	checkNode := func() error { return p.checkServes(ctx, account.Credential, identity.Principal{}) }
	if _, hasNonce := call.Nonce(); hasNonce {
		return o.ownResponse(o.sendInTurn(ctx, nonceUser{}, checkNode))
	}
	if err := errors.Join(checkNode(), o.acquireSlot()); err != nil {
		return 0, nil, err
	}
	o.sign(ctx, call)
	return o.ownResponse(o.send(ctx))
}

// maxHaltWait is how long a request of a halt waits for room in the broker's rate limit, unless the caller's deadline is earlier.
const maxHaltWait = 5 * time.Minute

// Canceller returns a sender with a caller's authority, for the requests that list and cancel orders after a halt. Each request is authorized
// and audited as if the caller had sent it with a lease. The requests may use all of a rate limit, and wait if nothing is left.
func (p *Path) Canceller(by *access.Request, account Account) Sender {
	return p.repeatingAfterCorrection(account.Profile, func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		o := p.newOwnOrder(by, account, call, haltPriority)
		if o.checkLeader(ctx, call) != nil {
			return 0, nil, errors.New("only the cluster's leader sends requests to this exchange; repeat the command on that node")
		}
		if err := o.waitForRateLimit(ctx, maxHaltWait); err != nil {
			return 0, nil, err
		}
		return o.ownResponse(o.run(ctx, by.Evidence))
	})
}

func (p *Path) newOwnOrder(by *access.Request, account Account, call broker.LeasedCall, priority priority) *order {
	o := p.own.newOrder(Request{ID: rand.Text(), Remote: by.Remote, Connection: by.Evidence})
	o.credential, o.profile, o.unstoredKey, o.call = account.Credential, account.Profile, account.Key, call
	o.charge = p.cfg.Brokers.budgets.chargeFor(o.credential, call.Call)
	o.charge.priority = priority
	return o
}

// resolveOwnRequest returns the authorization target of a request that the node has built itself.
func resolveOwnRequest(_ context.Context, _ access.Caller, message any) (access.Target, error) {
	o := message.(*order)
	target := access.Target{
		Resource: o.credential.Resource(),
		Upstream: access.Upstream{Method: o.call.Method(), Path: access.PathForAudit("https://" + o.call.Host() + o.call.Path())},
	}
	addFacts(&target, o.call.Call)
	return target, nil
}

// waitForRateLimit waits until the broker's rate limit has room for the request, and counts it. It returns an error at once if that takes
// too long, or if this node may not send the request.
func (o *order) waitForRateLimit(ctx context.Context, longest time.Duration) error {
	if err := o.checkLeader(ctx, o.call); err != nil {
		return err
	}
	end := time.Now().Add(longest)
	if deadline, isLimited := ctx.Deadline(); isLimited && deadline.Before(end) {
		end = deadline
	}
	for {
		err := o.cfg.Brokers.budgets.spend(&o.charge, time.Now())
		pause, _ := ratelimit.RetryAfter(err)
		if err == nil || time.Until(end) < pause || wait.Sleep(ctx, pause) != nil {
			o.arrived = time.Now()
			return err
		}
	}
}

// ownResponse converts a result to the results of a [Sender].
func (o *order) ownResponse(result Result) (status int, body []byte, err error) {
	defer result.Release()
	if result.Outcome == protocol.Answered {
		return result.Status, result.Body, nil
	}
	if result.Err == nil {
		return 0, nil, errors.New(result.Message)
	}
	o.cfg.Logger.Warn("cannot send the node's own request to an exchange", "request", o.request.ID, "credential", o.credential, "error", result.Err)
	_, message := o.cfg.Explain(result.Err)
	if o.unstoredKey != nil && errors.Is(result.Err, brokerlogin.ErrRefused) {
		return 0, nil, fmt.Errorf("%w: %s", accountspec.ErrKeyRejected, message)
	}
	return 0, nil, errors.New(message)
}
