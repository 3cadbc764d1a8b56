package bot

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

// entriesTimeout is how long [Entries.Check] asks the broker.
const entriesTimeout = 4 * time.Second

// Entries describes what decides whether a bot's limits leave room for an entry.
type Entries struct {
	Site       Site
	Client     account.Client
	SendPublic PublicSender
	Limits     []risk.Limit
	// Coins are those of all bots of the credential. In a dedicated account they have no owner.
	Coins []book.Coins
}

// Check warns of each symbol whose smallest order a limit refuses, and of coins that exceed a position limit. It says nothing about what
// it cannot read. noneFits means that the limits refuse the smallest order of every symbol.
func (e Entries) Check(ctx context.Context) (warnings []string, noneFits bool) {
	ctx, cancel := context.WithTimeout(ctx, entriesTimeout)
	defer cancel()
	ctx, prices, stop := e.Site.openPrices(ctx)
	defer stop()
	coinWarnings := e.checkCoins(ctx, prices)
	if len(e.Site.Profile.Account.Closing.Lots) == 0 {
		return coinWarnings, false
	}
	var names []string
	var kinds []trade.MarketKind
	for _, l := range e.Limits {
		names, kinds = appendNew(names, l.Symbols), appendNew(kinds, l.Markets)
	}
	fetch := askingOnce(e.SendPublic, func(r wire.Request) wire.Request { return r })
	client, mayFit := e.Client.ForClosing(ctx, fetch), len(names) > maxCheckedSymbols
	for _, name := range names[:min(len(names), maxCheckedSymbols)] {
		if symbol.IsPattern(name) {
			mayFit = true
			continue
		}
		listings := e.Site.listingsOf(name, kinds)
		allowed := slices.DeleteFunc(slices.Clone(listings), func(in listing) bool {
			return slices.ContainsFunc(e.Limits, func(l risk.Limit) bool { return !l.Allows(name, in.market.Kind) && !l.Allows(in.name, in.market.Kind) })
		})
		if len(allowed) == 0 && len(listings) > 0 { // it is another bot's symbol
			continue
		}
		if refusal := e.checkSmallest(ctx, client, prices, name, allowed); refusal != "" {
			warnings = append(warnings, refusal)
		} else {
			mayFit = true
		}
	}
	return append(warnings, coinWarnings...), len(warnings) > 0 && !mayFit
}

// checkSmallest returns "" unless a limit is known to refuse the smallest order in each market that lists a symbol.
func (e Entries) checkSmallest(ctx context.Context, client account.ClosingClient, prices *market.Prices, name string, listings []listing) (refusal string) {
	for len(listings) > 0 {
		in, price, err := findPrice(ctx, prices, listings)
		if err != nil {
			break
		}
		unit, err := unitValue(ctx, prices, in)
		if err != nil {
			return ""
		}
		value, err := client.SmallestValue(ctx, in.market, in.name, unit)
		if err != nil {
			return ""
		}
		problem := cmp.Or(e.refuseValue(name, value), e.refuseBounds(name, price, value.Div(unit, money.Down)))
		if problem == "" {
			return ""
		}
		refusal = cmp.Or(refusal, problem)
		listings = slices.DeleteFunc(listings, func(other listing) bool { return other.market.Kind == in.market.Kind })
	}
	return refusal
}

// refuseValue says which limit refuses an entry of a value, or returns "".
func (e Entries) refuseValue(name string, value money.Amount) string {
	most, limit := largestEntry(e.Limits, name)
	if most.IsZero() || !most.Less(value) {
		return ""
	}
	return fmt.Sprintf("the smallest order for %s is worth %s, and the limit allows only %s, so the bot cannot enter there; "+
		"raise its amounts with: %s", name, value.Round(valueDecimals(value), money.Up), most, limit.SetCommand())
}

// refuseBounds says which of a symbol's own bounds refuses an entry of a quantity at the market's price, or returns "".
func (e Entries) refuseBounds(name string, price, qty money.Amount) string {
	for _, l := range e.Limits {
		own := l.BySymbol[name]
		isAbove := !own.MaxPrice.IsZero() && own.MaxPrice.Less(price)
		if isAbove || price.Less(own.MinPrice) {
			return fmt.Sprintf("the price of %s is %s, so the bot cannot enter at it; widen the range with: %s --price-range",
				name, price, l.SetCommand())
		}
		if !own.MaxQuantity.IsZero() && own.MaxQuantity.Less(qty) {
			return fmt.Sprintf("the smallest order for %s has the quantity %s, so the bot cannot enter there; run: %s --max-order-quantity",
				name, qty, l.SetCommand())
		}
	}
	return ""
}

// largestEntry returns the lowest bound on the value of one entry, and the limit that has it. 0 means that there is none.
func largestEntry(limits []risk.Limit, name string) (most money.Amount, of *risk.Limit) {
	for i := range limits {
		l := &limits[i]
		for _, bound := range []money.Amount{l.MaxValue, l.MaxPosition, l.BySymbol[name].MaxPosition, l.Rates[risk.ValuePerDay], l.Rates[risk.OpenExposure]} {
			if !bound.IsZero() && (of == nil || bound.Less(most)) {
				most, of = bound, l
			}
		}
	}
	return most, of
}

// coinsExceedLimit reports whether the coins leave no room under an enforced position limit.
func (e Entries) coinsExceedLimit(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, entriesTimeout)
	defer cancel()
	ctx, prices, stop := e.Site.openPrices(ctx)
	defer stop()
	e.Limits = slices.DeleteFunc(slices.Clone(e.Limits), func(l risk.Limit) bool { return l.Observe })
	return len(e.checkCoins(ctx, prices)) > 0
}

func (e Entries) checkCoins(ctx context.Context, prices *market.Prices) (warnings []string) {
	for _, l := range e.Limits {
		var value money.Amount
		for _, c := range e.Coins {
			if l.MaxPosition.IsZero() || c.Qty.Sign() <= 0 || !slices.Contains([]identity.Principal{{}, c.Owner}, l.Identity) && !IsDedicated(e.Limits) {
				continue
			}
			if _, price, err := findPrice(ctx, prices, e.Site.listingsOf(c.Symbol, []trade.MarketKind{trade.Spot})); err == nil {
				value = value.Add(c.Qty.Mul(price))
			}
		}
		if !l.MaxPosition.Less(value) {
			continue
		}
		whose, next := "the bot's", fmt.Sprintf(`if a quantity is wrong, correct it with "warder limit assign %s"`, l.Credential)
		if IsDedicated(e.Limits) {
			whose, next = "the account's", "sell coins, or move them out of the account"
		} else if slices.ContainsFunc(e.Coins, func(c book.Coins) bool { return c.Owner != e.Coins[0].Owner }) && l.Identity == (identity.Principal{}) {
			whose = "the bots'"
		}
		warnings = append(warnings, fmt.Sprintf("%s coins are worth %s, and the position limit is only %s, so the bot cannot enter; %s",
			whose, value.Round(valueDecimals(value), money.Up), l.MaxPosition, next))
	}
	return warnings
}

// valueDecimals keeps the digits of a small value, such as one in BTC.
func valueDecimals(value money.Amount) int32 {
	if value.Less(money.Int(1)) {
		return money.Decimals
	}
	return 2
}
