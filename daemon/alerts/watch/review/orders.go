package review

import (
	"context"
	"slices"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

// MaxSymbols is how many symbols of an account are reviewed at an exchange that lists one symbol at a time.
const MaxSymbols = 20

// priceTimeout bounds the wait for the prices of one list.
const priceTimeout = 3 * time.Second

const orderOverlap = time.Minute

func (v *review) symbols() []string {
	return v.account.Symbols[:min(len(v.account.Symbols), MaxSymbols)]
}

func (v *review) readOpenOrders(ctx context.Context) error {
	filter := account.Filter{Symbols: v.symbols()}
	if hasTurn := !v.isExtra && v.round%v.pace.Turn == 0; hasTurn || !v.client.Profile.Account.HasCostlyLists() {
		filter.HasSymbol = func(string) bool { return true }
	}
	orders, err := v.client.OpenOrders(ctx, filter)
	if err == nil {
		v.complete.Symbols = v.symbols()
	}
	for i := range orders {
		v.complete.Open = append(v.complete.Open, detect.Shorten(orders[i].ID))
	}
	v.passOn(ctx, orders, slices.MinFunc([]time.Time{v.startOf(orderOverlap, v.known.OrdersRead), v.now.Add(-detect.MaxListedAge)}, time.Time.Compare))
	return err
}

func (v *review) readEndedOrders(ctx context.Context, since time.Time) error {
	orders, err := v.client.RecentOrders(ctx, v.symbols(), since)
	v.passOn(ctx, orders, since)
	v.reportLiquidations(ctx, orders)
	return err
}

// passOn gives the detector the new orders that are open or have fills.
func (v *review) passOn(ctx context.Context, orders []trade.ListedOrder, since time.Time) {
	ctx, cancel := context.WithTimeout(ctx, priceTimeout)
	defer cancel()
	var listed []detect.ListedOrder
	since = latest(v.known.Began, since.Truncate(time.Second))
	for i := range orders {
		if o := &orders[i]; !o.Derived && !o.Forced && !o.Created.Before(since) && (!o.Ended || o.Filled.Sign() > 0) {
			listed = append(listed, v.withValue(ctx, o))
		}
	}
	v.cfg.Collector.AddReviewed(v.account.Credential.String(), listed, v.now)
}

// withValue converts an order. If the exchange does not state its value, the last price decides.
func (v *review) withValue(ctx context.Context, o *trade.ListedOrder) detect.ListedOrder {
	listed := detect.Listed(o)
	if listed.Value == 0 && o.Market != nil && ctx.Err() == nil {
		value, _ := v.cfg.Worth(ctx, v.account.Credential, o.OrderFacts) // without a price, the alert has only the quantity
		listed.Value = value.Float64()
	}
	return listed
}
