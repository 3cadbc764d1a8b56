package client

import (
	"bytes"
	"context"
	"io"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/protobuf/proto"
)

// newRPCTransport returns what carries the calls of c's Connect clients.
func newRPCTransport(c *Client) connect.Transport {
	const placeholder = "https://endpoint.invalid" // the transport replaces this URL with the endpoint of each attempt
	return connecthttp.NewTransport(c.transport, placeholder,
		connecthttp.WithCodecs(&binaryCodec{}),
		connecthttp.WithCompressors(),
		connecthttp.WithReadMaxBytes(c.config.MaxResponse),
	)
}

// newRPCs returns a Connect client for the generated clients. poll is nil unless the calls are long polls.
func (c *Client) newRPCs(poll *longPoll) *connect.Client {
	return connect.NewClient(c.overHTTP, func(next connect.ClientFunc) connect.ClientFunc { return c.intercept(next, poll) })
}

// intercept is Connect's interceptor. From the outside in, it waits for approvals, presents a second factor, and tries other nodes.
func (c *Client) intercept(next connect.ClientFunc, poll *longPoll) connect.ClientFunc {
	openStream := c.streamWithApproval(c.streamWithSecondFactor(c.streamWithFailover(next)))
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		if spec.StreamType == connect.StreamTypeUnary {
			return &unaryCall{client: c, ctx: ctx, spec: spec, poll: poll}, nil
		}
		return openStream(ctx, spec)
	}
}

// unaryCall is a call with one request and one response. It sends nothing until Receive, which may then send the request many times.
type unaryCall struct {
	client            *Client
	ctx               context.Context //nolint:containedctx // the context has the same lifetime as the call
	spec              connect.Spec
	poll              *longPoll // nil for other calls
	request, response any
}

func (u *unaryCall) Send(request any) error {
	u.request = request
	return nil
}

func (u *unaryCall) Receive(response any) error {
	u.response = response
	if before := u.client.config.BeforeCall; before != nil {
		if err := before(withoutCallInfo{u.ctx}, u.client, u.request.(proto.Message)); err != nil {
			return err
		}
	}
	if simulate := u.client.config.Simulate; simulate != nil {
		return simulate(withoutCallInfo{u.ctx}, u.spec.Procedure, u.request.(proto.Message), response.(proto.Message))
	}
	return u.client.callWithApproval(u.ctx, u)
}

func (*unaryCall) SendHeaders() error { return nil }
func (*unaryCall) CloseSend() error   { return nil }
func (*unaryCall) Close() error       { return nil }

// withoutCallInfo is the context for code that runs during a call, and may make calls of its own. Connect stores the headers of a call
// in the CallInfo of its context, so those calls would overwrite them, possibly from another goroutine.
type withoutCallInfo struct{ context.Context } //nolint:containedctx // it is a context

func (c withoutCallInfo) Value(key any) any {
	value := c.Context.Value(key)
	if _, isCallInfo := value.(*connect.CallInfo); isCallInfo {
		return nil
	}
	return value
}

// binaryCodec decodes a response straight from Connect's buffer. Connect's own codec would leave a second copy of its secrets in a pool.
type binaryCodec struct{ connectproto.BinaryCodec }

func (c *binaryCodec) UnmarshalRead(ctx context.Context, src io.Reader, message any) error {
	buffer, isBuffer := src.(*bytes.Buffer)
	response, isProto := message.(proto.Message)
	if !isBuffer || !isProto {
		return c.BinaryCodec.UnmarshalRead(ctx, src, message)
	}
	return proto.Unmarshal(buffer.Next(buffer.Len()), response)
}
