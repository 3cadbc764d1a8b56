package market

import (
	"context"
	"errors"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Deviation returns by how many per cent the limit price of an order is worse than the market's price: higher if the order buys, and lower if it
// sells. If the side is unknown, both count. The result is rounded up to eight decimals, and 0 for an order without a limit price that is
// filled at the market's price.
//
// A limit price behind a trigger is compared with the price at which the trigger fires. An order with alternatives or attached orders has the
// largest of their deviations and its own.
//
// The error wraps [ErrUnknown] if the prices are not known.
func (s *Prices) Deviation(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	deviation, err := largestDeviation(&o, s.pricesNow(ctx, &o))
	return deviation, unknown(err)
}

// largestDeviation checks an order with all its parts. before is where the market is when the order becomes active.
func largestDeviation(o *trade.OrderFacts, before lazyRange) (money.Amount, error) {
	largest, err := ownDeviation(o, before)
	if err != nil {
		return money.Amount{}, err
	}
	for i := range o.Alternatives {
		deviation, err := largestDeviation(&o.Alternatives[i], before)
		if err != nil {
			return money.Amount{}, err
		}
		largest = money.Max(largest, deviation)
	}
	for i := range o.Attached {
		deviation, err := largestDeviation(&o.Attached[i], func() (priceRange, error) { return pricesWhenFilled(o, before) })
		if err != nil {
			return money.Amount{}, err
		}
		largest = money.Max(largest, deviation)
	}
	return largest, nil
}

// pricesWhenFilled returns where the market is when an order's attached orders become active. The market must first reach the limit of a new
// order. The stops of an existing order or position can be active already.
func pricesWhenFilled(o *trade.OrderFacts, before lazyRange) (priceRange, error) {
	if o.Effect != trade.Increases || o.Amends || len(o.Alternatives) > 0 {
		return before()
	}
	placed, err := pricesWhenPlaced(o, before)
	if err != nil || o.AtMarket || o.Price.IsZero() || o.Side == "" {
		return placed, err
	}
	if o.Side == "buy" {
		return placed.atMost(o.Price), nil
	}
	return placed.atLeast(o.Price), nil
}

func ownDeviation(o *trade.OrderFacts, before lazyRange) (money.Amount, error) {
	if o.Price.IsZero() {
		if o.AtMarket || o.Effect == trade.Setting || o.Effect == trade.Stops {
			return money.Amount{}, nil
		}
		return money.Amount{}, errors.New("the request states no limit price")
	}
	placed, err := pricesWhenPlaced(o, before)
	if err != nil {
		return money.Amount{}, err
	}
	var deviation money.Amount
	if o.Side != "sell" && placed.low.Less(o.Price) {
		deviation = percentOff(o.Price, placed.low)
	}
	if o.Side != "buy" && o.Price.Less(placed.high) {
		deviation = money.Max(deviation, percentOff(o.Price, placed.high))
	}
	return deviation, nil
}

// percentOff returns by how many per cent price differs from reference, rounded up.
func percentOff(price, reference money.Amount) money.Amount {
	return price.Sub(reference).Abs().Mul(hundred).Div(reference, money.Up)
}
