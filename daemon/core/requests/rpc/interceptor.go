package rpc

import (
	"context"

	"connectrpc.com/connect"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// interceptor authorizes every request before its Connect handler runs.
type interceptor struct{ server *Server }

func (i interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		return serveUnary(ctx, i.server, request.Spec().Procedure, request.Header(), request.Any(), func() (connect.AnyResponse, error) {
			return next(ctx, request)
		})
	}
}

func (i interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler authorizes and records a stream's first message before the handler gets it. If the caller can send
// several messages, each is treated as a separate request: authenticated, rate-limited and recorded.
func (i interceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		if err := next(ctx, &authorizedStream{StreamingHandlerConn: conn, ctx: ctx, server: i.server, call: callFromContext(ctx)}); err != nil {
			return i.server.toClientError(ctx, err)
		}
		return nil
	}
}

// authorizedStream is a stream that ends when its caller loses the permission for it.
type authorizedStream struct {
	connect.StreamingHandlerConn
	ctx    context.Context //nolint:containedctx // the context has the same lifetime as the stream
	server *Server
	call   *callState
}

// Receive implements connect.StreamingHandlerConn.
func (a *authorizedStream) Receive(message any) error {
	err := a.StreamingHandlerConn.Receive(message)
	first := a.call.grant == nil
	if err != nil && first && a.call.unread == nil {
		return reason.New(warderv1.Reason_REASON_INVALID_ARGUMENT, "the stream must begin with one complete request message")
	}
	if err != nil || !first && a.Spec().StreamType != connect.StreamTypeBidi {
		return err
	}
	if err := a.server.authorize(a.ctx, a.Spec().Procedure, a.RequestHeader(), message); err != nil {
		return err
	}
	a.call.grant.Release() // a long stream must not occupy a concurrency slot
	return nil
}

// Send implements connect.StreamingHandlerConn.
func (a *authorizedStream) Send(message any) error {
	if a.call.grant == nil {
		return errMethodUnknown
	}
	if err := a.call.grant.Reauthorize(a.ctx); err != nil {
		return err
	}
	return a.StreamingHandlerConn.Send(message)
}
