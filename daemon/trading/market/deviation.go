package market

import (
	"context"
	"errors"
	"time"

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
// The error wraps [ErrUnknown] if the prices are not known. It is a [*StaleError] if only a fresh price is missing.
func (s *Prices) Deviation(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	var priceErr error
	deviation, err := largestDeviation(&o, func() (now priceRange, _ error) {
		now, priceErr = s.pricesNow(ctx, &o)()
		return now, priceErr
	})
	if priceErr == nil || o.Market == nil {
		return deviation, unknown(err)
	}
	stale := &StaleError{error: unknown(priceErr)}
	if last, age := s.lastKnownPrice(ctx, o.Market, o.Symbol); !last.IsZero() {
		stale.HasPrice, stale.Age = true, age
		if stale.Deviation, err = largestDeviation(&o, func() (priceRange, error) { return priceRange{last, last}, nil }); err != nil {
			return money.Amount{}, unknown(err)
		}
	}
	return money.Amount{}, stale
}

// StaleError means that there is no fresh price to compare an order with.
type StaleError struct {
	error
	// HasPrice means that the node has an older price. Deviation is the order's deviation from it.
	HasPrice  bool
	Age       time.Duration
	Deviation money.Amount
}

// Error has a pointer receiver, so that only a pointer is an error.
func (e *StaleError) Error() string { return e.error.Error() }

func (e *StaleError) Unwrap() error { return e.error }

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
