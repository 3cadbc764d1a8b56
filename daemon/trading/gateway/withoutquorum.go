package gateway

import (
	"context"
	"errors"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/leased"
)

// servesWithoutQuorum reports whether the limits of a bot's credential state a time without quorum that has not ended. The limits then
// refuse all but reads, cancellations and exits.
func (p *Path) servesWithoutQuorum(ctx context.Context, caller access.Caller) bool {
	scope, hasLease := caller.Scope.(*leased.Scope)
	if !hasLease {
		return caller.Local() && p.cfg.Risk.Rules.Outage().Allows(ctx, 0)
	}
	var of credential.Handle
	of.Namespace, of.Name = scope.Credential()
	return p.cfg.Risk.Rules.ServesWithoutQuorum(ctx, of, caller.Principal)
}

// checkServes returns an error if the node is sealed, or if it may have missed a change and does not serve the identity without quorum.
func (p *Path) checkServes(ctx context.Context, of credential.Handle, who identity.Principal) error {
	err := p.cfg.Access.CheckNodeCurrent()
	if errors.Is(err, access.ErrStale) && p.cfg.Risk.Rules.ServesWithoutQuorum(ctx, of, who) {
		return nil
	}
	return err
}

// maySendNonces reports whether this node may send an identity's requests with increasing nonces: it is the leader, or it has none and serves
// the identity without quorum. If two nodes send at the same time, the broker refuses a nonce, and its sender gets that answer.
func (p *Path) maySendNonces(ctx context.Context, of credential.Handle, who identity.Principal) bool {
	if p.cfg.IsLeader() {
		return true
	}
	return p.cfg.Risk.Rules.ServesWithoutQuorum(ctx, of, who) && (p.cfg.Risk.Rules.Outage().LacksLeader(ctx) || p.cfg.IsLeader())
}

// checkLeader returns an error if the request needs an increasing nonce, and this node may not send it. Any node may try a key that is not
// stored yet: no bot uses its nonces.
func (o *order) checkLeader(ctx context.Context, call broker.LeasedCall) error {
	if !o.isForLeader(call) || o.unstoredKey != nil {
		return nil
	}
	if !o.needsQuorum && o.maySendNonces(ctx, o.credential, o.sender) {
		return nil
	}
	return o.notLeaderError(ctx)
}
