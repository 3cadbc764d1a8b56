package review

import (
	"context"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// MaxSymbols is how many symbols of an account are reviewed at an exchange that lists one symbol at a time.
const MaxSymbols = 20

var orderPeriod = period{overlap: time.Minute, longest: detect.MaxListedAge}

func (v *review) symbols() []string {
	return v.account.Symbols[:min(len(v.account.Symbols), MaxSymbols)]
}

func (v *review) readOpenOrders(ctx context.Context) error {
	filter := account.Filter{Symbols: v.symbols()}
	if v.hasTurn() || !v.client.HasCostlyLists() {
		filter.HasSymbol = func(string) bool { return true }
	}
	orders, err := v.client.OpenOrders(ctx, filter)
	v.passOn(orders)
	return err
}

func (v *review) readEndedOrders(ctx context.Context, since time.Time) error {
	orders, err := v.client.RecentOrders(ctx, v.symbols(), since)
	v.passOn(orders)
	return err
}

// passOn gives the detector the new orders that are open or have fills.
func (v *review) passOn(orders []trade.ListedOrder) {
	var listed []detect.ListedOrder
	since := latest(v.known.Began, v.now.Add(-detect.MaxListedAge))
	for i := range orders {
		if o := &orders[i]; !v.isFirst && !o.Derived && !o.Created.Before(since) && (!o.Ended || o.Filled.Sign() > 0) {
			listed = append(listed, detect.ListedOrder{ID: o.ID, Symbol: o.Symbol, Side: o.Side, Created: o.Created})
		}
	}
	v.cfg.Collector.AddReviewed(v.account.Credential.String(), listed, v.now)
}
