package client

import (
	"context"
	"errors"
	"io"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
)

// streamWithFailover lets a stream pass over the endpoints that cannot begin it, once each. The client does not resume a stream, because
// only the reader knows how far it had read.
func (c *Client) streamWithFailover(next connect.ClientFunc) connect.ClientFunc {
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		requested, err := c.requestedEndpoint(ctx)
		if err != nil {
			return nil, err
		}
		f := &failover{client: c, requested: requested, ctx: ctx, spec: spec, next: next, at: c.firstEndpoint(requested)}
		if spec.StreamType != connect.StreamTypeServer {
			return f.open()
		}
		return newRepeatingStream(f.open, f.chooseEndpoint)
	}
}

// failover is the state of one stream across its attempts.
type failover struct {
	call
	ctx    context.Context //nolint:containedctx // the context has the same lifetime as the stream
	spec   connect.Spec
	next   connect.ClientFunc
	at     int // index of the endpoint for the next attempt
	last   *attempt
	failed failures
}

func (f *failover) open() (connect.ClientStream, error) {
	f.attempts++
	ctx, a := withAttempt(f.ctx, f.client.endpoints[f.at])
	f.last = a
	stream, err := f.next(ctx, f.spec)
	if err != nil {
		return nil, err
	}
	return &attemptStream{ClientStream: stream, procedure: f.spec.Procedure, attempt: a}, nil
}

// chooseEndpoint prepares another attempt after one has failed with err. It returns the stream's error if there is no other attempt.
func (f *failover) chooseEndpoint(err error) error {
	if renewed, ok := f.last.replaceOutdatedToken(f.ctx, err); ok {
		f.ctx = renewed
		f.attempts--
		return nil
	}
	failure, isOurs := errors.AsType[*Error](err)
	if !isOurs || failure.isFinal() {
		return err
	}
	f.failed.add(failure)
	f.at = f.nextEndpoint(f.at)
	f.preferEndpoint(f.at)
	if f.attempts == f.countUsableEndpoints() || !f.hasAttemptsLeft() {
		return f.failed.summary()
	}
	if f.ctx.Err() != nil || failure.retryRule() == reason.IfIdempotent {
		return f.failed.summary()
	}
	return nil
}

// attemptStream is the stream of one attempt. It converts the errors to [Error].
type attemptStream struct {
	connect.ClientStream
	procedure string
	attempt   *attempt
}

func (s *attemptStream) Receive(message any) error {
	err := s.ClientStream.Receive(message)
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return newError(err, s.procedure, s.attempt)
}

// repeatingStream is a stream with one request message. If a node refuses that request, the stream calls remedy. If remedy returns nil,
// the stream sends the request again.
type repeatingStream struct {
	connect.ClientStream
	request any
	open    func() (connect.ClientStream, error)
	remedy  func(error) error
	begun   bool // a message has arrived, so starting again would repeat it
}

func newRepeatingStream(open func() (connect.ClientStream, error), remedy func(error) error) (connect.ClientStream, error) {
	first, err := open()
	if err != nil {
		return nil, err
	}
	return &repeatingStream{ClientStream: first, open: open, remedy: remedy}, nil
}

func (s *repeatingStream) Send(message any) error {
	s.request = message
	return s.ClientStream.Send(message)
}

func (s *repeatingStream) Receive(message any) error {
	for {
		err := s.ClientStream.Receive(message)
		if err == nil || s.begun {
			s.begun = true
			return err
		}
		if err := s.remedy(err); err != nil {
			return err
		}
		if err := s.repeat(); err != nil {
			return err
		}
	}
}

func (s *repeatingStream) repeat() error {
	_ = s.Close() // the node has ended the refused stream
	next, err := s.open()
	if err != nil {
		return err
	}
	s.ClientStream = next
	if err := next.Send(s.request); err != nil && !errors.Is(err, io.EOF) { // after EOF, Receive returns the cause
		return err
	}
	return next.CloseSend()
}
