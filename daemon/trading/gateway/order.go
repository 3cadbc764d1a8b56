package gateway

import (
	"context"
	"crypto/sha256"
	"errors"
	"net/netip"
	"os"
	"slices"
	"time"

	protocol "warder/api/gateway"
	"warder/api/verify"
	"warder/cluster"
	"warder/daemon/core/audit"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/brokerlogin"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/internal/connlimit"
)

// order is one request on the path. It need not trade: reads and cancellations take the same steps.
type order struct {
	*Path
	entry   *Entry
	request Request
	arrived time.Time
	window  time.Duration // of the request as the bot has sent it; see [broker.LeasedCall.Window]
	network netip.Prefix  // of the caller; zero for the node itself

	// What the request is. These fields are set when it is parsed.
	sender      identity.Principal
	caller      access.Caller     // zero unless the request has a lease
	certificate [sha256.Size]byte // the hash of the sender's
	credential  credential.Handle
	profile     *broker.Profile
	destination exchangekey.Destination // zero for the node's own requests
	unstoredKey *secretfield.Fields     // see Account.Key
	testsFor    identity.Principal      // the bot, if the request is its test order
	within      *access.Grant           // of the request for a test order
	unverified  *broker.Call            // as the bot has sent it; only for alerts
	call        broker.LeasedCall
	unchanged   *broker.Call  // call, before the limits have changed its orders
	botAhead    time.Duration // how far the clock that has accepted the bot's timestamp is ahead of the node's
	charge      rateLimitCharge
	noRoom      error // why the rate limit admits the request only as an exit
	needsQuorum bool  // the limits have admitted it as more than a read, a cancellation or an exit

	decision    access.Decision // zero until the policies have permitted the request
	reservation risk.Reservation
	batch       *batch    // nil unless the limits have decided about the parts of a batch one by one
	batchBegan  time.Time // set in the copies of the order that stand for these parts

	grant   *access.Grant   // nil until the request is allowed
	slot    *ratelimit.Pool // in which the request counts as in flight, or nil
	signed  broker.Signed
	signErr error
	session *brokerlogin.Session // nil unless the broker wants a login
	// settlement is what is known about the request at the broker. It is true at every moment, so also after a panic.
	settlement       risk.Settlement
	verdict          Verdict
	sentAt, answered time.Time
	isInDoubt        bool // it sells coins that the bot does not have for certain
}

func (e *Entry) newOrder(request Request) *order {
	o := &order{Path: e.path, entry: e, request: request, arrived: time.Now()}
	if request.Remote.IsValid() {
		o.network = connlimit.ClientSubnet(request.Remote.Addr())
	}
	return o
}

// slowReservation is the time after which a reservation has probably waited. The caller may have lost its rights meanwhile.
const slowReservation = 10 * time.Millisecond

// run takes the request through all steps of the path. It alone reserves and settles.
func (o *order) run(ctx context.Context, evidence access.Evidence) Result {
	ctx = cluster.UsingNow(ctx)
	decision, err := o.cfg.Access.Decide(ctx, &o.entry.operation, &access.Request{ID: o.request.ID, Remote: o.request.Remote, Evidence: evidence, Message: o, Within: o.within})
	if err != nil {
		return o.refused(err)
	}
	if err := o.findSession(ctx); err != nil { // before the limits, so that a halt also stops an order that has waited for a token
		return o.refused(decision.Refuse(ctx, "", err))
	}
	if o.call.IsTokenRequest() {
		return o.answerTokenRequest(ctx, decision)
	}
	if o.entry != o.own && o.cfg.NoteBot != nil {
		o.cfg.NoteBot(o.credential)
	}
	if err := o.checkLeader(ctx, o.call); err != nil {
		return o.refused(decision.Refuse(ctx, "", err))
	}
	if err := o.checkRateLimit(); err != nil {
		return o.refused(decision.Refuse(ctx, "", err))
	}

	o.decision, o.window, o.unchanged = decision, o.call.Window(), o.call.Call
	defer o.settle()
	err = o.admit(ctx, decision.Caller())
	limits := risk.Summarize(o.reservation, err)
	if err != nil {
		return o.refusedByLimits(decision.Refuse(ctx, limits, err))
	}
	defer o.releaseSlot()
	o.noteAdmitted(decision)
	if time.Since(o.arrived) > slowReservation {
		err = decision.Recheck(ctx)
	}
	_, hasNonce := o.call.Nonce()
	if err == nil && !hasNonce { // a request that waits for its turn is not in flight
		err = o.acquireSlot()
	}
	if err != nil {
		return o.refused(decision.Refuse(ctx, "", err))
	}

	grant, err := o.audit(ctx, decision, limits, !hasNonce)
	if err != nil {
		return o.refused(err)
	}
	o.grant = grant
	var result Result
	if hasNonce {
		result = o.sendInTurn(ctx, o.nonceUser(grant.Caller()), func() error {
			if err := grant.Reauthorize(ctx); err != nil {
				return err
			}
			return o.recheckHalts(ctx)
		})
	} else {
		result = o.send(ctx)
	}
	o.recordOutcome(ctx, grant, &result)
	o.concludeBatch(ctx, &result)
	return result
}

