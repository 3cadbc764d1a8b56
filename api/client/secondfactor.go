package client

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	warderv1 "warder/api/warder/v1"
)

// secondFactorProver is the interceptor that presents a second factor if a node demands one, and then repeats the call.
// The repeated call is linearizable, because another node may have accepted the factor.
type secondFactorProver struct{ prove func(context.Context) error }

// provedFactors remembers what one call has proved: a recent factor, a factor for its change, or first the one and then the other.
type provedFactors struct{ recent, change bool }

// add reports whether err asks for a factor that the call has not proved yet.
func (p *provedFactors) add(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	if !ok || refusal.Reason != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED || p.change || p.recent && refusal.Change == "" {
		return false
	}
	p.recent, p.change = true, refusal.Change != ""
	return true
}

type refusalKey struct{}

// RefusalOf returns the refusal because of which the client calls [Config].ProveSecondFactor with ctx, or nil.
func RefusalOf(ctx context.Context) *Error {
	refusal, _ := ctx.Value(refusalKey{}).(*Error)
	return refusal
}

func (p secondFactorProver) ask(ctx context.Context, err error) error {
	refusal, _ := errors.AsType[*Error](err)
	return p.prove(context.WithValue(withoutEndpoint(ctx), refusalKey{}, refusal))
}

// WrapUnary implements connect.Interceptor.
func (p secondFactorProver) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	if p.prove == nil {
		return next
	}
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		response, err := next(ctx, request)
		for proved := (provedFactors{}); proved.add(err); {
			if err := p.ask(ctx, err); err != nil {
				return nil, err
			}
			response, err = next(Linearizable(ctx), request)
		}
		return response, err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (p secondFactorProver) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	if p.prove == nil {
		return next
	}
	return func(ctx context.Context, spec connect.Spec) connect.StreamingClientConn {
		var proved provedFactors
		return &waitingStream{
			StreamingClientConn: next(ctx, spec),
			open:                func() connect.StreamingClientConn { return next(Linearizable(ctx), spec) },
			wait: func(err error) error {
				if !proved.add(err) {
					return err
				}
				return p.ask(ctx, err)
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
