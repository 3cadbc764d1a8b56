package engine

import "cmp"

// MarketStatus says which new orders an instrument accepts. From OnlyPost on, open orders neither fill nor fire.
type MarketStatus int

// The statuses, from the mildest to the strictest for an exit.
const (
	Trading    MarketStatus = iota
	OnlyReduce              // orders that reduce a position, and sales of coins
	OnlyLimit               // limit orders without a trigger
	OnlyPost                // post-only orders
	OnlyCancel
	Halted
)

func (s MarketStatus) String() string {
	return [...]string{"trading", "reduce_only", "limit_only", "post_only", "cancel_only", "halted"}[s]
}

// Rules say which orders an instrument accepts. A number is 0 if there is no such rule. Values are in the quote currency.
// The band and the largest sizes do not apply to an order that waits for a trigger. MinValue does not apply to one that reduces futures.
type Rules struct {
	Status MarketStatus
	Band   float64 // how far a limit price may be from the market's, as a share of that
	// IsBandOneSided means that the band stops only high bids and low offers.
	IsBandOneSided bool

	MinQty, MinValue             float64
	MaxMarketQty, MaxMarketValue float64
	MaxLimitQty, MaxLimitValue   float64
	// CountsCoins means that the quantities of an inverse contract's rules are coins, and not contracts.
	CountsCoins bool

	// IsUnlisted means that the exchange's list of symbols does not show the rules yet.
	IsUnlisted bool
}

// Rule names what an order has broken.
type Rule int

// The rules.
const (
	StatusRule Rule = iota + 1
	MinQtyRule
	MinValueRule
	MaxQtyRule
	MaxValueRule
	LowestPriceRule
	HighestPriceRule
)

// RuleError is the refusal of an order that breaks its instrument's [Rules].
type RuleError struct {
	Rule   Rule
	Status MarketStatus
	Order  Order
}

func (e RuleError) Error() string { return "the order breaks a rule of its market" }

// SetRules replaces the rules of an instrument.
func (a *Account) SetRules(i Instrument, r Rules) {
	defer a.lock()()
	wasStill := a.rules[i].Status >= OnlyPost
	a.rules[i] = r
	if wasStill {
		a.followPrices()
	}
}

// Rules returns the rules that are in force for an instrument.
func (a *Account) Rules(i Instrument) Rules {
	defer a.lock()()
	return a.rules[i]
}

// ListedRules returns the rules that the exchange publishes for an instrument.
func (a *Account) ListedRules(i Instrument) Rules {
	if r := a.Rules(i); !r.IsUnlisted {
		return r
	}
	return Rules{}
}

// brokenBy returns the first rule that an order breaks at the market's price, or 0.
func (r Rules) brokenBy(o *Order, market float64) Rule {
	isLimit, price := o.Price > 0, cmp.Or(o.Price, o.Trigger, market)
	qty := o.Filled + o.Left(price)
	value := round(o.Value(qty, price))
	if r.CountsCoins && price > 0 {
		qty = round(value / price)
	}
	maxQty, maxValue := r.MaxMarketQty, r.MaxMarketValue
	if isLimit {
		maxQty, maxValue = r.MaxLimitQty, r.MaxLimitValue
	}
	switch {
	case !r.Status.accepts(o):
		return StatusRule
	case o.ClosePosition:
	case qty < r.MinQty:
		return MinQtyRule
	case value < r.MinValue && (!o.Reduces() || o.Borrow):
		return MinValueRule
	case o.Status == Waiting:
	case maxQty > 0 && qty > maxQty:
		return MaxQtyRule
	case maxValue > 0 && value > maxValue:
		return MaxValueRule
	case !isLimit || r.Band == 0 || market == 0:
	case o.Price < round(market*(1-r.Band)) && (o.Side == Sell || !r.IsBandOneSided):
		return LowestPriceRule
	case o.Price > round(market*(1+r.Band)) && (o.Side == Buy || !r.IsBandOneSided):
		return HighestPriceRule
	}
	return 0
}

func (s MarketStatus) accepts(o *Order) bool {
	isPlainLimit := o.Price > 0 && o.Status != Waiting
	switch s {
	case Trading:
		return true
	case OnlyReduce:
		return o.Reduces() || o.Kind == Spot && o.Side == Sell
	case OnlyLimit:
		return isPlainLimit
	case OnlyPost:
		return isPlainLimit && o.TimeInForce == PostOnly
	}
	return false
}
