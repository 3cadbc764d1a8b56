package gateway

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"warder/daemon/exchange/broker"
)

// sendUnordered is sendInTurn for a broker that accepts any unused nonce. The request holds the turn only while it gets its nonce.
func (o *order) sendUnordered(ctx context.Context, by nonceUser, recheck func() error) Result {
	if by.lease != "" {
		if err := o.excludeOtherLeaders(ctx); err != nil {
			return o.refused(err)
		}
	}
	call, turn, err := o.nonces.waitForTurn(ctx, o.credential, by, o.charge.priority, o.call)
	if err != nil {
		return o.refused(err)
	}
	turn.end(true)
	if err := cmp.Or(recheck(), o.checkLeader(call), o.acquireSlot()); err != nil {
		return o.refused(err)
	}
	o.sign(ctx, call)
	return o.send(ctx)
}

// excludeOtherLeaders ensures that only one leader sends a bot's request, although each remembers only the nonces that it has seen itself.
// The bot's nonce is a time. A leader sends a request only after that time, and only if it was the leader at that time.
func (o *order) excludeOtherLeaders(ctx context.Context) error {
	nonce, _ := o.call.Nonce()
	signed := time.UnixMilli(int64(nonce)) //nolint:gosec // Verify has accepted it as the current time
	if ahead := signed.Sub(o.cfg.Clock()); ahead > 0 {
		select {
		case <-time.After(ahead):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if o.cfg.Clock().Sub(signed) > o.cfg.LeadsFor() {
		return fmt.Errorf("%w: the request is older than the cluster's change of leader, so it may have been sent before; check your orders, and sign it again", broker.ErrClock)
	}
	return nil
}
