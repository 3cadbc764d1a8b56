package snapshot

import (
	"context"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// readLeftPositions reads the positions that have left the limits. No entry depends on them, so a failure does not matter.
func (g *reading) readLeftPositions(ctx context.Context) {
	if len(g.Before.Left) == 0 {
		return
	}
	filter := account.Filter{Kinds: []trade.MarketKind{trade.Futures}}
	for _, p := range g.Before.Left {
		filter.Symbols = append(filter.Symbols, p.Symbol)
	}
	positions, err := g.exchange.Positions(ctx, filter)
	g.s.LeftPositions, g.s.HasLeftPositions = positions, err == nil
}
