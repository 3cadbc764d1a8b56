package market

import (
	"context"
	"errors"
	"fmt"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

var hundred, hundredth = money.Int(100), money.FromUnits(1e6)

// withMargin returns a price or a value with margin per cent more.
func withMargin(n, margin money.Amount) money.Amount {
	return n.Mul(hundred.Add(margin).Mul(hundredth))
}

// Value returns the value of an order in the quote currency, rounded up to eight decimals.
//
//   - A market order is valued at the last price and margin per cent more, because it can be filled at a worse price.
//   - An order that sells is valued at its limit price or the last price, whichever is higher, because it is filled at the best price.
//   - An order that waits for a trigger is valued at the highest price at which the trigger can fire, instead of the last price.
//   - An order with alternatives has the largest of their values and its own.
//
// The error wraps [ErrUnknown] if the order has no certain value. It also wraps [ErrNoMarketPrice] if the order is a sale with a limit price in
// a market whose prices the profile does not know.
func (s *Prices) Value(ctx context.Context, o trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	value, err := s.largestValue(ctx, &o, margin)
	return value, unknown(err)
}

// unknown wraps an error in ErrUnknown. err can be nil.
func unknown(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnknown, err)
}

func (s *Prices) largestValue(ctx context.Context, o *trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	largest, err := s.ownValue(ctx, o, margin)
	for i := 0; i < len(o.Alternatives) && err == nil; i++ {
		var value money.Amount
		value, err = s.largestValue(ctx, &o.Alternatives[i], margin)
		largest = money.Max(largest, value)
	}
	if errors.Is(err, ErrNoMarketPrice) && len(o.Alternatives) > 0 { // the stated value does not include them
		return money.Amount{}, errNoMarket
	}
	return largest, err
}

// ownValue returns the value of an order without its alternatives.
func (s *Prices) ownValue(ctx context.Context, o *trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	hasStatedValue := o.QtyInCoins && !o.Price.IsZero() && !o.Notional.IsZero() && !o.AtMarket
	switch {
	case o.NoValue:
		return money.Amount{}, errors.New("the request does not say how much it can cost")
	case o.Qty.IsZero() && o.Notional.IsZero():
		return money.Amount{}, errNoQuantity
	case o.Qty.IsZero() && o.AtMarket && o.Kind == trade.Futures: // the broker converts the amount to contracts before it fills them
		return withMargin(o.Notional, margin).Round(money.Decimals, money.Up), nil
	case o.Qty.IsZero() || hasStatedValue && o.Side == "buy":
		return o.Notional, nil
	case o.Market == nil && hasStatedValue:
		return money.Amount{}, ErrNoMarketPrice
	case o.Market == nil:
		return money.Amount{}, errNoMarket
	}
	value, err := s.quantityTimes(ctx, o, func() (money.Amount, error) { return s.highestFillPrice(ctx, o, margin) })
	return money.Max(o.Notional, value), err
}

var (
	errNoMarket   = errors.New("the exchange's profile does not say where the price is published")
	errNoQuantity = errors.New("the request states no quantity")
)

// Worth returns what the quantity of an order or a position is worth at the last price, in the quote currency. It is rounded up to
// eight decimals. The error wraps [ErrUnknown].
func (s *Prices) Worth(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	if o.Qty.IsZero() {
		return o.QuoteQty, nil
	}
	if o.Market == nil {
		return money.Amount{}, unknown(errNoMarket)
	}
	worth, err := s.quantityTimes(ctx, &o, func() (money.Amount, error) { return s.lastPrice(ctx, o.Market, o.Symbol) })
	return worth, unknown(err)
}

// Price returns the exact price of a symbol's last trade. The error wraps [ErrUnknown].
func (s *Prices) Price(ctx context.Context, market *trade.Market, symbol string) (money.Amount, error) {
	price, err := s.lastPrice(ctx, market, symbol)
	return price, unknown(err)
}

// quantityTimes multiplies an order's quantity in coins by a price. It does not ask for the price of an inverse contract, which is an amount of
// money.
func (s *Prices) quantityTimes(ctx context.Context, o *trade.OrderFacts, price func() (money.Amount, error)) (money.Amount, error) {
	qty := o.Qty
	if !o.QtyInCoins {
		contract, err := s.contract(ctx, o.Market, o.Symbol)
		if qty = qty.Mul(contract.number); err != nil || contract.isInverse {
			return qty.Round(money.Decimals, money.Up), err
		}
	}
	perCoin, err := price()
	return qty.Mul(perCoin).Round(money.Decimals, money.Up), err
}

// highestFillPrice returns the highest price at which an order can be expected to be filled.
func (s *Prices) highestFillPrice(ctx context.Context, o *trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	if o.Price.IsZero() && !o.AtMarket {
		return money.Amount{}, errors.New("the request does not say at which price the order is filled")
	}
	if o.Side == "buy" && !o.AtMarket {
		return o.Price, nil
	}
	placed, err := pricesWhenPlaced(o, s.pricesNow(ctx, o))
	if err != nil {
		return money.Amount{}, err
	}
	if o.AtMarket {
		placed.high = withMargin(placed.high, margin)
	}
	return money.Max(o.Price, placed.high), nil
}

// priceRange is the range in which the market's price is at some moment.
type priceRange struct{ low, high money.Amount }

// lazyRange returns a range of prices. An order waits for the broker's prices only if it needs them.
type lazyRange func() (priceRange, error)

func (s *Prices) pricesNow(ctx context.Context, o *trade.OrderFacts) lazyRange {
	return func() (priceRange, error) {
		last, err := s.lastPrice(ctx, o.Market, o.Symbol)
		return priceRange{last, last}, err
	}
}

// pricesWhenPlaced returns where the market is when the broker places an order. before is where it is when the order begins to wait for its
// trigger.
func pricesWhenPlaced(o *trade.OrderFacts, before lazyRange) (priceRange, error) {
	if o.Trigger == "" {
		return before()
	}
	trigger, err := parsePositive(o.Trigger)
	if err != nil {
		return priceRange{}, errors.New("the request does not say at which price its trigger fires")
	}
	if o.TriggerWhen == trade.WhenReached {
		return priceRange{trigger, trigger}, nil
	}
	market, err := before()
	switch {
	case err != nil:
		return priceRange{}, err
	case o.TriggerWhen == trade.WhenFalls:
		return market.atMost(trigger), nil
	case o.TriggerWhen == trade.WhenRises:
		return market.atLeast(trigger), nil
	}
	return priceRange{money.Min(market.low, trigger), money.Max(market.high, trigger)}, nil
}

// HighestPriceWhenPlaced returns where the market is at most when the broker places an order, given its last price.
func HighestPriceWhenPlaced(o *trade.OrderFacts, last money.Amount) (money.Amount, error) {
	placed, err := pricesWhenPlaced(o, func() (priceRange, error) { return priceRange{last, last}, nil })
	return placed.high, err
}

func (r priceRange) atMost(price money.Amount) priceRange {
	return priceRange{money.Min(r.low, price), money.Min(r.high, price)}
}

func (r priceRange) atLeast(price money.Amount) priceRange {
	return priceRange{money.Max(r.low, price), money.Max(r.high, price)}
}
