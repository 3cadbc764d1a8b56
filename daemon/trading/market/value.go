package market

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"

	"warder/daemon/exchange/broker"
)

// one is the number 1 in hundred-millionths, like the numbers in [broker.OrderFacts].
const one = 1e8

// Value returns the value of an order in the quote currency, in hundred-millionths. It is rounded up, and math.MaxInt64 if it does not fit.
//
//   - A market order is valued at the last price and margin per cent more, because it can be filled at a worse price. The margin is in
//     hundred-millionths too.
//   - An order that sells is valued at its limit price or the last price, whichever is higher, because it is filled at the best price.
//   - An order that waits for a trigger is valued at the highest price at which the trigger can fire, instead of the last price.
//   - An order with alternatives has the largest of their values and its own.
//
// The error wraps [ErrUnknown] if the order has no certain value. It also wraps [ErrNoMarketPrice] if the order is a sale with a limit price in
// a market whose prices the profile does not know.
func (s *Prices) Value(ctx context.Context, o broker.OrderFacts, margin int64) (int64, error) {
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

func (s *Prices) largestValue(ctx context.Context, o *broker.OrderFacts, margin int64) (int64, error) {
	largest, err := s.ownValue(ctx, o, margin)
	for i := 0; i < len(o.Alternatives) && err == nil; i++ {
		var value int64
		value, err = s.largestValue(ctx, &o.Alternatives[i], margin)
		largest = max(largest, value)
	}
	if errors.Is(err, ErrNoMarketPrice) && len(o.Alternatives) > 0 { // the stated value does not include them
		return 0, errNoMarket
	}
	return largest, err
}

// ownValue returns the value of an order without its alternatives.
func (s *Prices) ownValue(ctx context.Context, o *broker.OrderFacts, margin int64) (int64, error) {
	hasStatedValue := o.QtyInCoins && o.ExactPrice != "" && o.Notional != 0 && !o.AtMarket
	switch {
	case o.NoValue:
		return 0, errors.New("the request does not say how much it can cost")
	case o.Qty == 0 && o.Notional == 0:
		return 0, errNoQuantity
	case o.Qty == 0 && o.AtMarket && o.Kind == broker.Futures: // the broker converts the amount to contracts before it fills them
		return ceilProduct(big.NewRat(o.Notional, one), big.NewRat(100*one+margin, 100*one)), nil
	case o.Qty == 0 || hasStatedValue && o.Side == "buy":
		return o.Notional, nil
	case o.Market == nil && hasStatedValue:
		return 0, ErrNoMarketPrice
	case o.Market == nil:
		return 0, errNoMarket
	}
	value, err := s.quantityTimes(ctx, o, func() (*big.Rat, error) { return s.highestFillPrice(ctx, o, margin) })
	return max(o.Notional, value), err
}

var (
	errNoMarket   = errors.New("the exchange's profile does not say where the price is published")
	errNoQuantity = errors.New("the request states no quantity")
)

// Worth returns what the quantity of an order or a position is worth at the last price, in hundred-millionths of the quote currency. It is
// rounded up, and math.MaxInt64 if it does not fit. The error wraps [ErrUnknown].
func (s *Prices) Worth(ctx context.Context, o broker.OrderFacts) (int64, error) {
	if o.Qty == 0 {
		return o.QuoteQty, nil
	}
	if o.Market == nil {
		return 0, unknown(errNoMarket)
	}
	worth, err := s.quantityTimes(ctx, &o, func() (*big.Rat, error) { return s.lastPrice(ctx, o.Market, o.Symbol) })
	return worth, unknown(err)
}

// Price returns the price of a symbol's last trade in hundred-millionths, rounded up. To value a quantity, use [Prices.Worth], which rounds
// only the product. The error wraps [ErrUnknown].
func (s *Prices) Price(ctx context.Context, market *broker.Market, symbol string) (int64, error) {
	price, err := s.lastPrice(ctx, market, symbol)
	if err != nil {
		return 0, unknown(err)
	}
	return ceilProduct(price), nil
}

// quantityTimes multiplies an order's quantity in coins by a price. It does not ask for the price of an inverse contract, which is an amount of
// money.
func (s *Prices) quantityTimes(ctx context.Context, o *broker.OrderFacts, price func() (*big.Rat, error)) (int64, error) {
	qty := big.NewRat(o.Qty, one)
	if o.Qty == math.MaxInt64 { // stands for any larger number
		var isExact bool
		if qty, isExact = qty.SetString(o.LargeQty); !isExact {
			return math.MaxInt64, nil
		}
	}
	factors := append(make([]*big.Rat, 0, 3), qty)
	if !o.QtyInCoins {
		contract, err := s.contract(ctx, o.Market, o.Symbol)
		if err != nil {
			return 0, err
		}
		if factors = append(factors, contract.number); contract.isInverse {
			return ceilProduct(factors...), nil
		}
	}
	perCoin, err := price()
	if err != nil {
		return 0, err
	}
	return ceilProduct(append(factors, perCoin)...), nil
}

// highestFillPrice returns the highest price at which an order can be expected to be filled.
func (s *Prices) highestFillPrice(ctx context.Context, o *broker.OrderFacts, margin int64) (*big.Rat, error) {
	if o.ExactPrice == "" && !o.AtMarket {
		return nil, errors.New("the request does not say at which price the order is filled")
	}
	limit := new(big.Rat)
	if o.ExactPrice != "" {
		var err error
		if limit, err = parsePositive(o.ExactPrice); err != nil || o.Side == "buy" && !o.AtMarket {
			return limit, err
		}
	}
	placed, err := pricesWhenPlaced(o, s.pricesNow(ctx, o))
	if err != nil {
		return nil, err
	}
	if o.AtMarket {
		placed.high = new(big.Rat).Mul(placed.high, big.NewRat(100*one+margin, 100*one))
	}
	return higher(limit, placed.high), nil
}

// priceRange is the range in which the market's price is at some moment. Its numbers are shared, and must not be modified.
type priceRange struct{ low, high *big.Rat }

// lazyRange returns a range of prices. An order waits for the broker's prices only if it needs them.
type lazyRange func() (priceRange, error)

func (s *Prices) pricesNow(ctx context.Context, o *broker.OrderFacts) lazyRange {
	return func() (priceRange, error) {
		last, err := s.lastPrice(ctx, o.Market, o.Symbol)
		return priceRange{last, last}, err
	}
}

// pricesWhenPlaced returns where the market is when the broker places an order. before is where it is when the order begins to wait for its
// trigger.
func pricesWhenPlaced(o *broker.OrderFacts, before lazyRange) (priceRange, error) {
	if o.Trigger == "" {
		return before()
	}
	trigger, err := parsePositive(o.Trigger)
	if err != nil {
		return priceRange{}, errors.New("the request does not say at which price its trigger fires")
	}
	if o.TriggerWhen == broker.WhenReached {
		return priceRange{trigger, trigger}, nil
	}
	market, err := before()
	switch {
	case err != nil:
		return priceRange{}, err
	case o.TriggerWhen == broker.WhenFalls:
		return market.atMost(trigger), nil
	case o.TriggerWhen == broker.WhenRises:
		return market.atLeast(trigger), nil
	}
	return priceRange{lower(market.low, trigger), higher(market.high, trigger)}, nil
}

func (r priceRange) atMost(price *big.Rat) priceRange {
	return priceRange{lower(r.low, price), lower(r.high, price)}
}

func (r priceRange) atLeast(price *big.Rat) priceRange {
	return priceRange{higher(r.low, price), higher(r.high, price)}
}

func lower(a, b *big.Rat) *big.Rat {
	if a.Cmp(b) < 0 {
		return a
	}
	return b
}

func higher(a, b *big.Rat) *big.Rat {
	if a.Cmp(b) > 0 {
		return a
	}
	return b
}

// ceilProduct multiplies numbers that are not negative. It returns hundred-millionths, rounded up, and math.MaxInt64 if they do not fit.
func ceilProduct(factors ...*big.Rat) int64 {
	numerator, denominator := big.NewInt(one), big.NewInt(1)
	for _, factor := range factors {
		numerator.Mul(numerator, factor.Num())
		denominator.Mul(denominator, factor.Denom())
	}
	return ceilQuotient(numerator, denominator)
}

// ceilQuotient divides a by b, and overwrites a. It rounds up, returns 0 for a negative quotient, and math.MaxInt64 for one that does not fit.
func ceilQuotient(a, b *big.Int) int64 {
	if a.Sign() <= 0 {
		return 0
	}
	var rest big.Int
	if a.QuoRem(a, b, &rest); !a.IsInt64() || a.Int64() == math.MaxInt64 {
		return math.MaxInt64
	}
	return a.Int64() + int64(rest.Sign())
}
