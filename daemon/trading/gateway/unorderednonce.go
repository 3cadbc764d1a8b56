package gateway

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/exchange/broker"
	"warder/internal/wait"
)

// sendUnordered is sendInTurn for a broker that accepts any unused nonce. The request holds the turn only while it gets its nonce.
func (o *order) sendUnordered(ctx context.Context, by nonceUser, recheck func() error) Result {
	isLeaderless := by.lease != "" && !o.cfg.IsLeader() && o.cfg.Risk.Rules.Outage().IsSeparated()
	if by.lease != "" {
		if err := o.excludeOtherLeaders(ctx, isLeaderless); err != nil {
			return o.refused(err)
		}
	}
	call, turn, err := o.nonces.waitForTurn(ctx, o.credential, by, o.charge.priority, o.call, o.nonceTime)
	if err != nil {
		return o.refused(err)
	}
	turn.end(true)
	if isLeaderless { // with the bot's own nonce, the broker executes the request once, however many nodes get it
		call = o.call
	}
	if err := o.signInTurn(ctx, call, recheck); err != nil {
		return o.refused(err)
	}
	return o.send(ctx)
}

// excludeOtherLeaders ensures that only one leader sends a bot's request, although each remembers only the nonces that it has seen itself.
// The bot's nonce is a time. A leader sends a request only after that time, and only if it was the leader at that time.
//
// A former leader may have used the broker's clock or the cluster's. So this one must have been the leader by both. A node without a
// leader counts from its last contact instead.
func (o *order) excludeOtherLeaders(ctx context.Context, isLeaderless bool) error {
	nonce, _ := o.call.Nonce()
	signed := time.UnixMilli(int64(nonce)) //nolint:gosec // Verify has accepted it as the current time
	ahead := signed.Sub(o.cfg.Clock()) - o.botAhead
	// The exchange's time can be a second later than the node knows. An exit often follows several cancellations, and these can be repeated.
	if o.botAhead.Abs() >= maxBehindDate && cancels(o.call.Call) {
		ahead -= maxBehindDate
	}
	if ahead > 0 {
		if err := wait.Sleep(ctx, ahead); err != nil {
			return err
		}
	}
	sendsFor := o.cfg.LeadsFor()
	if isLeaderless {
		sendsFor = o.cfg.Clock().Sub(o.cfg.Risk.Rules.Outage().LastContact())
	}
	recent := 2 * o.profile.Clock.Window // a clock by which the request is older has not accepted it
	if sendsFor > recent {
		return nil
	}
	o.cfg.Brokers.askIfUnknown(ctx, o.hosts())
	own := o.cfg.Clock()
	for _, now := range []time.Time{own, o.cfg.Brokers.clocks.latestPossible(o.hosts(), own)} {
		if age := now.Sub(signed); age > sendsFor && age <= recent {
			return fmt.Errorf("%w: the request is older than the cluster's change of leader, so it may have been sent before; check your orders, and sign it again", broker.ErrClock)
		}
	}
	return nil
}
