package trading

import (
	"context"

	"warder/daemon/exchange/broker"
	"warder/daemon/trading/gateway"
)

// Leadership says which node leads the cluster. Only that node sends requests with increasing nonces.
type Leadership struct {
	IsLeader func() bool
	// LeaderEndpoint returns the leader's endpoint for a [gateway.NotLeaderError], or "".
	LeaderEndpoint func(context.Context) string
}

// isForLeader reports whether only the leader sends requests to an exchange, and this node is not the leader.
func (l Leadership) isForLeader(profile *broker.Profile) bool {
	return profile.HasNonces() && !l.IsLeader()
}

func (l Leadership) notLeaderError(ctx context.Context, exchangeTitle string) error {
	return &gateway.NotLeaderError{Exchange: exchangeTitle, Leader: l.LeaderEndpoint(ctx)}
}
