package gateway

import (
	"cmp"
	"context"

	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
)

// nearly is the share of an amount of money that the bot's coins must bring. A bot computes the amount from its coins and its last price, but
// fees take coins, and Warder's price can be older. roundsTo is the share of a quantity that rounding must leave.
var nearly, roundsTo = money.FromUnits(0.95e8), money.FromUnits(0.99e8)

// reserveInCoins asks for a sale of a quantity, in place of a sale for an amount of money that the limits have refused. If the price falls
// before such a sale arrives, it takes more coins, and so could take the owner's. A quantity stays what it is.
func (o *order) reserveInCoins(ctx context.Context, caller access.Caller, refusal error) (risk.Reservation, error) {
	sale, original := o.call.Orders()[0], o.call
	trigger, _ := money.ParsePlain(sale.Trigger)
	price := cmp.Or(sale.Price, trigger)
	if price.IsZero() {
		price = o.cfg.Risk.Accounts.Ledger().SalePrice(market.WithNewPrice(ctx),
			ledger.Order{Credential: o.credential, Owner: caller.Principal, Facts: &sale})
	}
	if price.Sign() <= 0 {
		return risk.Reservation{}, refusal
	}
	needed, floor := sale.QuoteQty.Div(price, money.Down), o.floorFor(ctx, &sale)
	var tried money.Amount
	for range 2 { // the first attempt brings the bot's coins up to date
		qty := needed
		all, free := o.ownCoins(caller, sale.Symbol)
		for _, own := range []money.Amount{all, free} { // the bot may just have cancelled its other sales
			if isJustBelow(own, needed) {
				qty = own
			}
		}
		qty = floor(qty)
		inCoins, ok := original.InCoins(qty, o.symbols(ctx))
		if !ok || qty == tried || !o.permits(caller, inCoins.Call) {
			break
		}
		reservation, err := o.cfg.Risk.Admission.Reserve(ctx, o.riskRequest(caller, inCoins.Call))
		_, left := o.ownCoins(caller, sale.Symbol)
		if err == nil && tried.IsZero() && isJustBelow(qty.Add(left), qty) { // the account may lack the excess for fees
			needed = qty.Add(left)
		} else if err == nil && !reservation.NeedsQuorum() {
			o.call = inCoins
			return reservation, nil
		}
		if err == nil {
			reservation.Settle(o.cfg.Clock(), risk.Settlement{})
		}
		tried = qty
		if err != nil {
			refusal = err
		}
	}
	return risk.Reservation{}, refusal
}

func isJustBelow(a, b money.Amount) bool { return a.Less(b) && !a.Less(b.Mul(nearly)) }

// ownCoins returns the bot's coins and the part that is in no open sale, as far as the node knows without asking.
func (o *order) ownCoins(caller access.Caller, symbol string) (all, free money.Amount) {
	coins, _ := o.cfg.Risk.Accounts.Ledger().Book(o.credential).CoinsOf(caller.Principal, symbol)
	all = coins.Qty.Add(coins.Credit)
	return all, all.Sub(coins.InOpenSales)
}

// floorFor returns a function that rounds a sale's quantity down to the step of its market. If the exchange does not name the step in time, the
// function drops as many decimals as it can.
func (o *order) floorFor(ctx context.Context, sale *trade.OrderFacts) func(money.Amount) money.Amount {
	ctx, cancel := ledger.ExitContext(ctx)
	defer cancel()
	if lot, err := o.lotOf(ctx, sale); err == nil && !lot.Step.IsZero() {
		return lot.Floor
	}
	return func(qty money.Amount) money.Amount {
		for decimals := range int32(money.Decimals) {
			if coarse := qty.Round(decimals, money.Down); !coarse.Less(qty.Mul(roundsTo)) {
				return coarse
			}
		}
		return trade.RoundDown(qty)
	}
}
