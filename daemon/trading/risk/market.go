package risk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// Market knows the prices at which orders can be filled. Package market implements it.
type Market interface {
	snapshot.Prices
	// Deviation returns by how many per cent the limit price of an order is worse than the last price.
	Deviation(ctx context.Context, order trade.OrderFacts) (money.Amount, error)
	NewDirectory(fetchWithKey market.FetchFunc) *market.Directory
}

// checkPricesAndValues checks everything about the orders that depends on the market's prices. It returns the entries, which are the orders
// that can increase a position, and sets their Notional to the value that counts. If two limits have different margins for market orders, the larger
// one counts for both.
func (a *admission) checkPricesAndValues(ctx context.Context) (entries []trade.OrderFacts, err error) {
	margin := Limits(a.limits).ValuingMargin()
	began, wait := cmp.Or(a.request.Began, time.Now()), timing.Prices
	if a.request.isUrgent && slices.ContainsFunc(a.orders, func(o order) bool { return o.Effect == trade.Increases }) {
		wait = timing.BriefPrices
	}
	ctx, cancel := context.WithTimeout(a.accounts.withKey(ctx, a.request.Credential), wait)
	defer cancel()
	for i := range a.orders {
		o := &a.orders[i]
		if o.Effect == trade.Setting {
			continue
		}
		if err := a.checkCollar(ctx, &o.OrderFacts, began); err != nil {
			return nil, err
		}
		if o.Effect != trade.Increases {
			continue
		}
		if !margin.IsZero() {
			if o.Notional, err = a.value(ctx, o, margin); err != nil {
				return nil, err
			}
		}
		if err := a.checkPriceFeed(o); err != nil {
			return nil, err
		}
		entries = append(entries, o.OrderFacts)
	}
	return entries, nil
}

// value returns an entry's value, unless a limit refuses it.
func (a *admission) value(ctx context.Context, o *order, margin money.Amount) (money.Amount, error) {
	value, err := a.accounts.market.Value(ctx, o.OrderFacts, margin)
	statesValue := errors.Is(err, market.ErrNoMarketPrice) && !o.Notional.IsZero() && len(o.Alternatives) == 0
	if statesValue && !Limits(a.limits).lowestInRange(o.Symbol, o.Kind).IsZero() {
		value, err = o.Notional, nil
	}
	for _, l := range a.limits {
		switch {
		case !l.needsOrderValues():
		case err != nil && o.notOwn != nil && !o.lowestPrice.IsZero():
			return money.Amount{}, l.exceededError("a bot may sell only what it has ordered, and a cancelled sale counts as sold: %w",
				o.whyNotOwnCoins())
		case errors.Is(err, market.ErrNoMarketPrice):
			return money.Amount{}, l.exceededError("the value of orders is limited, and this order has no certain value: %w; "+
				"an operator can allow sales with --lowest-price", err)
		case err != nil:
			return money.Amount{}, l.exceededError("the value of orders is limited, and this order has no certain value: %w", err)
		case !l.MaxValue.IsZero() && l.MaxValue.Less(value.Sub(book.Scale(value, a.request.closes, o.Qty))):
			return money.Amount{}, l.exceededError("one order may have a value of at most %s, and this one has %s%s",
				l.MaxValue, value, a.describeMargin(&o.OrderFacts, l.MaxValue))
		}
	}
	return value, nil
}

// describeMargin returns the part of a refusal that says which market order fits into some room, or "" if the order's value has no margin.
func (a *admission) describeMargin(o *trade.OrderFacts, room money.Amount) string {
	if !o.AtMarket || o.Qty.IsZero() && o.Kind != trade.Futures || room.Sign() <= 0 {
		return ""
	}
	margin := Limits(a.limits).ValuingMargin()
	fitting := book.Scale(room, hundred, hundred.Add(margin))
	return fmt.Sprintf("; a market order counts with a margin of %s %%, so this limit has room for one of %s", margin, fitting)
}

var defaultMarketOrderMargin = money.Int(5) // per cent

// MarketMargin returns MarketOrderMargin, or its default.
func (l *Limit) MarketMargin() money.Amount {
	return cmp.Or(l.MarketOrderMargin, defaultMarketOrderMargin)
}

// ValuingMargin returns the margin with which the limits value a market order, or 0 if none needs its value.
func (all Limits) ValuingMargin() (margin money.Amount) {
	for _, l := range all {
		if l.needsOrderValues() {
			margin = money.Max(margin, l.MarketMargin())
		}
	}
	return margin
}
