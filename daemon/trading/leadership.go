package trading

import (
	"context"

	"warder/daemon/trading/gateway"
)

// Leadership says which node leads the cluster. Only that node sends requests with increasing nonces.
type Leadership struct {
	IsLeader func() bool
	// LeaderEndpoint returns the leader's endpoint for a [gateway.NotLeaderError], or "".
	LeaderEndpoint func(context.Context) string
}

func (l Leadership) notLeaderError(ctx context.Context, exchangeTitle string) error {
	return &gateway.NotLeaderError{Exchange: exchangeTitle, Leader: l.LeaderEndpoint(ctx)}
}
