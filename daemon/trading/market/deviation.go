package market

import (
	"context"
	"errors"
	"math/big"

	"warder/daemon/exchange/broker"
)

// Deviation returns by how many per cent the limit price of an order is worse than the market's price: higher if the order buys, and lower if it
// sells. If the side is unknown, both count. The result is in hundred-millionths, rounded up, and 0 for an order without a limit price that is
// filled at the market's price.
//
// A limit price behind a trigger is compared with the price at which the trigger fires. An order with alternatives or attached orders has the
// largest of their deviations and its own.
//
// The error wraps [ErrUnknown] if the prices are not known.
func (s *Prices) Deviation(ctx context.Context, o broker.OrderFacts) (int64, error) {
	deviation, err := largestDeviation(&o, s.pricesNow(ctx, &o))
	return deviation, unknown(err)
}

// largestDeviation checks an order with all its parts. before is where the market is when the order becomes active.
func largestDeviation(o *broker.OrderFacts, before lazyRange) (int64, error) {
	largest, err := ownDeviation(o, before)
	if err != nil {
		return 0, err
	}
	for i := range o.Alternatives {
		deviation, err := largestDeviation(&o.Alternatives[i], before)
		if err != nil {
			return 0, err
		}
		largest = max(largest, deviation)
	}
	for i := range o.Attached {
		deviation, err := largestDeviation(&o.Attached[i], func() (priceRange, error) { return pricesWhenFilled(o, before) })
		if err != nil {
			return 0, err
		}
		largest = max(largest, deviation)
	}
	return largest, nil
}

// pricesWhenFilled returns where the market is when an order's attached orders become active. The market must first reach the limit of a new
// order. The stops of an existing order or position can be active already.
func pricesWhenFilled(o *broker.OrderFacts, before lazyRange) (priceRange, error) {
	if o.Effect != broker.Increases || o.Amends || len(o.Alternatives) > 0 {
		return before()
	}
	placed, err := pricesWhenPlaced(o, before)
	if err != nil || o.AtMarket || o.ExactPrice == "" || o.Side == "" {
		return placed, err
	}
	limit, err := parsePositive(o.ExactPrice)
	if err != nil {
		return priceRange{}, err
	}
	if o.Side == "buy" {
		return placed.atMost(limit), nil
	}
	return placed.atLeast(limit), nil
}

func ownDeviation(o *broker.OrderFacts, before lazyRange) (int64, error) {
	if o.ExactPrice == "" {
		if o.AtMarket || o.Effect == broker.Setting || o.Effect == broker.Stops {
			return 0, nil
		}
		return 0, errors.New("the request states no limit price")
	}
	limit, err := parsePositive(o.ExactPrice)
	if err != nil {
		return 0, err
	}
	placed, err := pricesWhenPlaced(o, before)
	if err != nil {
		return 0, err
	}
	var deviation int64
	if o.Side != "sell" {
		deviation = ceilQuotient(percentAbove(limit, placed.low))
	}
	if o.Side != "buy" {
		above, denominator := percentAbove(limit, placed.high)
		deviation = max(deviation, ceilQuotient(above.Neg(above), denominator))
	}
	return deviation, nil
}

// percentAbove returns by how many hundred-millionths of a per cent price is above reference, as a fraction.
func percentAbove(price, reference *big.Rat) (numerator, denominator *big.Int) {
	denominator = new(big.Int).Mul(price.Denom(), reference.Num())
	numerator = new(big.Int).Mul(price.Num(), reference.Denom())
	return numerator.Sub(numerator, denominator).Mul(numerator, big.NewInt(100*one)), denominator
}
