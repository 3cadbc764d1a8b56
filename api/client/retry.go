package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/wait"
)

// callWithRetries chooses an endpoint for a call, and repeats the call if it fails.
func (c *Client) callWithRetries(ctx context.Context, u *unaryCall) error {
	requested, err := c.requestedEndpoint(ctx)
	if err != nil {
		return err
	}
	if _, err := proto.Marshal(u.request.(proto.Message)); err != nil { // no other endpoint and no delay would help
		return fmt.Errorf("the request was not sent: %w", err)
	}
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.config.Timeout)
		defer cancel()
	}
	attempts := &call{client: c, requested: requested, unary: u}
	return attempts.run(ctx)
}

// call is the state of one RPC across all its attempts.
type call struct {
	client    *Client
	requested int        // index of the requested endpoint, or anyEndpoint
	unary     *unaryCall // nil for a stream
	attempts  int
	refused   int // number of nodes in a row for which waiting would not help

	hasReconnected bool
}

// run repeats the call until it succeeds, or until no node can answer it. Whatever is wrong with one node, the next attempt goes to the
// next node, and so do later calls.
func (c *call) run(ctx context.Context) error {
	at := c.client.firstEndpoint(c.requested)
	var failed failures
	for {
		failure := c.attempt(ctx, c.client.endpoints[at])
		if failure != nil && c.mayLeaveEndpoints() {
			failure = c.attemptAtLeader(ctx, c.client.endpoints[at], failure)
		}
		if failure == nil {
			c.preferEndpoint(at)
			return nil
		}
		isOnlyLate := ctx.Err() != nil && !failure.sent // the error only says that the deadline has passed
		if len(failed) == 0 || !isOnlyLate {
			failed.add(failure)
		}
		if !failure.isFinal() {
			at = c.nextEndpoint(at)
		}
		c.preferEndpoint(at)
		delay, again := c.shouldRetry(failure)
		if longest, isPatient := ctx.Value(patienceKey{}).(time.Duration); isPatient {
			delay = c.patientBackoff(failure, longest)
		}
		if !again || ctx.Err() != nil || wait.Sleep(ctx, delay) != nil {
			return c.giveUp(failed)
		}
	}
}

// mayLeaveEndpoints reports whether the call may go to a leader that the configuration does not list. That is the last resort.
func (c *call) mayLeaveEndpoints() bool {
	return c.requested == anyEndpoint && c.attempts >= len(c.client.endpoints) && c.hasAttemptsLeft()
}

func (c *call) hasAttemptsLeft() bool {
	limit := c.client.config.Retry.Attempts
	return limit <= 0 || c.attempts < limit
}

// giveUp returns the error of the call.
func (c *call) giveUp(failed failures) *Error {
	failure := failed.summary()
	failure.Attempts = c.attempts
	if failure.retryRule() == reason.IfIdempotent && failure.sent && !c.idempotent() {
		return failure.markOutcomeUnknown()
	}
	return failure
}

// exchangeWait is a node's default time for a request. The RPCs in waitsForExchange can need it, because they read an account.
const exchangeWait = 30 * time.Second

var waitsForExchange = []string{
	warderv1connect.BotServicePlanBotProcedure, warderv1connect.BotCheckServiceCheckBotProcedure,
	warderv1connect.RiskServiceGetAccountProcedure, warderv1connect.RiskServiceAssignCoinsProcedure,
	warderv1connect.RiskServiceAssignOrdersProcedure,
}

