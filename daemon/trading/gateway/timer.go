package gateway

import (
	"context"
	"fmt"

	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// TimerClient returns a client that can only set a credential's cancel-all timers, with the node's own authority. An operator has asked for
// that in a trading limit, so no policy decides about the requests, and the audit log does not record them. They may use all of a rate limit.
func (p *Path) TimerClient(ctx context.Context, of credential.Handle) (account.Client, error) {
	client, err := p.Account(ctx, of)
	target := Account{Credential: of, Profile: client.Profile}
	client.Send = func(ctx context.Context, call broker.LeasedCall) (int, []byte, error) {
		if !call.SetsTimer() {
			return 0, nil, fmt.Errorf("%s %s sets no timer, so the node needs a caller's authority for it", call.Method(), call.Path())
		}
		return p.sendAsNode(ctx, target, call, haltPriority)
	}
	return client, err
}
