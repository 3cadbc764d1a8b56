package gateway

import (
	"context"
	"errors"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
)

// boundPrice turns a market order of the request into an immediate order with a limit price of at most highest.
func (o *order) boundPrice(ctx context.Context, index int, highest money.Amount) error {
	if !o.call.CanBoundPrice(index) {
		return risk.ErrNoPriceBound
	}
	lot, err := o.lotOf(ctx, &o.call.Orders()[index])
	if err != nil {
		return err
	}
	if lot.Tick.IsZero() {
		return errors.New("the exchange does not state the step of its prices; give the order a limit price")
	}
	price := highest.Div(lot.Tick, money.Down).Round(0, money.Down).Mul(lot.Tick)
	bounded, ok := o.call.WithPriceBound(index, price, o.symbols(ctx))
	if !ok {
		return risk.ErrNoPriceBound
	}
	o.call = bounded
	return nil
}