// isEntry reports whether the request places orders, and none of them is an exit. Without limits, any spot sale may be one.
func (o *order) isEntry() bool {
	return o.needsQuorum && o.call.Effect() == trade.Increases && !o.batch.hasExit() &&
		!slices.ContainsFunc(o.call.Orders(), func(f trade.OrderFacts) bool { return f.Kind == trade.Spot && f.Side == "sell" })
}

func (o *order) nonceUser(caller access.Caller) nonceUser {
	if o.entry == o.own { // the node's nonces are the time, so several of its requests can have the same one
		return nonceUser{principal: caller.Principal}
	}
	return nonceUser{caller.Principal, caller.Scope.ID()}
}

// audit records that the request is allowed. With andSign, it also signs the request. A slow signature is computed while the disk
// syncs the record. A signature has no effect until it is sent.
func (o *order) audit(ctx context.Context, decision access.Decision, limits string, andSign bool) (*access.Grant, error) {
	if andSign && o.cfg.Access.Audit.Mode() == audit.Durable && !o.cfg.Credentials.SignsQuickly(o.credential) {
		wait := inBackground(func() { o.sign(ctx, o.call) })
		defer wait()
		return decision.Grant(ctx, limits)
	}
	grant, err := decision.Grant(ctx, limits)
	if err == nil && andSign {
		o.sign(ctx, o.call)
	}
	return grant, err
}

// inBackground calls run in a goroutine; wait blocks until run returns. If run panics, wait does too, so that the node answers the
// request as after any other panic.
func inBackground(run func()) (wait func()) {
	ended := make(chan any, 1)
	go func() {
		defer func() { ended <- recover() }()
		run()
	}()
	return func() {
		if cause := <-ended; cause != nil {
			panic(cause)
		}
	}
}

// sign signs the request with the credential instead of the lease.
func (o *order) sign(ctx context.Context, call broker.LeasedCall) {
	signAt := func(now time.Time) (err error) {
		switch {
		case o.hasLogin():
			o.signed, err = o.signWithLogin(ctx, call, now)
		case o.unstoredKey != nil:
			o.signed, err = call.Resign(o.unstoredKey, now)
		default:
			o.signed, err = o.cfg.Credentials.Resign(ctx, o.credential, call, now)
		}
		return err
	}
	o.signErr = o.withEitherClock(o.hosts(), signAt)
	// A broker that has seen a nonce from the future accepts only higher ones.
	if nonce, hasNonce := call.Nonce(); hasNonce && !call.HasUnorderedNonce() && errors.Is(o.signErr, broker.ErrClock) {
		o.signErr = signAt(time.UnixMilli(int64(nonce))) //nolint:gosec // the node has written it
	}
}

// sendInTurn waits until the broker has answered the credential's earlier requests. Then it signs and sends the request with the next nonce,
// unless recheck refuses it: trading may have been halted meanwhile.
func (o *order) sendInTurn(ctx context.Context, by nonceUser, recheck func() error) Result {
	if o.call.HasUnorderedNonce() {
		return o.sendUnordered(ctx, by, recheck)
	}
	call, turn, err := o.nonces.waitForTurn(ctx, o.credential, by, o.charge.priority, o.call, o.nonceTime)
	if err != nil {
		return o.refused(err)
	}
	defer func() { turn.end(o.settlement.IsSent) }()
	if o.isEntry() && turn.isOvertaken(call) {
		return o.refused(errOvertaken)
	}
	if err := o.signInTurn(ctx, call, recheck); err != nil {
		return o.refused(err)
	}
	if by == (nonceUser{}) && call.OnlyReads() {
		defer turn.yieldIfSlow()()
	}
	return o.send(ctx)
}

