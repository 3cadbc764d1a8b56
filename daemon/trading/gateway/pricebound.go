package gateway

import (
	"context"
	"errors"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
)

// boundPrice gives a market purchase of the request a limit price within a bound. The price also keeps to half of the exchange's band,
// because that lies around a mark price or an index, and not around the last price.
func (o *order) boundPrice(ctx context.Context, index int, bound risk.PriceBound) error {
	if !o.call.CanBoundPrice(index) {
		return risk.ErrNoPriceBound
	}
	facts := &o.call.Orders()[index]
	lot, err := o.lotOf(ctx, facts)
	if err != nil {
		return err
	}
	if lot.Tick.IsZero() {
		return errors.New("the exchange does not state the step of its prices; give the order a limit price")
	}
	isAdjusted := facts.Market.AdjustsToBand && facts.Trigger == ""
	if width := lot.BandWidth(); !width.IsZero() && !isAdjusted {
		bound.Percent = money.Min(bound.Percent, width.Div(money.Int(2), money.Down))
	}
	bounded, ok := o.call.WithPriceBound(index, bound.Price(lot.Tick), o.symbols(ctx))
	if !ok {
		return risk.ErrNoPriceBound
	}
	o.call = bounded
	return nil
}