// attempt sends the request to one endpoint. AttemptTimeout applies only to idempotent requests: if any other request were
// interrupted, its outcome would be unknown.
func (c *call) attempt(ctx context.Context, at *endpoint) *Error {
	c.attempts++
	if c.idempotent() {
		var cancel context.CancelFunc
		timeout := c.client.config.AttemptTimeout
		if poll := c.unary.poll; poll != nil {
			timeout += poll.prepare()
		} else if slices.Contains(waitsForExchange, c.unary.spec.Procedure) {
			timeout = max(timeout, min(timeout+exchangeWait, c.shareOfTime(ctx)))
		}
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	a, err := c.send(ctx, at)
	if err == nil {
		info, _ := connect.CallInfoForClientContext(ctx) // Connect has added it for the generated client
		c.client.reportLoosening(info.ResponseHeader())
		if poll := c.unary.poll; poll != nil {
			poll.answered(info.ResponseHeader())
		}
		return nil
	}
	failure := newError(err, c.unary.spec.Procedure, a)
	if failure.Reason == warderv1.Reason_REASON_TOKEN_NOT_BOUND {
		c.client.transport.reconnect() // new connections all present the renewed certificate
	}
	if renewed, ok := a.replaceOutdatedToken(ctx, failure); ok {
		return c.attempt(renewed, at)
	}
	// A node closes a connection when its certificate ends. A new connection presents the renewed certificate.
	if failure.Reason == warderv1.Reason_REASON_CERTIFICATE_EXPIRED && a.isReused.Load() && !c.hasReconnected {
		c.hasReconnected = true
		c.client.transport.reconnect()
		return c.attempt(ctx, at)
	}
	return failure
}

// send sends the request once.
func (c *call) send(ctx context.Context, at *endpoint) (*attempt, error) {
	routed, a := withAttempt(ctx, at)
	if c.client.transport.reserveReadConnection(c.unary.spec.Procedure, at) {
		a.isOverHTTP1 = true
		defer c.client.transport.releaseReadConnection()
	}
	return a, c.client.once.CallUnary(routed, c.unary.spec, c.unary.request, c.unary.response)
}

// shareOfTime returns how much of the call's remaining time an attempt may take. It leaves half while an endpoint has not been tried.
func (c *call) shareOfTime(ctx context.Context) time.Duration {
	deadline, _ := ctx.Deadline() // each call has one
	if c.attempts < c.countUsableEndpoints() {
		return time.Until(deadline) / 2
	}
	return time.Until(deadline)
}

func (c *call) idempotent() bool {
	return c.unary.spec.IdempotencyLevel != connect.IdempotencyUnknown
}

// firstEndpoint returns the requested endpoint, or else the one that last answered.
func (c *Client) firstEndpoint(requested int) int {
	if requested != anyEndpoint {
		return requested
	}
	return int(c.preferred.Load()) % len(c.endpoints)
}

// preferEndpoint makes later calls start with this endpoint.
func (c *call) preferEndpoint(at int) {
	if c.requested == anyEndpoint {
		c.client.prefer(at)
	}
}

// prefer makes later calls start with this endpoint. The index after the last one means the first.
func (c *Client) prefer(at int) {
	if at %= len(c.endpoints); int(c.preferred.Load()) != at {
		c.preferred.Store(uint32(at)) //nolint:gosec // at most 64 endpoints
	}
}

// inOrder returns each endpoint once with its index, beginning with the one that last answered.
func (c *Client) inOrder() iter.Seq2[int, *endpoint] {
	return func(yield func(int, *endpoint) bool) {
		first := c.firstEndpoint(anyEndpoint)
		for i := range c.endpoints {
			at := (first + i) % len(c.endpoints)
			if !yield(at, c.endpoints[at]) {
				return
			}
		}
	}
}

// nextEndpoint returns the endpoint after at, unless the call is for a single endpoint.
func (c *call) nextEndpoint(at int) int {
	if c.requested != anyEndpoint {
		return at
	}
	return (at + 1) % len(c.client.endpoints)
}

// countUsableEndpoints returns the number of endpoints that the call may use.
func (c *call) countUsableEndpoints() int {
	if c.requested != anyEndpoint {
		return 1
	}
	return len(c.client.endpoints)
}

// shouldRetry reports whether to try again, and after what delay.
func (c *call) shouldRetry(failure *Error) (delay time.Duration, again bool) {
	if !c.hasAttemptsLeft() {
		return 0, false
	}
	rule := failure.retryRule()
	switch rule {
	case reason.Never:
		return 0, false
	case reason.Elsewhere:
		c.refused++
		return c.backoff(failure), c.refused < c.countUsableEndpoints()
	}
	c.refused = 0 // this node may answer later, however often the others refuse
	return c.backoff(failure), rule == reason.Later || c.idempotent()
}

// backoff returns the delay before the next attempt. If the server names a delay, backoff returns that. It returns 0 until
// every endpoint was tried once. From then on, the delay doubles with every round, with jitter.
func (c *call) backoff(failure *Error) time.Duration {
	endpoints := c.countUsableEndpoints()
	switch {
	case failure.RetryAfter > 0:
		return failure.RetryAfter
	case c.attempts < endpoints:
		return 0
	}
	settings := c.client.config.Retry
	round := (c.attempts - endpoints) / endpoints
	longest := wait.Backoff{First: settings.Base, Max: settings.Max}.Delay(round)
	return longest/2 + rand.N(longest/2+1) //nolint:gosec // jitter, not a secret
}

// patienceKey is the key of the longest delay for a call that thousands of programs make at once. With the usual delays, their
// handshakes would keep an overloaded node from recovering. It is in the context, because it must also reach the calls that
// [Config].Token makes.
type patienceKey struct{}

func (c *call) patientBackoff(failure *Error, longest time.Duration) time.Duration {
	switch {
	case failure.RetryAfter > 0 && failure.RetryAfter <= longest:
		return failure.RetryAfter
	case failure.RetryAfter > 0, errors.Is(failure, context.DeadlineExceeded), failure.Reason == warderv1.Reason_REASON_DEADLINE_EXCEEDED:
		return jitter(longest)
	}
	return jitter(wait.Backoff{First: 500 * time.Millisecond, Max: longest}.Delay(min(c.attempts, 8)))
}