// signInTurn signs a request that has waited for its nonce, unless recheck refuses it. recheck can also take parts out of a batch.
func (o *order) signInTurn(ctx context.Context, withNonce broker.LeasedCall, recheck func() error) (err error) {
	before := o.call
	if err := recheck(); err != nil {
		return err
	}
	if err := o.checkLeader(ctx, withNonce); err != nil {
		return err
	}
	if err := o.acquireSlot(); err != nil {
		return err
	}
	if nonce, _ := withNonce.Nonce(); o.call != before {
		withNonce, err = o.call.WithNonce(nonce)
	}
	if err == nil {
		o.sign(ctx, withNonce)
	}
	return err
}

// send sends the signed request once, and notes what became of it.
func (o *order) send(ctx context.Context) Result {
	if o.signErr != nil {
		return o.refused(o.signErr)
	}
	if err := o.checkSessionKey(); err != nil { // the limits may just have learned the account of a new key
		return o.refused(err)
	}
	if m, checks := o.request.Message.(EntryChecker); checks && o.isEntry() {
		if err := m.CheckEntry(); err != nil {
			return o.refused(err)
		}
	}
	budgets, now := o.cfg.Brokers.budgets, o.cfg.Clock()
	if err := budgets.spend(&o.charge, time.Now()); err != nil { // only now, so that refused requests cost nothing
		return o.refused(err)
	}
	o.settlement.IsSent, o.sentAt = true, time.Now()
	transport := o.entry.Transport
	if o.request.Message != nil {
		transport = o.request.Message
	}
	if m, notes := transport.(PartsNoter); notes && o.batch.hasRefusal() {
		m.NoteRefusedParts(o.refusedParts())
	}
	response, err := transport.Send(ctx, &o.signed, o.network)
	o.answered = time.Now()
	if err != nil {
		o.settlement.IsSent = !errors.Is(err, ErrNotSent)
		o.settlement.IsCutShort = isCutShort(err, o.answered.Sub(o.sentAt))
		return o.unanswered(err)
	}
	budgets.update(&o.charge, response, o.answered, o.cfg.Clock())
	redact(&o.signed, &response)
	o.noteRejectedToken(ctx, &response)
	o.readAnswer(ctx, &response, now)
	o.verdict = o.judge(&response)
	o.noteRejectedKey(&response)
	o.noteEnvironment(&response)
	return Result{Outcome: protocol.Answered, Reason: "unspecified", Response: response}
}

// fairWait is a time within which a working broker answers.
const fairWait = 10 * time.Second

// isCutShort reports whether the node itself has given up on an answer that the broker may have sent in good time. A bot can cause that: it
// can use up the request's time with a slow body, or the memory for responses with other requests.
func isCutShort(err error, waited time.Duration) bool {
	isTimeout := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
	return isTimeout && waited < fairWait || errors.Is(err, context.Canceled) || errors.Is(err, ErrCutShort) ||
		errors.Is(err, ratelimit.ErrOverloaded) || errors.Is(err, errTooLarge) || errors.Is(err, errCompressed)
}

// recordOutcome adds the result to the audit log, except for a read that has reached the transport. If that fails, the bot must still get the
// broker's response.
func (o *order) recordOutcome(ctx context.Context, grant *access.Grant, result *Result) {
	status := result.Status
	var atNode, atBroker time.Duration
	if !o.sentAt.IsZero() {
		if o.call.Class() == broker.ClassRead {
			return
		}
		atNode, atBroker = o.sentAt.Sub(o.arrived), o.answered.Sub(o.sentAt)
	}
	if result.Outcome != protocol.Answered && o.entry.FailureStatus != nil {
		status = o.entry.FailureStatus(&o.request, *result)
	}
	outcome := map[string]any{
		"outcome": string(result.Outcome), "status": int64(status), "order_id": o.settlement.OrderID, verify.NoteResult: string(o.verdict),
		"node_us": atNode.Microseconds(), "broker_us": atBroker.Microseconds(),
	}
	if err := grant.RecordOutcome(ctx, outcome); err != nil {
		o.cfg.Logger.Error("cannot write the outcome of an exchange request to the audit log", "request", o.request.ID, "error", err)
	}
}

// acquireSlot counts the request as in flight, until releaseSlot.
func (o *order) acquireSlot() error {
	pool := o.inFlight
	if o.call.Effect() == trade.Stops {
		pool = o.stopsInFlight
	}
	if err := pool.Acquire(o.network, 1); err != nil {
		return err
	}
	o.slot = pool
	return nil
}

func (o *order) releaseSlot() {
	if o.slot != nil {
		o.slot.Release(o.network, 1)
	}
}
