package risk

import (
	"cmp"
	"context"
	"errors"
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
			if err := a.setValue(ctx, o, margin); err != nil {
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

// setValue sets an entry's Notional and Slippage, and returns an error if a limit refuses its value.
func (a *admission) setValue(ctx context.Context, o *order, margin money.Amount) error {
	valued, hasOnlyStatedValue := o.OrderFacts, a.hasOnlyStatedValue(o)
	if hasOnlyStatedValue {
		valued.Market = nil
	}
	value, err := a.accounts.market.Value(ctx, valued, margin)
	statesValue := errors.Is(err, market.ErrNoMarketPrice) && !o.Notional.IsZero() && len(o.Alternatives) == 0
	if statesValue && !Limits(a.limits).lowestInRange(o.Symbol, o.Kind).IsZero() {
		value, err = o.Notional, nil
	}
	if err == nil && canSlip(&o.OrderFacts) {
		o.Slippage = a.slippageIn(ctx, o.OrderFacts, value)
	}
	o.Notional = value
	for _, l := range a.limits {
		switch {
		case !l.needsOrderValues():
		case err != nil && hasOnlyStatedValue && o.notOwn != nil:
			return l.exceededError("a bot may sell only what it has ordered: %w", o.whyNotOwnCoins())
		case err != nil && hasOnlyStatedValue:
			return l.exceededError("the value of orders is limited, and this order may sell what the bot has not ordered; " +
				"send a plain order, unless an operator sets --max-position")
		case err != nil && o.notOwn != nil && !o.lowestPrice.IsZero():
			return l.exceededError("a bot may sell only what it has ordered, and a cancelled sale counts as sold: %w",
				o.whyNotOwnCoins())
		case errors.Is(err, market.ErrNoMarketPrice):
			return l.exceededError("the value of orders is limited, and this order has no certain value: %w; "+
				"an operator can allow sales with --dedicated-account", err)
		case err != nil:
			return l.exceededError("the value of orders is limited, and this order has no certain value: %w", err)
		case !l.MaxValue.IsZero() && l.MaxValue.Less(o.opening(o.ExpectedValue())):
			return l.exceededError("one order may have a value of at most %s, and this one has %s", l.MaxValue, o.ExpectedValue())
		}
	}
	return nil
}

// canSlip reports whether an order can cost more than at the last price. Only in futures can one for an amount of money do so.
// A spot sale is an entry only if it can take the owner's coins, so all of its margin must fit into the limits.
func canSlip(o *trade.OrderFacts) bool {
	if o.Kind == trade.Spot && o.Side == book.Sell {
		return false
	}
	return isAtMarket(o) && (!o.Qty.IsZero() || o.Kind == trade.Futures)
}

// slippageIn returns the part of an order's value that only allows for a worse price than the last one.
func (a *admission) slippageIn(ctx context.Context, o trade.OrderFacts, value money.Amount) money.Amount {
	var least money.Amount
	if o.PriceIsSlippage { // the bot has chosen that price, and may get no more than the margin for it
		margin := cmp.Or(a.enforcedLimits().ValuingMargin(), defaultMarketOrderMargin)
		least = book.Scale(value, hundred, hundred.Add(margin))
		o.AtMarket, o.Price, o.Notional = true, money.Amount{}, money.Amount{}
	}
	atLastPrice, err := a.accounts.market.Value(ctx, o, money.Amount{})
	if err != nil {
		return money.Amount{}
	}
	return value.Sub(money.Min(value, money.Max(atLastPrice, least)))
}

// opening returns the part of one of the order's values that does not close a position.
func (o *order) opening(value money.Amount) money.Amount {
	return value.Sub(book.Scale(value, o.closes, o.Qty))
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
