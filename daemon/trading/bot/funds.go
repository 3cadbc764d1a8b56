package bot

import (
	"cmp"
	"context"
	"fmt"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

// checkFunds adds an item only if the account's money, or what is left of the day's limits, is too little for any entry.
// It says nothing about what it cannot read.
func (c *Checker) checkFunds(ctx context.Context, listings []listing, i *Item) {
	ctx, prices, stop := c.Site.openPrices(ctx)
	defer stop()
	i.Result = 0
	problem := c.whyDayIsUsedUp(anyValue) // counts at an exchange without prices
	for _, l := range listings {
		least := cmp.Or(c.smallestValue(ctx, prices, l), anyValue)
		if problem = cmp.Or(c.whyDayIsUsedUp(least), c.whyMoneyLacks(ctx, prices, l, least)); problem == "" {
			return
		}
	}
	if problem != "" {
		i.set(Failed, "the bot cannot enter, because %s", problem)
	}
}

// anyValue stands in for the value of the smallest order where the exchange does not state it.
var anyValue = money.FromUnits(1)

// smallestValue returns the value of a symbol's smallest order, or 0 if that is unknown.
func (c *Checker) smallestValue(ctx context.Context, prices *market.Prices, l listing) money.Amount {
	unit, err := unitValue(ctx, prices, l)
	if err != nil {
		return money.Amount{}
	}
	value, _ := c.Client.ForClosing(ctx, c.SendPublic).SmallestValue(ctx, l.market, l.name, unit) // 0 after an error
	return value
}

// whyDayIsUsedUp names a daily limit of which too little is left for an entry of some value, or returns "".
func (c *Checker) whyDayIsUsedUp(least money.Amount) string {
	for _, l := range c.Limits {
		if l.Observe {
			continue
		}
		for _, needed := range []struct {
			rate   risk.Rate
			amount money.Amount
		}{{risk.ValuePerDay, least}, {risk.OrdersPerDay, money.Int(1)}} {
			most, used := l.Rates[needed.rate], l.Used[needed.rate]
			if used.Sign() > 0 && most.Sub(used).Less(needed.amount) {
				return fmt.Sprintf("it has used %s of today's %s; wait until midnight UTC, or run: %s --%s AMOUNT",
					used, most, l.SetCommand(), needed.rate)
			}
		}
	}
	return ""
}

// whyMoneyLacks says that the account cannot pay for an entry of some value, or returns "". Money in open orders
// and in the bots' coins counts.
func (c *Checker) whyMoneyLacks(ctx context.Context, prices *market.Prices, l listing, least money.Amount) string {
	isStockBroker := c.Site.Profile.ShareCurrency != "" // its balances lack the cash
	if l.market.Kind != trade.Spot || isStockBroker {   // with leverage, only an empty account cannot enter
		collateral, err := account.Collateral(c.Client.Equity(ctx, account.Filter{Kinds: []trade.MarketKind{l.market.Kind}}))
		if err != nil || collateral.Sign() > 0 {
			return ""
		}
		return fmt.Sprintf("the account for %s is empty; deposit money there", l.market.Kind)
	}
	currency := c.Site.Profile.QuoteCurrency(l.name)
	amounts, err := c.Client.Balances(ctx, []string{currency})
	if err != nil || currency == "" || !amounts[currency].Less(least) {
		return ""
	}
	if c.hasInvested(ctx, prices, l, least) {
		return ""
	}
	return fmt.Sprintf("the account has only %s %s; deposit money in its spot wallet", amounts[currency], currency)
}

// hasInvested reports whether the bots may sell coins of a symbol for at least some value.
func (c *Checker) hasInvested(ctx context.Context, prices *market.Prices, l listing, least money.Amount) bool {
	var held money.Amount
	for _, coins := range c.Coins {
		if book.IsSamePair(coins.Symbol, l.name) {
			held = held.Add(coins.Qty).Add(coins.Credit)
		}
	}
	if c.limit.Dedicated {
		asset := c.Site.Profile.AssetIn(l.name, c.limit.Symbols)
		amounts, _ := c.Client.Balances(ctx, []string{asset}) // the caller has just read them
		held = amounts[asset]
	}
	unit, err := unitValue(ctx, prices, l)
	return err != nil || !held.Mul(unit).Less(least)
}
