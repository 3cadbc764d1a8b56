package reader

import (
	"context"
	"slices"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// Strategies returns the facts of the strategies that a request stops, and at least one. The exchange may find a strategy by its ID alone.
// So if the profile names its list, symbol and market come from there, and are empty if that list lacks it or cannot be read.
func (r *Reader) Strategies(ctx context.Context, stops []trade.OrderFacts) []trade.OrderFacts {
	found := make([]trade.OrderFacts, max(1, len(stops)))
	copy(found, stops)
	lists := map[string][]trade.ListedOrder{}
	for i := range found {
		stop := &found[i]
		if stop.List == "" {
			continue
		}
		open, isRead := lists[stop.List]
		if !isRead {
			r.askForExit(ctx, "", 0, false, func(ctx context.Context, opened Account) (err error) {
				open, err = opened.OpenOrders(ctx, account.Filter{Lists: []string{stop.List}})
				return err
			})
			lists[stop.List] = open
		}
		at := slices.IndexFunc(open, func(o trade.ListedOrder) bool {
			return o.ID == stop.Replaces || stop.Replaces == "" && stop.ClientID != "" && o.ClientID == stop.ClientID
		})
		stop.Symbol, stop.Kind = "", ""
		if at >= 0 {
			stop.Symbol, stop.Kind = open[at].Symbol, open[at].Kind
		}
	}
	return found
}
