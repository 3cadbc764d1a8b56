package client

import (
	"context"
	"errors"

	"connectrpc.com/connect/v2"

	warderv1 "warder/api/warder/v1"
)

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

func (c *Client) proveSecondFactor(ctx context.Context, err error) error {
	refusal, _ := errors.AsType[*Error](err)
	return c.config.ProveSecondFactor(context.WithValue(withoutEndpoint(withoutCallInfo{ctx}), refusalKey{}, refusal))
}

// callWithSecondFactor presents a second factor if a node demands one, and then repeats the call. The repeated call is linearizable,
// because another node may have accepted the factor.
func (c *Client) callWithSecondFactor(ctx context.Context, u *unaryCall) error {
	err := c.callWithSignIn(ctx, u)
	if c.config.ProveSecondFactor == nil {
		return err
	}
	for proved := (provedFactors{}); proved.add(err); {
		if err := c.proveSecondFactor(ctx, err); err != nil {
			return err
		}
		err = c.callWithSignIn(Linearizable(ctx), u)
	}
	return err
}

// streamWithSecondFactor is callWithSecondFactor for streams.
func (c *Client) streamWithSecondFactor(next connect.ClientFunc) connect.ClientFunc {
	if c.config.ProveSecondFactor == nil {
		return next
	}
	return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
		var proved provedFactors
		open := func() (connect.ClientStream, error) {
			if proved.recent {
				return next(Linearizable(ctx), spec)
			}
			return next(ctx, spec)
		}
		return newRepeatingStream(open, func(err error) error {
			if !proved.add(err) {
				return err
			}
			return c.proveSecondFactor(ctx, err)
		})
	}
}

// withoutEndpoint undoes [At]. Any node accepts a factor.
func withoutEndpoint(ctx context.Context) context.Context {
	return context.WithValue(ctx, endpointKey{}, nil)
}
