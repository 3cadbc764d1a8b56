package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

// The delay between two checks of a pending request grows, because each check leaves an audit record.
const (
	firstApprovalDelay = 100 * time.Millisecond
	maxApprovalDelay   = 5 * time.Second
)

// awaitApproval returns err unchanged unless err says that a request needs approvals. In that case, it polls the request's state, and
// returns nil once the request is approved. See [Config].WaitForApproval.
func (c *Client) awaitApproval(ctx context.Context, err error) error {
	refusal, ok := errors.AsType[*Error](err)
	if !ok || refusal.Approval == "" {
		return err
	}
	ctx = WithoutToken(withoutCallInfo{ctx}) // the checks must not use up a token
	backoff := wait.Backoff{First: firstApprovalDelay, Max: maxApprovalDelay}
	for delay := backoff.First; wait.Sleep(ctx, delay) == nil; delay = backoff.Next(delay) {
		reply, err := c.Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: refusal.Approval})
		if failure, ok := errors.AsType[*Error](err); ok && failure.retryRule() != reason.Never {
			continue // the request survives an outage of the cluster
		}
		if err != nil {
			return fmt.Errorf("wait for the approval of request %s: %w", refusal.Approval, err)
		}
		c.config.WaitForApproval(reply.GetApproval())
		if state := reply.GetApproval().GetState(); state == warderv1.ApprovalState_APPROVAL_STATE_APPROVED {
			return nil
		} else if state != warderv1.ApprovalState_APPROVAL_STATE_PENDING {
			refusal.Message, refusal.Hint = "request "+refusal.Approval+" can no longer be approved", "send the request again to ask for new approvals"
			break
		}
	}
	return refusal
}

// callWithApproval repeats a call after it has got the approvals that it needs.
func (c *Client) callWithApproval(ctx context.Context, u *unaryCall) error {
	for {
		err := c.callWithSecondFactor(ctx, u)
		if err == nil || c.config.WaitForApproval == nil {
			return err
		}
		if err := c.awaitApproval(ctx, err); err != nil {
			return err
		}
	}
}

// streamWithApproval is callWithApproval for streams.
func (c *Client) streamWithApproval(next connect.ClientFunc) connect.ClientFunc {
	if c.config.WaitForApproval == nil {
		return next
	}
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		open := func() (connect.ClientStream, error) { return next(ctx, spec) }
		return newRepeatingStream(open, func(err error) error { return c.awaitApproval(ctx, err) })
	}
}
