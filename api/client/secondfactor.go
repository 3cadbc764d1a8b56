package client

import (
	"context"

	"connectrpc.com/connect"

	warderv1 "warder/api/warder/v1"
)

// secondFactorProver is the interceptor that presents a second factor if a node demands one, and then repeats the call once.
// The repeated call is linearizable, because another node may have accepted the factor.
type secondFactorProver struct{ prove func(context.Context) error }

func needsSecondFactor(err error) bool {
	return Reason(err) == warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED
}

// WrapUnary implements connect.Interceptor.
func (p secondFactorProver) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	if p.prove == nil {
		return next
	}
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		response, err := next(ctx, request)
		if !needsSecondFactor(err) {
			return response, err
		}
		if err := p.prove(withoutEndpoint(ctx)); err != nil {
			return nil, err
		}
		return next(Linearizable(ctx), request)
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (p secondFactorProver) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	if p.prove == nil {
		return next
	}
	return func(ctx context.Context, spec connect.Spec) connect.StreamingClientConn {
		proved := false
		return &waitingStream{
			StreamingClientConn: next(ctx, spec),
			open:                func() connect.StreamingClientConn { return next(Linearizable(ctx), spec) },
			wait: func(err error) error {
				if proved || !needsSecondFactor(err) {
					return err
				}
				proved = true
				return p.prove(withoutEndpoint(ctx))
			},
		}
	}
}

// WrapStreamingHandler implements connect.Interceptor. Clients have no handlers.
func (secondFactorProver) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return next
}

// withoutEndpoint undoes [At]. Any node accepts a factor.
func withoutEndpoint(ctx context.Context) context.Context {
	return context.WithValue(ctx, endpointKey{}, nil)
}
