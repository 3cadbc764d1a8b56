package client

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	warderv1 "warder/api/warder/v1"
)

// signingInAgain is the interceptor for [Config].SignInAgain. It tries twice, because the new session can end too.
func (c *Client) signingInAgain(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		for attempt := 0; ; attempt++ {
			response, err := next(ctx, request)
			if err == nil || c.config.SignInAgain == nil || attempt == 2 || Reason(err) != warderv1.Reason_REASON_SESSION_ENDED {
				return response, err
			}
			if err := c.config.SignInAgain(withoutValues{ctx}); err != nil {
				return nil, err
			}
			c.transport.reconnect()
		}
	}
}

// withoutValues hides a call's token and endpoint from the sign-in.
type withoutValues struct{ context.Context } //nolint:containedctx // it is a context

func (withoutValues) Value(any) any { return nil }

// reconnect makes later RPCs use new connections. An open one has the certificate of its handshake, and may never be idle.
func (t *transport) reconnect() {
	next := newTransport(t.config)
	cmp.Or(t.renewed.Swap(next), t).close()
}
