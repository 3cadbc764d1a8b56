package rpc

import (
	"context"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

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
