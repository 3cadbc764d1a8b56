package bot

import (
	"slices"
	"strings"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// ofSpot rests on one rule: an entry passes only while the known loss is below its limit, and the coins and bids are within the position
// limit. So the bot can lose that loss, and then all of these coins, of which a market order can have bought the last ones dearly.
func (e *Exposure) ofSpot() WorstCase {
	b := &e.Bounds
	coins := e.Limits.MostInCoins(b.Position, b.Held)
	switch {
	case len(b.UnboundedMarketEntries) > 0:
		return e.withUnboundedEntries()
	case b.Position.IsZero():
		return e.withoutPositionLimit()
	case !b.Drawdown.IsZero():
		w := e.amount(b.Drawdown.Add(coins),
			"%s: the drawdown of "+e.format(b.Drawdown)+" at which its entries stop, and then the coins that it holds")
		w.NextStep = "lower the position limit: " + e.command(MaxPosition, "AMOUNT")
		return w
	case b.DailyLoss.IsZero():
		w := e.wholeAccount(false, "no loss limit stops the bot from repeating trades at bad prices")
		w.NextStep = e.stepIfSupported(MaxDrawdown, "AMOUNT")
		return w
	}
	w := e.amount(b.DailyLoss.Add(coins), "%s on one day, and in time the whole account: nothing adds up the losses of several days")
	w.PerDay, w.NextStep = true, e.stepIfSupported(MaxDrawdown, "AMOUNT")
	return w
}

func (e *Exposure) withUnboundedEntries() WorstCase {
	w := WorstCase{Summary: "all free cash in the account, in a thin market: " + e.unboundedEntries(), NextStep: subaccount}
	if e.couldBoundEntries() {
		w.NextStep = "run: " + e.command("--bound-market-entries")
	}
	return w
}

func (e *Exposure) unboundedEntries() string {
	if !e.couldBoundEntries() {
		return "Warder cannot bound the price of this bot's market entries at " + e.Profile.Title
	}
	where := strings.Replace(strings.Join(e.Bounds.UnboundedMarketEntries, ", ")+" ", risk.AllSymbols+" ", "any symbol ", 1)
	return "a market entry in " + where + "has no bound on its price"
}

func (e *Exposure) couldBoundEntries() bool {
	return slices.ContainsFunc(e.Limits, func(l *risk.Limit) bool {
		bounded := *l
		bounded.BoundMarketEntries = true
		return bounded.BoundsEntryPrices(e.Profile)
	})
}

// ofDerivatives counts all collateral: an order that can close a position passes at any price, and a position can be liquidated.
func (e *Exposure) ofDerivatives() WorstCase {
	needsEquity := slices.ContainsFunc(e.Limits, func(l *risk.Limit) bool { return l.Has(limitfield.Loss) || !l.MaxEquity.IsZero() })
	isConfined := needsEquity && (e.Equity.GetIncludesSpot() || !e.Limits.AllowMarket(trade.Spot)) // it is refused entries in other wallets
	w := e.wholeAccount(isConfined, "the limits allow more than spot: futures, margin and options can lose more than a loss limit")
	budget := e.Bounds.Position
	holdsOnlyBudget := w.Amount != nil && w.Amount.Less(budget.Add(budget))
	if holdsOnlyBudget && e.Bounds.Equity.IsZero() {
		w.NextStep = e.stepIfSupported(MaxEquity, "DOLLARS")
	} else if holdsOnlyBudget {
		w.NextStep = "move money out of the account"
	}
	return w
}
