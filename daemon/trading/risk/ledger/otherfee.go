package ledger

import (
	"context"
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// otherFee is a fee in a third coin, such as BNB, until a reading finds its value.
type otherFee struct {
	Asset string       `json:"asset"`
	Qty   money.Amount `json:"qty"`
	Cost  money.Amount `json:"cost"` // of the fills for which it was paid
}

// assumedFeeShare is a divisor: a fee in a coin without a price counts as 0.2 % of its fills, twice the usual rate.
const assumedFeeShare = 500

// addOtherFee notes what an order has paid in a third coin since its last state.
func (r *record) addOtherFee(o *order, state *trade.ListedOrder) {
	qty := state.OtherFee.Sub(o.OtherFee)
	if !r.hasBalancesFeature || qty.Sign() <= 0 || r.Day.Began.IsZero() {
		return
	}
	c := r.getOrAddCoins(o.place)
	at := slices.IndexFunc(c.OtherFees, func(f otherFee) bool { return f.Asset == state.OtherFeeAsset })
	if at < 0 {
		at, c.OtherFees = len(c.OtherFees), append(c.OtherFees, otherFee{Asset: state.OtherFeeAsset})
	}
	fee := &c.OtherFees[at]
	fee.Qty, fee.Cost, o.OtherFee = fee.Qty.Add(qty), fee.Cost.Add(scale(o.Cost, qty, state.OtherFee)), state.OtherFee
}

// feePair names the price of a fee's coin in the quote currency of a symbol.
type feePair struct{ asset, symbol string }

// readFeePrices reads the prices of the fees that the record or the snapshot has in third coins. A missing price is 0.
func (b *book) readFeePrices(ctx context.Context, reader Account, profile *broker.Profile, r *record, s *snapshot) {
	s.feePrice = map[feePair]money.Amount{}
	for _, c := range r.Coins {
		for _, fee := range c.OtherFees {
			s.feePrice[feePair{fee.Asset, c.Symbol}] = zero
		}
	}
	for _, state := range slices.Concat(s.orders.open, s.orders.states) {
		if o := r.findSpotOrder(state.Symbol, state.ID); o != nil && o.OtherFee.Less(state.OtherFee) {
			s.feePrice[feePair{state.OtherFeeAsset, o.Symbol}] = zero
		}
	}
	for pair := range s.feePrice {
		s.feePrice[pair], _ = b.convert(ctx, reader, profile, pair.asset, money.Int(1), profile.QuoteCurrency(symbol.AsWritten(pair.symbol, s.needs.Filter.Symbols)))
	}
}

// payOtherFees subtracts the fees whose prices a snapshot has looked for from the bot's result.
func (c *coins) payOtherFees(s *snapshot) {
	c.OtherFees = slices.DeleteFunc(c.OtherFees, func(fee otherFee) bool {
		price, isRead := s.feePrice[feePair{fee.Asset, c.Symbol}]
		if value := valueAt(price, fee.Qty); price.Sign() > 0 {
			c.Cash = c.Cash.Sub(value)
		} else if isRead {
			c.Cash = c.Cash.Sub(fee.Cost.Div(money.Int(assumedFeeShare), money.Up))
		}
		return isRead || s.needs.MaxLoss.IsZero()
	})
}
