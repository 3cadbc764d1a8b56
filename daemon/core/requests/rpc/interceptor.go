package rpc

import (
	"context"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/keystore/kv"
)

// intercept is Connect's interceptor. It authorizes and records each request when the generated handler receives it, so before the
// method runs, and judges the method's writes again.
func (s *Server) intercept(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		call := callFromContext(ctx)
		info, _ := connect.CallInfoForServerContext(ctx) // Connect sets it for every handler
		if spec.StreamType != connect.StreamTypeUnary || info.Protocol != connect.ProtocolNameConnect {
			call.trailer = info.ResponseTrailer()
		}
		ofMethod := call.judgingWrites(ctx)
		if spec.StreamType == connect.StreamTypeUnary {
			unary := &authorizedUnary{ServerStream: stream, ctx: ctx, call: call, procedure: spec.Procedure}
			return unary.respond(next(ofMethod, spec, unary))
		}
		authorized := &authorizedStream{ServerStream: stream, ctx: ctx, call: call, procedure: spec.Procedure}
		if err := next(ofMethod, spec, authorized); err != nil {
			return s.toClientError(ctx, err)
		}
		return nil
	}
}

// judgingWrites returns the context for the code that serves a call. Each transaction with it judges the request again, and fails with a
// conflict if the change would now do more than was authorized: see [access.Grant.Rejudge]. The call need not be authorized yet.
func (c *callState) judgingWrites(ctx context.Context) context.Context {
	return kv.WithCheck(ctx, func(tx *kv.Tx) error {
		if c.grant == nil { // the handler writes before it has received its request
			return errMethodUnknown
		}
		return c.grant.Rejudge(context.WithoutCancel(ctx), tx) // a handler may finish its change after the caller has gone
	})
}

// authorizedUnary is a call with one request and one response. It holds the response back until the handler has returned.
type authorizedUnary struct {
	connect.ServerStream
	ctx        context.Context //nolint:containedctx // the context has the same lifetime as the call
	call       *callState
	procedure  string
	isReceived bool
	response   any
}

// Receive implements connect.ServerStream.
func (a *authorizedUnary) Receive(message any) error {
	if err := a.ServerStream.Receive(message); err != nil {
		return err
	}
	a.isReceived = true
	if err := a.call.server.beginUnary(a.ctx, a.procedure, message); err != nil {
		return err
	}
	return a.ctx.Err() // a caller that has given up must not cause a change
}

// Send implements connect.ServerStream.
func (a *authorizedUnary) Send(message any) error {
	a.response = message
	return nil
}

// respond sends the response, or returns the error for the caller. handlerErr is the result of the generated handler.
func (a *authorizedUnary) respond(handlerErr error) error {
	s := a.call.server
	if a.call.unread != nil && !a.isReceived {
		return s.toClientError(a.ctx, a.call.unread)
	}
	if handlerErr != nil && !a.isReceived {
		return handlerErr // Connect cannot read the request, and auditedResponse records the refusal
	}
	if err := s.endUnary(a.ctx, handlerErr); err != nil {
		return err
	}
	return a.ServerStream.Send(a.response)
}

// authorizedStream is a stream that ends when its caller loses the permission for it. If the caller can send several messages, each
// is treated as a separate request: authenticated, rate-limited and recorded.
type authorizedStream struct {
	connect.ServerStream
	ctx       context.Context //nolint:containedctx // the context has the same lifetime as the stream
	call      *callState
	procedure string
}

// Receive implements connect.ServerStream.
func (a *authorizedStream) Receive(message any) error {
	switch err := a.ServerStream.Receive(message); {
	case err == nil:
	case a.call.unread != nil:
		return a.call.unread
	case a.call.grant == nil:
		return reason.New(warderv1.Reason_REASON_INVALID_ARGUMENT, "the stream must begin with one complete request message")
	default:
		return err
	}
	if err := a.call.server.authorize(a.ctx, a.procedure, message); err != nil {
		return err
	}
	a.call.grant.Release() // a long stream must not occupy a concurrency slot
	return nil
}

// Send implements connect.ServerStream.
func (a *authorizedStream) Send(message any) error {
	if a.call.grant == nil {
		return errMethodUnknown
	}
	if err := a.call.grant.Reauthorize(a.ctx); err != nil {
		return err
	}
	return a.ServerStream.Send(message)
}
