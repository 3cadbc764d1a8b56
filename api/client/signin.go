package client

import (
	"cmp"
	"context"

	warderv1 "warder/api/warder/v1"
)

// callWithSignIn repeats a call after [Config].SignInAgain. It tries twice, because the new session can end too.
func (c *Client) callWithSignIn(ctx context.Context, u *unaryCall) error {
	for attempt := 0; ; attempt++ {
		err := c.callWithRetries(ctx, u)
		if err == nil || c.config.SignInAgain == nil {
			return err
		}
		if attempt == 2 || Reason(err) != warderv1.Reason_REASON_SESSION_ENDED {
			return err
		}
		if err := c.config.SignInAgain(withoutValues{ctx}); err != nil {
			return err
		}
		c.transport.reconnect()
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
