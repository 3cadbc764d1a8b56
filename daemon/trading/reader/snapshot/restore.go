package snapshot

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/timing"
)

// readSinceBackup reads the spot orders of the limits' symbols that a book from a backup may lack.
func (g *reading) readSinceBackup(ctx context.Context) error {
	history, hasHistory := g.exchange.Source.(reader.FillSource)
	kinds := g.Needs.Filter.Kinds
	hasSpot := len(kinds) == 0 || slices.Contains(kinds, trade.Spot)
	if g.Before.Restore.From.IsZero() || !hasHistory || !hasSpot {
		return nil
	}
	symbols := slices.Concat(g.Needs.Filter.Symbols, g.Before.SymbolsWithCoins())
	filter := account.Filter{Symbols: symbols, Kinds: []trade.MarketKind{trade.Spot}}
	since := later(g.Before.Restore.From, g.s.Began.Add(-timing.History))
	ended, err := g.exchange.inOwnTime(history.RecentFills(ctx, filter, since.Add(g.exchange.ahead)))
	if errors.Is(err, account.ErrUnsupported) || errors.Is(err, account.ErrNoAccess) {
		return nil
	} else if err != nil {
		return fmt.Errorf("the orders since the restored backup: %w", err)
	}
	g.s.SinceBackup = slices.DeleteFunc(ended, func(o trade.ListedOrder) bool { return !filter.Selects(o.Symbol, o.Kind) })
	return nil
}
