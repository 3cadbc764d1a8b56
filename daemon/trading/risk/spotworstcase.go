package risk

import (
	"cmp"
	"context"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// feeAllowance is the share of a purchase that its fees can add to its cost.
var feeAllowance = money.FromUnits(0.01e8)

// MostInCoins returns the most that a spot bot can have spent on coins and their fees, if the limits admit its purchases up to an amount.
// The last purchase can be a market order, which is admitted at the last price. held is the value of the bot's present coins.
func (all Limits) MostInCoins(admitted, held money.Amount) money.Amount {
	if !slices.ContainsFunc(all, func(l *Limit) bool { return l.NoMarketOrders }) {
		admitted = book.Scale(admitted, hundred.Add(all.ValuingMargin()), hundred)
	}
	coins := money.Max(admitted, held)
	return coins.Add(coins.Mul(feeAllowance))
}

// spotWorstCase returns the worst case that "warder bot show" states for spot, and how much of it is lost already. It returns 0 without
// a position limit.
func (all Limits) spotWorstCase(known *book.Book) (most, lost money.Amount) {
	var position, dailyLoss, drawdown money.Amount
	for _, l := range all {
		position, dailyLoss, drawdown = stricter(position, l.MaxPosition), stricter(dailyLoss, l.MaxDailyLoss), stricter(drawdown, l.MaxDrawdown)
	}
	coins := all.MostInCoins(position, money.Amount{})
	switch {
	case position.IsZero():
		return most, lost
	case !drawdown.IsZero():
		return coins.Add(drawdown), known.Total.Drawdown()
	}
	return coins.Add(dailyLoss), money.Max(known.Day.Loss, money.Amount{})
}

func (a *admission) enforcedLimits() Limits {
	return slices.DeleteFunc(slices.Clone(a.limits), func(l *Limit) bool { return !l.IsEnforced() })
}

// accountCash is what a market purchase needs to know about the account. The zero value means that Warder does not know it.
type accountCash struct {
	free money.Amount // in the currency with which the order pays
	// isWithinWorstCase means that the bot would lose no more than its stated worst case if it lost all cash and all its coins.
	isWithinWorstCase bool
}

// cashFor returns the account's cash for a market purchase. An account snapshot can prove that the account is large, but not that it is
// small: it lacks later deposits. So an order in a small account waits for the present balances.
func (a *admission) cashFor(ctx context.Context, o *order) accountCash {
	of, quote := a.request.Credential, cmp.Or(o.Currency, a.request.Profile.QuoteCurrency(o.Symbol))
	known := a.accounts.ledger.Known(of) // before the balances, so that the proceeds of a sale count twice rather than never
	most, lost := a.enforcedLimits().spotWorstCase(known)
	last := known.Balances.Cash
	if last.Asset == quote && !most.IsZero() && most.Less(last.Free) { // the bot cannot have spent as much since
		return accountCash{free: last.Free}
	}
	inTime, cancel := a.request.whileValid(ctx, timing.Sending)
	defer cancel()
	funds, err := a.accounts.Reader(of).Funds(inTime, a.cashAssets(quote), time.Since(a.request.Arrived))
	if err != nil || funds[quote].Amount.Sign() <= 0 { // without any cash, the exchange may pay from a wallet that Warder does not read
		return accountCash{}
	}
	var total, locked money.Amount
	for _, balance := range funds {
		total, locked = total.Add(balance.Amount), locked.Add(balance.Amount.Sub(balance.Free))
	}
	// The present balances lack the cash for a purchase whose answer is still on its way. The highest cash of the snapshots has it.
	atStake := money.Max(known.WorthWith(total, locked).Add(lost), last.Qty)
	return accountCash{free: funds[quote].Free, isWithinWorstCase: !most.Less(atStake)}
}

// cashAssets returns the currency with which an order pays, and the others with which the limits let the bot pay.
func (a *admission) cashAssets(quote string) []string {
	assets := []string{quote}
	for _, l := range a.limits {
		assets = append(assets, slicesx.Map(l.Symbols, a.request.Profile.QuoteCurrency)...)
	}
	return sortedSet(assets)
}
