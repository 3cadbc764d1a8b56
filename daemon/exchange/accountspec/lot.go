package accountspec

import (
	"cmp"
	"errors"
	"fmt"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// MarketStatus says which types of new orders a market accepts.
type MarketStatus string

// The statuses.
const (
	Trading    MarketStatus = ""            // all orders, or the exchange does not say
	ReduceOnly MarketStatus = "reduce_only" // orders that reduce a position or sell coins
	LimitOnly  MarketStatus = "limit_only"  // limit orders without a trigger
	PostOnly   MarketStatus = "post_only"   // limit orders that are marked as post-only
	CancelOnly MarketStatus = "cancel_only" // none
	Halted     MarketStatus = "halted"      // none, and cancellations may fail too
)

// marketStatuses are sorted by how much they hinder an exit.
var marketStatuses = []MarketStatus{Trading, ReduceOnly, LimitOnly, PostOnly, CancelOnly, Halted}

// Lot says which orders a market accepts. A number is 0 if there is no such rule. A value is a quantity times its price.
type Lot struct {
	Status                     MarketStatus
	Step, MinQty, MinValue     money.Amount
	MaxQty, MaxValue           money.Amount // of a market order
	MaxLimitQty, MaxLimitValue money.Amount
	MinBuyValue                money.Amount // like MinValue, but it does not apply to sales
	PriceStep                  money.Amount // of a closing order that needs a price
	Tick                       money.Amount // the step of prices
	Base, Quote                string       // the symbol's coins, or ""

	buyBand, sellBand band
	bandPrice         money.Amount // 0 stands for the last price
	hasPositions      bool         // MinValue then applies only to entries
}

// band has the lowest and the highest limit of an order, as multiples of a price. 0 is no bound.
type band struct{ lowest, highest money.Amount }

// Floor returns the largest quantity up to qty that is a multiple of the step.
func (l Lot) Floor(qty money.Amount) money.Amount {
	if l.Step.IsZero() {
		return qty
	}
	return trade.RoundDown(qty.Div(l.Step, money.Down).Round(0, money.Down).Mul(l.Step))
}

// IsDust reports whether no order can sell a quantity. price can be 0 if it is not known.
func (l Lot) IsDust(qty, price money.Amount) bool {
	qty = l.Floor(qty)
	return qty.Sign() <= 0 || qty.Less(l.MinQty) || !price.IsZero() && qty.Mul(price).Less(l.MinValue)
}

// NeedsLastPrice reports whether a rule depends on the market's price.
func (l Lot) NeedsLastPrice() bool {
	return !cmp.Or(l.MinValue, l.MaxValue, l.MaxLimitValue, l.PriceStep).IsZero() || l.buyBand != band{} || l.sellBand != band{}
}

// Largest returns the largest quantity of one order, or 0 if there is no bound. price can be 0 if it is not known. The result stays 2 % below
// the largest value, because the price moves.
func (l Lot) Largest(isMarket bool, price money.Amount) money.Amount {
	qty, value := l.maxima(isMarket)
	if !value.IsZero() && price.Sign() > 0 {
		byValue := trade.RoundDown(value.Mul(money.FromUnits(0.98e8)).Div(price, money.Down))
		qty = money.Min(byValue, cmp.Or(qty, byValue))
	}
	return cmp.Or(l.Floor(qty), qty) // a bound below the step must not read as none
}

func (l Lot) maxima(isMarket bool) (qty, value money.Amount) {
	if isMarket {
		return l.MaxQty, l.MaxValue
	}
	return l.MaxLimitQty, l.MaxLimitValue
}

// limitsOf returns the lowest and the highest limit of an order. 0 is no bound.
func (l Lot) limitsOf(side string, last money.Amount) (lowest, highest money.Amount) {
	b, price := l.sellBand, cmp.Or(l.bandPrice, last)
	if side == "buy" {
		b = l.buyBand
	}
	return b.lowest.Mul(price), b.highest.Mul(price)
}

// BandWidth returns by how many per cent the limit price of a purchase may be above the price around which the exchange keeps its band.
// It returns 0 without a band. Unlike the band's edges, its width stays true while the price moves.
func (l Lot) BandWidth() money.Amount {
	one, hundred := money.Int(1), money.Int(100)
	highest, lowest := l.buyBand.highest, l.sellBand.lowest
	var width money.Amount
	switch statesPrices := l.bandPrice == one; {
	case statesPrices && !highest.IsZero() && !lowest.IsZero():
		width = highest.Sub(lowest).Div(highest.Add(lowest), money.Down)
	case !statesPrices && !highest.IsZero():
		width = highest.Sub(one)
	}
	return money.Max(width.Mul(hundred), money.Amount{})
}

// InBand returns the multiple of Tick near a wanted limit that the band allows. Exchanges measure the band from another price than the last
// one, and it moves. So the result keeps a fifth of the distance between the band's edge and the last price in reserve.
func (l Lot) InBand(side string, wanted, last money.Amount) money.Amount {
	lowest, highest := l.limitsOf(side, last)
	reserve := func(edge money.Amount) money.Amount { return last.Sub(edge).Abs().Mul(money.FromUnits(0.2e8)) }
	direction := money.Down
	switch {
	case !lowest.IsZero() && wanted.Less(lowest.Add(reserve(lowest))):
		wanted, direction = lowest.Add(reserve(lowest)), money.Up
	case !highest.IsZero() && highest.Sub(reserve(highest)).Less(wanted):
		wanted = highest.Sub(reserve(highest))
	}
	tick := cmp.Or(l.Tick, money.FromUnits(1))
	return wanted.Div(tick, direction).Round(0, direction).Mul(tick)
}

// Candidate is an order that Warder considers placing.
type Candidate struct {
	Side       string       // buy or sell
	Qty, Price money.Amount // a market order has no price
	IsStop     bool
	IsPostOnly bool
	IsExit     bool // it can only reduce a position, or sells coins
}

// Check returns why the market would refuse an order, or nil. last is the market's price, or 0 if it is not known. Exchanges apply the band and
// the largest sizes to a stop when it fires, so Check does not.
func (l Lot) Check(o Candidate, last money.Amount) error {
	if err := l.Status.Check(o); err != nil {
		return err
	}
	isMarket, value := o.Price.IsZero(), o.Qty.Mul(cmp.Or(o.Price, last))
	maxQty, maxValue := l.maxima(isMarket)
	lowest, highest := l.limitsOf(o.Side, last)
	minValue := l.MinValue
	if o.Side == "buy" {
		minValue = money.Max(minValue, l.MinBuyValue)
	}
	switch {
	case o.Qty.Less(l.MinQty):
		return fmt.Errorf("the quantity %s is below the market's minimum of %s", o.Qty, l.MinQty)
	case !value.IsZero() && value.Less(minValue) && (!o.IsExit || !l.hasPositions):
		return fmt.Errorf("the value %s is below the market's minimum of %s", value, minValue)
	case o.IsStop:
	case !maxQty.IsZero() && maxQty.Less(o.Qty):
		return fmt.Errorf("the quantity %s is above the market's maximum of %s", o.Qty, maxQty)
	case !maxValue.IsZero() && maxValue.Less(value):
		return fmt.Errorf("the value %s is above the market's maximum of %s", value, maxValue)
	case isMarket:
	case o.Price.Less(lowest):
		return fmt.Errorf("the price %s is below the market's band, which begins at %s", o.Price, lowest)
	case !highest.IsZero() && highest.Less(o.Price):
		return fmt.Errorf("the price %s is above the market's band, which ends at %s", o.Price, highest)
	}
	return nil
}

// Check returns why a market with the status would refuse the type of an order, or nil.
func (s MarketStatus) Check(o Candidate) error {
	isLimit := !o.Price.IsZero() && !o.IsStop
	switch {
	case s == Halted:
		return errors.New("the exchange has halted the market")
	case s == CancelOnly:
		return errors.New("the market accepts only cancellations")
	case s == PostOnly && (!isLimit || !o.IsPostOnly):
		return errors.New("the market accepts only post-only orders")
	case s == LimitOnly && !isLimit:
		return errors.New("the market accepts only limit orders")
	case s == ReduceOnly && !o.IsExit:
		return errors.New("the market accepts only orders that reduce a position")
	}
	return nil
}
