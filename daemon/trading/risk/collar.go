package risk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

// PassingError is a refusal of an exit that will end by itself. The bot must get the broker's code for "try again": freqtrade answers an
// invalid stop by selling at the market.
type PassingError struct{ error }

func (e PassingError) Unwrap() error { return e.error }

// checkCollar refuses an order with a limit price that is too far from the market's price. began is when the request began to wait for prices.
func (a *admission) checkCollar(ctx context.Context, o *trade.OrderFacts, began time.Time) error {
	var narrowest *Limit
	for _, l := range a.limits {
		if !l.MaxPriceDeviation.IsZero() && (narrowest == nil || l.MaxPriceDeviation.Less(narrowest.MaxPriceDeviation)) {
			narrowest = l
		}
	}
	if narrowest == nil {
		return nil
	}
	if o.Effect != trade.Reduces {
		return narrowest.checkDeviation(a.accounts.market.Deviation(ctx, *o))
	}
	check := func(wait time.Duration) (*market.StaleError, error) {
		ctx, cancel := context.WithDeadline(ctx, began.Add(wait))
		defer cancel()
		deviation, err := a.accounts.market.Deviation(ctx, *o)
		stale, _ := errors.AsType[*market.StaleError](err)
		return stale, narrowest.checkDeviation(deviation, err)
	}
	stale, err := check(timing.Brief)
	if stale == nil && err != nil { // in a crash, even a fresh price can be far off
		ctx = market.WithNewPrice(ctx)
		stale, err = check(timing.Exit)
	}
	if stale == nil && err != nil && o.PriceIsSlippage && narrowest.BoundsSlippage(a.request.Profile) {
		return fmt.Errorf("%w; to let market exits pass at any price, run `%s --allow-slippage`", err, narrowest.SetCommand())
	} else if stale == nil {
		return err
	}
	// A limit price never fills worse than a market order. So where a market exit passes, passing without a price gives nothing away.
	wait, admitsMarketExit := timing.Exit, a.admitsMarketExit()
	switch {
	case !admitsMarketExit:
		wait = timing.Prices
	case narrowest.isWithinWidenedCollar(stale):
		return nil
	case !stale.HasPrice: // the exit passes without the answer
		var cancel context.CancelFunc
		ctx, cancel = ledger.ExitContext(ctx)
		defer cancel()
	}
	switch stale, err = check(wait); {
	case stale == nil:
		return err
	case !admitsMarketExit:
		return PassingError{narrowest.exceededError("--no-market-orders or a policy forbids market exits, so the price of an exit must be checked: %w", stale)}
	case !stale.HasPrice || narrowest.isWithinWidenedCollar(stale):
		return nil
	}
	return PassingError{narrowest.exceededError("the last price is %s old, so a price may be at most %s%% worse, and this one is %s%% worse; a market order would pass",
		stale.Age.Truncate(time.Second), narrowest.widenedCollar(stale.Age), stale.Deviation)}
}

// admitsMarketExit reports whether the limits and the policies would admit the request's exits without their limit prices.
func (a *admission) admitsMarketExit() bool {
	return !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.NoMarketOrders }) && (a.request.MayOmitPrices == nil || a.request.MayOmitPrices())
}

// widenedCollar returns the collar around a price of some age: one percentage point more for each second.
func (l *Limit) widenedCollar(age time.Duration) money.Amount {
	return l.MaxPriceDeviation.Add(money.Int(int64(age / time.Second)))
}

func (l *Limit) isWithinWidenedCollar(stale *market.StaleError) bool {
	return stale.HasPrice && !l.widenedCollar(stale.Age).Less(stale.Deviation)
}

// checkDeviation turns the results of [Market.Deviation] into a refusal, or nil.
func (l *Limit) checkDeviation(deviation money.Amount, err error) error {
	if err != nil {
		return l.exceededError("the price of orders is limited, and the price of this order cannot be checked: %w", err)
	}
	if l.MaxPriceDeviation.Less(deviation) {
		return l.exceededError("a price may be at most %s%% worse than the market's price, and this one is %s%% worse", l.MaxPriceDeviation, deviation)
	}
	return nil
}
